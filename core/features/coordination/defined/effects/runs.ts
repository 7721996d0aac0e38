import { attempt } from '../../../../base/errors.js';
import { DURABLE } from '../../../../replication/durable/mode.js';
import { Invocation } from '../../protocol/defined.proto.js';
import { effectOf } from '../../protocol/timer-call.js';
import type { DefinedEngine } from '../engine.js';
import { Channel } from './channel.js';
import { historyOf } from './completion.js';
import { Handover } from './handover.js';
import { EffectMember } from './member.js';
import { EffectSupport, type EffectMessage, type Report } from './messages.proto.js';
import { NeededSettings } from './needed-settings.js';
import { EffectScheduler } from './scheduler.js';

/** Connects the engine with the scheduler and the member on this node, and those with the other nodes. README.md has the protocol. */
export class EffectRuns {
  readonly announcement = EffectSupport.encode({ sharesRuns: true });
  readonly scheduler: EffectScheduler;
  readonly member: EffectMember;
  readonly handover: Handover;
  readonly settings: NeededSettings;
  /** This node, and the other members. */
  nodes: readonly number[];
  private readonly nodeId: number;
  private readonly peerReports = new Map<number, Report>();
  private readonly channel: Channel;

  constructor(
    private readonly host: DefinedEngine,
    multicast: (fragment: Uint8Array) => void,
  ) {
    this.nodes = [(this.nodeId = host.context.nodeId)];
    this.channel = new Channel(multicast);
    this.settings = new NeededSettings(host);
    this.scheduler = new EffectScheduler(host, this);
    this.member = new EffectMember(host, this);
    this.handover = new Handover(host, this.member);
  }

  /** The last log index that this node has applied. */
  get index(): number {
    return this.host[DURABLE]!.replica.currentEntry.applied;
  }

  /** By node: its last report. */
  get reports(): Map<number, Report> {
    const peers = [...this.peerReports].filter(([node]) => this.nodes.includes(node));
    return new Map([[this.nodeId, this.member.report], ...peers]);
  }

  /** By the key of a timer: the node that runs its effect. */
  get places(): Map<string, number> {
    const places = new Map<string, number>();
    for (const [node, { runs }] of this.reports)
      for (const { key, stamp } of runs) if (this.stampOf(key) === stamp) places.set(key, node);
    return places;
  }

  /** An effect that new code lacks is not started, but its runs in old code still have to be completed. */
  get needsExecutor(): boolean {
    if (this.host.current.due.size === 0) return false;
    const { effects, unhandled } = this.host.dueTimers;
    return effects.size > 0 || (unhandled.size > 0 && this.places.size > 0);
  }

  /** Whether another node's last report has announced its stop. That still holds when it has left. */
  hasAnnouncedStop(node: number): boolean {
    return this.peerReports.get(node)?.ability?.isStopping === true;
  }

  /** Identifies the run that a timer waits for. It changes with each end, but not with a migration or an operator's retry. */
  stampOf(key: string): string | undefined {
    const entry = this.host.current.keys.get(key);
    const timer = entry && Invocation.view(entry.value);
    const effect = timer && timer.result === undefined ? effectOf(timer) : undefined;
    return effect && `${effect.id} ${historyOf(timer!).ends}`;
  }

  /** This node gets the message at once, except for a survey, whose place among the orders of others matters. */
  send(message: EffectMessage, isForOthers = true): void {
    const isMulticast = isForOthers && this.nodes.length > 1;
    if (isMulticast) this.channel.send(message);
    if (!isMulticast || message.survey === undefined) this.deliver(message, this.nodeId);
  }

  receive(fragment: Uint8Array, node: number): void {
    const message = attempt(() => this.channel.receive(fragment, node));
    if (message !== undefined && (node !== this.nodeId || message.survey !== undefined)) this.deliver(message, node);
  }

  /** The members, the code or the state have changed, so any message may be lost. */
  restart(participants: readonly number[]): void {
    this.nodes = [this.nodeId, ...participants.filter((node) => node !== this.nodeId && this.host.isMember(node))];
    this.scheduler.forgetSurvey();
    this.member.reportAgain();
  }

  /**
   * If a member fails while a ring is being installed, the others reach the next ring from different ones. Each side is then unavailable
   * until that ring is synchronized, although no other ring has gone on. An abort would only repeat the runs.
   */
  suspendIfUnavailable(): void {
    const { context, servingState } = this.host;
    if (servingState !== 'unavailable') return;
    if (context.ring.synchronizing) context.ring.whenRoom(() => this.suspendIfUnavailable());
    else this.member.suspend();
  }

  pieceApplied(author: number): void {
    if (author !== this.nodeId) this.scheduler.forgetSurvey();
  }

  timerWritten(key: string): void {
    this.scheduler.timerWritten(key);
    this.member.timerWritten(key);
  }

  /** A snapshot or a migration has replaced the timers. */
  timersReplaced(): void {
    this.scheduler.timersReplaced();
    this.member.timersReplaced();
  }

  private deliver({ survey, order, report, end }: EffectMessage, node: number): void {
    if (survey !== undefined) this.member.onSurvey(survey, node);
    if (order?.node === this.nodeId) this.member.onOrder(order, node);
    if (end !== undefined) this.scheduler.onEnd(end, node);
    if (report !== undefined && node !== this.nodeId) this.peerReports.set(node, report);
    if (report !== undefined) this.scheduler.onReport(report, node);
    if (report?.ability?.isStopping) this.member.proceed();
    if (order === undefined) this.host.executor.wake();
  }
}

import type { Timer } from '../../base/clock.js';
import type { Condition } from '../../base/conditions.js';
import { nodeList, withName } from '../../base/node-list.js';
import type { RepairOptions } from '../../host/contract/durability.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { REPLICATION } from '../conditions.js';
import { NOTICE_MS } from '../../host/authority/lease-times.js';
import type { Divergence, Hello } from '../messages.proto.js';
import type { EnginePort } from '../mode.js';
import { DivergedMembers } from './diverged-members.js';
import { ALREADY_RUNNING, NOT_DIVERGED, type Reaction, type RepairDone } from './reaction.js';
import { Remedies } from './remedies.js';
import type { Answer } from './verdict.js';

export interface StoppingListener {
  /** Multicasts the operator's choice of a state. Its delivery calls `onChoice`. */
  sendChoice(node: number): void;
  /** This node's state serves again, as it is. */
  chosen(): void;
}

/**
 * The reaction of a service whose clients store data or hold locks in it: it keeps the invariant of verdict.ts. A diverged node closes
 * its clients' connections, which tells the holders of locks, and refuses all later requests. It goes on applying the messages, so that its
 * state is complete if the operator chooses it.
 */
export class Stopping implements Reaction {
  readonly members = new DivergedMembers();
  /** It lasts until this node has replaced its state, whereas `members` drops a node as soon as a transfer will do that. */
  own: Divergence | undefined;
  private repairing: RepairDone | undefined;
  /** The news of the closed connections, which would pass their locks on before the programs have noticed. */
  private readonly delayed: (() => void)[] = [];
  private readonly notice: Timer;
  private readonly remedies: Remedies;

  constructor(
    private readonly context: PluginContext,
    private readonly engine: Pick<EnginePort<unknown>, 'name' | 'clients' | 'participants'>,
    private readonly listener: StoppingListener,
  ) {
    this.remedies = new Remedies(engine.name, context.nodeId, context.log);
    this.notice = context.clock.timer(() => this.delayed.splice(0).forEach((send) => send()));
  }

  get hasDiverged(): boolean {
    return this.own !== undefined;
  }

  /** Why this node refuses its clients. */
  get refusal(): string | undefined {
    return (
      this.own && `service ${this.engine.name} is unavailable: ${this.remedies.refusal(this.own.cause, this.remedy)}`
    );
  }

  get conditions(): Condition[] {
    const { own, remedy } = this;
    const { name } = this.engine;
    if (own !== undefined) return [REPLICATION.raise('memory-states-differ', { name, difference: own.cause, remedy })];
    const nodes = this.participants.filter((node) => this.members.byNode.has(node));
    return nodes.length > 0
      ? [REPLICATION.raise('memory-diverged', { name, nodes: nodeList(nodes, this.context.log) })]
      : [];
  }

  /** The participants that serve. */
  get holders(): number[] {
    return this.participants.filter((node) => !this.members.byNode.has(node));
  }

  /** The participants with a state that may be needed: those that serve, or else all that have one. */
  get keepers(): number[] {
    const { holders } = this;
    return holders.length > 0
      ? holders
      : this.participants.filter((node) => this.members.byNode.get(node)!.side.length > 0);
  }

  /** The last transfer must not replace this node's state. */
  get keepsState(): boolean {
    return this.members.byNode.has(this.context.nodeId);
  }

  afterNotice(send: () => void): void {
    if (this.notice.running) this.delayed.push(send);
    else send();
  }

  compared(answers: readonly Answer[], id: string): void {
    this.members.compared(answers, id, this.context.log);
    this.update();
  }

  transferEnded(hellos: ReadonlyMap<number, Hello>, hasState: boolean): void {
    this.members.transferEnded(hellos, hasState);
    this.update();
    if (this.keepsState) this.endRepair('the membership has changed; check chorale status, and try again');
  }

  /** The engine has the result of the last transfer. */
  adopted(): void {
    if (this.own !== undefined && !this.keepsState) this.resume();
  }

  repair({ from, keep = false }: RepairOptions, done: RepairDone): void {
    const { own, holders } = this;
    if (this.repairing !== undefined) return done(ALREADY_RUNNING);
    // The members of the chosen side follow by themselves, and may be done before the operator gets to them.
    if (own === undefined) return done(from !== undefined && holders.includes(from) ? undefined : NOT_DIVERGED);
    const source = keep ? this.context.nodeId : (from ?? holders[0] ?? this.onlyRival);
    const refusal = this.refusalOf(source, keep);
    if (refusal !== undefined) return done(refusal);
    this.repairing = done;
    if (holders.length > 0) this.take();
    else this.listener.sendChoice(source!);
  }

  /** Call it in order with the operations. Of two choices, the first counts. */
  onChoice(chosen: number, requester: number): void {
    const { nodeId } = this.context;
    const { holders, members } = this;
    if (holders.length > 0 || !members.byNode.has(chosen)) {
      if (requester !== nodeId) return;
      return holders.includes(chosen) ? this.take() : this.endRepair('another state was chosen meanwhile');
    }
    members.choose(chosen, requester);
    if (chosen === nodeId) {
      this.listener.chosen();
      return this.resume();
    }
    this.update();
    if (this.own?.takes === true) this.context.synchronizeAgain?.();
  }

  private get participants(): number[] {
    return [...this.engine.participants().keys()];
  }

  /** While no participant serves: the others that have a state. */
  private get candidates(): number[] {
    return this.keepers.filter((node) => node !== this.context.nodeId);
  }

  private get rivals(): number[] {
    return this.candidates.filter((node) => this.own?.side.includes(node) !== true);
  }

  private get onlyRival(): number | undefined {
    const { rivals } = this;
    return rivals.length === 1 ? rivals[0] : undefined;
  }

  private get remedy(): string {
    const { remedies, rivals } = this;
    if (this.holders.length > 0) return remedies.take();
    if (rivals.length === 0) return remedies.keep;
    return this.own?.side.length === 0 && rivals.length === 1 ? remedies.take(rivals[0]) : remedies.choose;
  }

  private refusalOf(source: number | undefined, keep: boolean): string | undefined {
    const { holders, candidates, remedies } = this;
    // A state that serves has the latest changes.
    if (holders.length > 0)
      return holders.includes(source!)
        ? undefined
        : `it serves on ${nodeList(holders, this.context.log)}; ${remedies.take()}`;
    if (keep && this.rivals.length === 0) return undefined;
    if (keep) return this.own!.side.length > 0 ? remedies.keepRefused : `this node has no state; ${this.remedy}`;
    if (candidates.length === 0) return `no other member has a state; ${remedies.keep}`;
    if (source !== undefined && candidates.includes(source)) return undefined;
    return `choose the state of ${candidates.length > 1 ? 'one of ' : ''}${nodeList(candidates, this.context.log)} with --from`;
  }

  /** The next transfer gives this node the state of the members that serve. */
  private take(): void {
    this.members.settleAll();
    this.own = { ...this.own!, takes: true };
    this.context.synchronizeAgain?.();
  }

  private update(): void {
    const { context, engine, own: before } = this;
    const agreed = this.members.byNode.get(context.nodeId);
    if (agreed !== undefined) this.own = { ...agreed, takes: agreed.takes || before?.takes === true };
    if (before !== undefined || this.own === undefined) return;
    context.log.log(
      'crit',
      `Service ${engine.name} has diverged, and stops on node ${withName(context.nodeId, context.log)}: ${this.own.cause}; see chorale status`,
    );
    this.notice.start(NOTICE_MS);
    engine.clients.end(engine.clients.byOwner.keys(), this.refusal!);
  }

  private resume(): void {
    const { context, engine } = this;
    this.own = undefined;
    context.log.log('notice', `Service ${engine.name} is repaired on node ${withName(context.nodeId, context.log)}`);
    this.endRepair(undefined);
  }

  private endRepair(error: string | undefined): void {
    const { repairing } = this;
    this.repairing = undefined;
    repairing?.(error);
  }
}

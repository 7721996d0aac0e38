import type { Timer } from '../../../../base/clock.js';
import type { ServiceEngine } from '../../../../host/contract/service-engine.js';
import { DURABLE } from '../../../../replication/durable/mode.js';
import type { DefinedEngine } from '../engine.js';
import type { LocalCode } from '../local-code.js';
import type { Code } from '../thread.js';
import type { EffectMember } from './member.js';

const POLL_MS = 25;
/** Beyond its timeout, a run needs the start and the end of its thread, and a commit. */
const MARGIN_MS = 15_000;
/** For the runs of all members. It is below the time for which `chorale service deploy` waits for one step. */
const MAX_PAUSE_MS = 120_000;

/** Lets this node's runs end before a drain, a stop, a reload or a migration. */
export class Handover {
  isStopping = false;
  private isDrained = false;
  /** Since when a deployment with a higher version waits for the runs. */
  private migrationWaitsSince: number | undefined;
  private interruptionExpectedSince: number | undefined;
  private readonly waiting: (() => void)[] = [];
  private readonly timer: Timer;

  constructor(
    private readonly host: DefinedEngine,
    private readonly member: EffectMember,
  ) {
    this.timer = host.context.clock.timer(() => this.check());
  }

  /** Whether this node must not start effects. */
  get holdsEffects(): boolean {
    if (this.isDrained || this.isStopping || this.migrationWaitsSince !== undefined) return true;
    if (this.expectsInterruption || this.nodeStops) return true;
    const { isDeployed, installed, local, current } = this.host;
    return isDeployed && installed.version > current.header.version && local.servesIn(current) === undefined;
  }

  /**
   * While a stop is about to interrupt the service, no member starts a run, and the nodes that stop wait for the runs of all members.
   * The time is limited, because an outdated node may stay away.
   */
  get expectsInterruption(): boolean {
    if (!this.isInterruptedBy(this.isStopping)) {
      this.interruptionExpectedSince = undefined;
      return false;
    }
    const now = this.host.context.clock.now();
    return now - (this.interruptionExpectedSince ??= now) < MAX_PAUSE_MS;
  }

  get step(): string | undefined {
    const count = this.openRuns;
    if (count === 0) return this.awaitsOthers ? 'the effects on other nodes have to end first' : undefined;
    return `${count === 1 ? '1 effect is' : `${count} effects are`} still running`;
  }

  get timeoutMs(): number {
    const forOthers = this.host.code.effects && this.isInterruptedBy(true) ? MAX_PAUSE_MS : 0;
    return Math.max(forOthers, this.openRuns === 0 ? 0 : this.member.longestTimeoutMs + MARGIN_MS);
  }

  /** An engine gets the hooks only with its first effects, because a node that has workloads stops more slowly. */
  codeInstalled({ bundles }: LocalCode): void {
    const engine: ServiceEngine = this.host;
    this.migrationWaitsSince = undefined;
    if (engine.drainNode !== undefined || !bundles.some(({ code }) => code.effects)) return;
    engine.drainNode = (done) => {
      this.isDrained = true;
      this.awaitRuns(done);
    };
    engine.resumeNode = () => {
      this.isDrained = false;
      this.host.proceed();
    };
    engine.prepareStop = engine.prepareUnload = (done) => {
      this.isStopping = true;
      this.awaitRuns(done);
    };
  }

  /** Whether this node may offer a deployment's code. The `done` of a higher version must not get the results of this one. */
  admits(code: Code): boolean {
    const now = this.host.context.clock.now();
    const waits = code.version > this.host.installed.version && this.member.heldCount > 0;
    return !waits || now - (this.migrationWaitsSince ??= now) >= MAX_PAUSE_MS;
  }

  /**
   * Whether the announced stops interrupt the service. One from files migrates as soon as its last outdated nodes return with the new
   * version. And members that are too few to go on would abort their runs.
   */
  private isInterruptedBy(ownStop: boolean): boolean {
    const { context, effectRuns } = this.host;
    const stops = (node: number): boolean => (node === context.nodeId ? ownStop : effectRuns.hasAnnouncedStop(node));
    const { outdatedNodes } = this;
    if (outdatedNodes.length > 0 && outdatedNodes.every(stops)) return true;
    const nodes = effectRuns.nodes.filter(stops);
    if (nodes.length === 0 || nodes.length === effectRuns.nodes.length) return false;
    return this.host[DURABLE]!.replica.checkDeparture({ nodes, kind: 'stop' }).obstacle !== undefined;
  }

  /** An engine that starts, or gets its first effects, during a stop of its node has missed `prepareStop`. */
  private get nodeStops(): boolean {
    const { context, servingState } = this.host;
    return servingState === 'serving' && context.cluster?.runningMembers?.()?.includes(context.nodeId) === false;
  }

  /** The nodes for which the migration of a service from files waits. */
  private get outdatedNodes(): number[] {
    const { voters, version, failure } = this.host.current.header;
    if (this.host.isDeployed || failure !== '' || !voters.some((voter) => voter.version > version)) return [];
    return voters.flatMap((voter) => (voter.version > version ? [] : voter.node));
  }

  private get awaitsOthers(): boolean {
    if (!this.isStopping || !this.expectsInterruption || this.host.servingState === 'unavailable') return false;
    return [...this.host.effectRuns.reports.values()].some(
      ({ runs, ability }) => runs.length + ability!.effects.length > 0,
    );
  }

  /** A service that is unavailable commits no end, so those are not worth a wait. */
  private get openRuns(): number {
    const { runningCount, heldCount } = this.member;
    return Math.max(runningCount, this.host.servingState === 'unavailable' ? 0 : heldCount);
  }

  private awaitRuns(done: () => void): void {
    this.waiting.push(done);
    this.member.proceed();
    this.check();
  }

  private check(): void {
    if (this.openRuns > 0 || this.awaitsOthers) return this.timer.start(POLL_MS);
    for (const done of this.waiting.splice(0)) done();
  }
}

import type { Timer } from '../../../base/clock.js';
import type { ServiceEngine } from '../../../host/service-engine.js';
import type { DefinedEngine } from '../engine.js';
import type { LocalCode } from '../local-code.js';
import type { Code } from '../thread.js';
import type { EffectMember } from './member.js';

const POLL_MS = 25;
/** Beyond its timeout, a run needs the start and the end of its thread, and a commit. */
const MARGIN_MS = 15_000;
/** It is below the time for which `chorale service deploy` waits for one step. */
const MAX_MIGRATION_WAIT_MS = 120_000;

/** Lets this node's runs end before a drain, a stop, a reload or a migration. */
export class Handover {
  isStopping = false;
  private isDrained = false;
  /** Since when a deployment with a higher version waits for the runs. */
  private migrationWaitsSince: number | undefined;
  private migrationExpectedSince: number | undefined;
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
    if (this.expectsMigration) return true;
    const { isDeployed, installed, local, current } = this.host;
    return isDeployed && installed.version > current.header.version && local.servesIn(current) === undefined;
  }

  /**
   * A service from files migrates as soon as its last outdated nodes return with the new version. So while those stop, no member starts
   * a run, and they wait for the runs of all members. The time is limited, because they may stay away.
   */
  get expectsMigration(): boolean {
    const { outdatedNodes } = this;
    const { context, effectRuns } = this.host;
    const stops = (node: number): boolean =>
      node === context.nodeId ? this.isStopping : effectRuns.hasAnnouncedStop(node);
    if (outdatedNodes.length === 0 || !outdatedNodes.every(stops)) {
      this.migrationExpectedSince = undefined;
      return false;
    }
    const now = context.clock.now();
    return now - (this.migrationExpectedSince ??= now) < MAX_MIGRATION_WAIT_MS;
  }

  get step(): string | undefined {
    const count = this.openRuns;
    if (count === 0)
      return this.awaitsOthers ? 'the effects on other nodes have to end before the migration' : undefined;
    return `${count === 1 ? '1 effect is' : `${count} effects are`} still running`;
  }

  get timeoutMs(): number {
    const forOthers = this.host.code.effects && this.outdatedNodes.length > 0 ? MAX_MIGRATION_WAIT_MS : 0;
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
    return !waits || now - (this.migrationWaitsSince ??= now) >= MAX_MIGRATION_WAIT_MS;
  }

  /** The nodes for which the migration of a service from files waits. */
  private get outdatedNodes(): number[] {
    const { voters, version, failure } = this.host.current.header;
    if (this.host.isDeployed || failure !== '' || !voters.some((voter) => voter.version > version)) return [];
    return voters.flatMap((voter) => (voter.version > version ? [] : voter.node));
  }

  private get awaitsOthers(): boolean {
    if (!this.isStopping || !this.expectsMigration || this.host.servingState === 'unavailable') return false;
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

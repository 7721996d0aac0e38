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

/** Lets this node's runs end before a drain, a stop, a reload or a deployment's migration, each of which would repeat them. */
export class Handover {
  private isDrained = false;
  private isStopping = false;
  /** Since when a deployment with a higher version waits for the runs. */
  private migrationWaitsSince: number | undefined;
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
    const { isDeployed, installed, local, current } = this.host;
    return isDeployed && installed.version > current.header.version && local.servesIn(current) === undefined;
  }

  get step(): string | undefined {
    const count = this.openRuns;
    return count === 0 ? undefined : `${count === 1 ? '1 effect is' : `${count} effects are`} still running`;
  }

  get timeoutMs(): number {
    return this.openRuns === 0 ? 0 : this.member.longestTimeoutMs + MARGIN_MS;
  }

  /** An engine gets the hooks only with its first effects, because a node that has workloads stops more slowly. */
  codeInstalled({ releases }: LocalCode): void {
    const engine: ServiceEngine = this.host;
    this.migrationWaitsSince = undefined;
    if (engine.drainNode !== undefined || !releases.some(({ code }) => code.effects)) return;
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
    if (this.openRuns > 0) return this.timer.start(POLL_MS);
    for (const done of this.waiting.splice(0)) done();
  }
}

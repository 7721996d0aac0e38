import type { Timer } from 'chorale/sdk/engine';
import { withName } from 'chorale/sdk/internal';
import { fenceNode, type Outcome } from '../agents/actions.js';
import { AttemptProgress } from '../agents/power-cycle.js';
import type { ConfiguredNode } from '../configuration/types.js';
import type { Dependencies } from '../node/dependencies.js';
import type { Domain } from '../domain/domain.js';
import type { MethodGate } from '../evidence/checks.js';
import { NodeOperations } from '../protocol.js';
import { OrphanedCycles, type OrphanDependencies } from './orphaned-cycles.js';
import { PowerRestorer } from './power-restorer.js';

export interface AttemptDependencies extends Dependencies, OrphanDependencies {
  /** This node has switched that one, whether or not that counts. The function returned withdraws the statement. */
  switched(nodeId: number): (() => void) | undefined;
}

interface RunningAttempt {
  readonly node: ConfiguredNode;
  readonly progress: AttemptProgress;
  kill?: () => void;
  /** It fires when the victim may have booted, and be about to fence this node. */
  readonly bootTimer: Timer;
  withdraw?: (() => void) | undefined;
  /** Its success no longer proves anything: the victim may have booted and entered a domain on another ring. */
  isVoid: boolean;
}

/**
 * The attempts whose agents run on this node. Invariant: a power cycle that has begun runs to its end, because the machine that it has
 * switched off may have the vote that the cluster needs. Only an acknowledgement ends it sooner. Any other agent is killed when its
 * attempt is cancelled.
 */
export class OwnAttempts {
  /** By attempt id. */
  private readonly running = new Map<number, RunningAttempt>();
  private readonly restorer: PowerRestorer;
  private readonly orphans: OrphanedCycles;

  constructor(private readonly dependencies: AttemptDependencies) {
    this.restorer = new PowerRestorer(dependencies);
    this.orphans = new OrphanedCycles(dependencies);
  }

  get victims(): number[] {
    return [...this.running.values()].map(({ node }) => node.nodeId);
  }

  get isIdle(): boolean {
    return this.running.size === 0 && this.restorer.nodes.length === 0;
  }

  get isSwitching(): boolean {
    return [...this.running.values()].some(({ progress }) => !progress.isPreparing);
  }

  /** The machines that this node may have to switch on. */
  get awaitingPower(): ConfiguredNode[] {
    const cycling = [...this.running.values()].filter(
      ({ progress }) => progress.isCycling || progress.unfinished.size > 0,
    );
    const nodes = [...cycling.map(({ node }) => node), ...this.restorer.nodes];
    return [...new Map(nodes.map((node) => [node.nodeId, node])).values()];
  }

  run(id: number, node: ConfiguredNode, gate: MethodGate | undefined, followsFailure: boolean): void {
    const { agents, inventory, clock, configuration, switched } = this.dependencies;
    // A victim can boot and switch this node off before a slow agent reports its success, so the record cannot wait for that.
    // After a failure, a slow agent is more probably hanging, and a record would keep this node from starting alone.
    const bootTimer = clock.timer(() => (attempt.withdraw = switched(node.nodeId)));
    const progress = new AttemptProgress(clock, (delayMs) => {
      const { postJoinDelayMs } = configuration();
      if (!followsFailure && postJoinDelayMs < Infinity) bootTimer.start(delayMs + postJoinDelayMs);
      this.saveCycles();
    });
    progress.followsFailure = followsFailure;
    const attempt: RunningAttempt = { node, progress, bootTimer, isVoid: false };
    this.running.set(id, attempt);
    attempt.kill = agents.run(fenceNode(node, inventory, attempt.progress, gate), (outcome) =>
      this.ended(id, attempt, outcome),
    );
  }

  /** `isRepeated`: whether a further attempt against the node will follow. */
  update(domain: Domain, isRepeated: (nodeId: number) => boolean): void {
    for (const [id, { node, progress }] of this.running)
      if (progress.isPreparing && domain.wouldSpare(node.nodeId)) this.end(id, 'it is back on the ring');
    // A merge brings the acknowledgements that were given on another ring.
    for (const { nodeId } of this.awaitingPower) if (domain.state.isAcknowledged(nodeId)) this.acknowledged(nodeId);
    for (const victim of this.orphans.take(domain)) this.restorer.adopt(victim);
    this.restorer.update(domain, isRepeated);
    this.saveCycles();
  }

  /** Ends the attempt, after its power cycle if one has begun. The domain admits the victim only then. */
  end(id: number, cause: string): void {
    const attempt = this.running.get(id);
    if (attempt === undefined || attempt.progress.isEnding) return;
    const { node, progress } = attempt;
    const { log } = this.dependencies;
    progress.isEnding = true;
    if (progress.isCycling)
      return log.log('notice', `the power cycle of ${node.name} runs to its end, although ${cause}`);
    log.log('warning', `fencing of node ${withName(node.nodeId, log)} is cancelled: ${cause}`);
    attempt.kill?.();
    this.ended(id, attempt, { ok: false, text: '' });
  }

  /** The same for all, and no result counts. */
  cancelAll(cause: string): void {
    for (const [id, attempt] of this.running) {
      attempt.isVoid = true;
      this.end(id, cause);
    }
  }

  /** The engine is about to end. It waits until `isIdle`. */
  stop(): void {
    for (const id of this.running.keys()) this.end(id, 'the fence service of this node stops');
    this.restorer.stop();
  }

  /**
   * The operator has switched the machine off, and may be working on it, so its power is no longer this node's to restore. An agent
   * that still runs could switch it on, or hit it after its next boot.
   */
  acknowledged(nodeId: number): void {
    const name = this.awaitingPower.find((node) => node.nodeId === nodeId)?.name;
    if (name !== undefined)
      this.dependencies.log.log(
        'notice',
        `${name} stays off after the acknowledgement. To start it, check its outlets too`,
      );
    this.restorer.forget(nodeId);
    for (const [id, { node, kill, bootTimer, withdraw }] of this.running) {
      if (node.nodeId !== nodeId) continue;
      kill?.();
      bootTimer.stop();
      withdraw?.();
      this.running.delete(id);
    }
  }

  private saveCycles(): void {
    this.orphans.save(this.awaitingPower.map(({ nodeId }) => nodeId));
  }

  private ended(id: number, { node, progress, isVoid, bootTimer, withdraw }: RunningAttempt, outcome: Outcome): void {
    const { command, log, switched } = this.dependencies;
    this.running.delete(id);
    if (progress.unfinished.size > 0) this.restorer.add(node, [...progress.unfinished]);
    else if (outcome.ok) this.restorer.forget(node.nodeId);
    for (const error of progress.powerOnErrors)
      log.log(
        'error',
        `an outlet of ${node.name} has not come on again after its fencing: ${error}. Check that device`,
      );
    bootTimer.stop();
    if (outcome.ok) switched(node.nodeId);
    else withdraw?.();
    const ok = outcome.ok && !isVoid;
    const cancelled = progress.isEnding && !ok;
    const hasRebooted = outcome.ok && isVoid;
    command(NodeOperations.result, {
      node: node.nodeId,
      attempt: id,
      ok,
      text: outcome.text,
      cancelled,
      ...(hasRebooted && { hasRebooted }),
    });
  }
}

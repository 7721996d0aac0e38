import type { Clock, Fencing, Logger, Timer } from 'chorale/sdk/engine';
import type { RetainedUnit } from '../messages.proto.js';
import type { Unit } from '../model/entities.js';
import { isRetainable, steadyLifeOf } from '../model/retention.js';
import type { Resources } from './resources.js';

const POLL_MS = 100;

interface Dependencies {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly quorum: { readonly quorate: boolean };
  readonly resources: Resources;
  fencing(): Fencing | undefined;
  /** This node's SUs in the current model. */
  units(): readonly Unit[];
  isWithdrawn(): boolean;
}

/**
 * The SUs that keep running while this node's gate is closed for a loss of quorum.
 *
 * The invariant: the model has each of them running here, and this node has not announced that it runs nothing. So another node can
 * start one only after fencing this node, as if it had hung. An SU for which that ceases to hold is stopped as a leftover.
 */
export class RetainedUnits {
  /** By SU: see `steadyLifeOf`. */
  private readonly lives = new Map<string, number>();
  private lostAt: number | undefined;
  private readonly timer: Timer;

  constructor(private readonly dependencies: Dependencies) {
    this.timer = dependencies.clock.timer(() => this.review());
  }

  get all(): RetainedUnit[] {
    return [...this.lives].map(([name, life]) => ({ name, life }));
  }

  /** Call it whenever the gate closes, before the other components are killed. */
  gateClosed(): void {
    const { quorum, fencing, units, resources, nodeId, log } = this.dependencies;
    const delayMs = quorum.quorate ? undefined : fencing()?.quorumLossDelayMs;
    for (const unit of delayMs === undefined ? [] : units()) {
      if (this.lives.has(unit.name) || !isRetainable(unit) || !resources.retain(unit)) continue;
      this.lives.set(unit.name, steadyLifeOf(unit, nodeId) ?? 0);
      log.log('warning', `Node ${nodeId} has lost quorum. ${unit.name} may run for ${delayMs! / 1000} s without it`);
    }
    this.review();
  }

  /** The cluster gives their orders again. */
  gateOpened(): void {
    this.lives.clear();
    this.lostAt = undefined;
    this.dependencies.resources.endRetention();
  }

  /** Stops those that may not go on. Call it after each synchronization, because a merge may have replaced the model. */
  review(): void {
    const { clock, quorum, fencing, units, resources, nodeId, log } = this.dependencies;
    this.lostAt = quorum.quorate || this.lives.size === 0 ? undefined : (this.lostAt ?? clock.now());
    if (this.lives.size === 0) return;
    this.timer.start(POLL_MS);
    const delayMs = fencing()?.quorumLossDelayMs;
    const byName = new Map(units().map((unit) => [unit.name, unit]));
    for (const [name, life] of this.lives) {
      const cause = this.causeToStop(byName.get(name), life, delayMs);
      if (cause === undefined) continue;
      log.log('warning', `Node ${nodeId} stops ${name}: ${cause}`);
      this.lives.delete(name);
      resources.stopRetained(name, delayMs !== undefined);
    }
    // The outage itself can fail a check, and nothing could be recovered without quorum.
    for (const name of this.lives.keys())
      for (const component of byName.get(name)!.components) resources.updateChecks(component, !quorum.quorate);
  }

  private causeToStop(unit: Unit | undefined, life: number, delayMs: number | undefined): string | undefined {
    const { clock, resources, nodeId, isWithdrawn } = this.dependencies;
    if (delayMs === undefined) return 'a takeover no longer waits for the fencing of this node';
    if (isWithdrawn()) return 'the node is leaving service';
    if (clock.now() >= (this.lostAt ?? Infinity) + delayMs) return `quorum has not returned within ${delayMs / 1000} s`;
    const isSteady = unit !== undefined && isRetainable(unit) && steadyLifeOf(unit, nodeId) === life;
    if (!isSteady) return 'its state has changed around the loss of quorum';
    return resources.isHealthy(unit) ? undefined : 'a component has failed since the loss of quorum';
  }
}

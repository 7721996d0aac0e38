import type { Clock, Fencing, Logger, Timer } from 'chorale/sdk/engine';
import type { RetainedUnit } from '../messages.proto.js';
import type { Group, Unit } from '../model/entities.js';
import { frozenUnitOf, isRetainable, mayAdopt, steadyLifeOf, type FrozenUnit } from '../model/retention.js';
import { shortNameOf } from '../supervision/history.js';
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
  /** No other node starts the SG's work before this one has returned or is off. */
  isAwaited(group: Group): boolean;
  /** All members can take a frozen SU back into the model. */
  adoptsFrozen(): boolean;
}

/**
 * The SUs that keep running while this node's gate is closed for a loss of quorum: for `quorum_loss_delay`, or while they are frozen.
 *
 * The invariant: this node has not announced that it runs nothing, and the model has each of them running here, or as a leftover. So
 * another node can start one only when this node is off, as if it had hung. An SU for which that ceases to hold is stopped as a leftover.
 */
export class RetainedUnits {
  private readonly byName = new Map<string, RetainedUnit>();
  private lostAt: number | undefined;
  private readonly timer: Timer;

  constructor(private readonly dependencies: Dependencies) {
    this.timer = dependencies.clock.timer(() => this.review());
  }

  get all(): RetainedUnit[] {
    return [...this.byName.values()];
  }

  /** Whether the SU would keep running without quorum for as long as it is frozen. */
  outlastsQuorum({ group, node }: Unit): boolean {
    return group.application.isFrozen && node.state.reboots !== true && this.dependencies.isAwaited(group);
  }

  isRunningFrozen({ name }: Unit): boolean {
    return this.byName.get(name)?.frozen !== undefined;
  }

  /** Call it whenever the gate closes, before the other components are killed. */
  gateClosed(): void {
    const { quorum, fencing, units, resources, nodeId, log, isWithdrawn } = this.dependencies;
    const delayMs = quorum.quorate ? undefined : fencing()?.quorumLossDelayMs;
    for (const unit of units()) {
      const { name, group } = unit;
      if (this.byName.has(name)) continue;
      const life = steadyLifeOf(unit, nodeId);
      const isFrozen = life !== undefined && !isWithdrawn() && this.outlastsQuorum(unit);
      if (!(isFrozen || (delayMs !== undefined && isRetainable(unit))) || !resources.retain(unit)) continue;
      this.byName.set(name, { name, life: life ?? 0, ...(isFrozen && { frozen: frozenUnitOf(unit) }) });
      const limit = isFrozen ? 'is frozen, and keeps running' : `may run for ${delayMs! / 1000} s`;
      log.log('warning', `${shortNameOf(group.application)} ${limit} on this node without quorum`);
    }
    this.review();
  }

  /** The cluster gives their orders again. */
  gateOpened(): void {
    this.byName.clear();
    this.lostAt = undefined;
    this.dependencies.resources.endRetention();
  }

  /** Stops those that may not go on. Call it after each synchronization, because a merge may have replaced the model. */
  review(): void {
    const { clock, quorum, fencing, units, resources, log } = this.dependencies;
    this.lostAt = quorum.quorate || this.byName.size === 0 ? undefined : (this.lostAt ?? clock.now());
    if (this.byName.size === 0) return;
    this.timer.start(POLL_MS);
    const delayMs = fencing()?.quorumLossDelayMs;
    const own = new Map(units().map((unit) => [unit.name, unit]));
    for (const [name, retained] of this.byName) {
      const unit = own.get(name);
      const cause = this.causeToStop(unit, retained, delayMs);
      if (cause === undefined) continue;
      log.log('warning', `This node stops ${unit ? shortNameOf(unit.group.application) : name}: ${cause}`);
      this.byName.delete(name);
      resources.stopRetained(
        name,
        delayMs !== undefined || (unit !== undefined && this.dependencies.isAwaited(unit.group)),
      );
    }
    // The outage itself can fail a check, and nothing could be recovered without quorum.
    for (const name of this.byName.keys())
      for (const component of own.get(name)!.components) resources.updateChecks(component, !quorum.quorate);
  }

  private causeToStop(unit: Unit | undefined, { life, frozen }: RetainedUnit, delayMs?: number): string | undefined {
    const { clock, resources, nodeId, isWithdrawn, adoptsFrozen } = this.dependencies;
    const changed = 'its state has changed around the loss of quorum';
    if (isWithdrawn()) return 'the node is leaving service';
    if (unit === undefined) return changed;
    const isSteady = steadyLifeOf(unit, nodeId) === life;
    if (frozen !== undefined && this.outlastsQuorum(unit))
      return isSteady || (adoptsFrozen() && mayAdopt(unit, JSON.parse(frozen) as FrozenUnit)) ? undefined : changed;
    if (delayMs === undefined) return 'a takeover no longer waits for the fencing of this node';
    if (clock.now() >= (this.lostAt ?? Infinity) + delayMs) return `quorum has not returned within ${delayMs / 1000} s`;
    if (!isSteady || !isRetainable(unit)) return changed;
    return resources.isHealthy(unit) ? undefined : 'a component has failed since the loss of quorum';
  }
}

import type { Dependencies } from '../node/dependencies.js';
import type { Domain } from './domain.js';
import type { Case } from './state.js';

/** A node that is heard again needs up to this time to rejoin the ring. */
const REJOIN_MS = 1000;

export interface DelayDependencies extends Pick<Dependencies, 'clock' | 'quorum' | 'contact' | 'configuration'> {
  /** This node must not fence that one by its own decision: see `LastRun.awaitedPeer`. */
  awaitsPeer(nodeId: number): boolean;
  /** All workloads are frozen, and nothing else waits for a fencing. */
  isInMaintenance(): boolean;
}

/** `boot`: the victim gets `startup_wait`. `peer`: it is awaited without end. */
export type StartWait = 'boot' | 'peer';

interface Schedule {
  /** The case, its delay and its failures. The time starts over when they change. */
  readonly key: string;
  readonly since: number;
  /** The lease duration after which the ring has excluded the victim; 0 if it had no leases. */
  readonly leaseMs: number;
}

/** The times before which the victims are not fenced. Every node keeps them, so that one that takes over does not wait again. */
export class Delays {
  /** By victim. */
  private readonly schedules = new Map<number, Schedule>();
  /** By case that has waited for an unfreeze: the time at which its delay would have ended. */
  private readonly deferred = new Map<string, number>();
  private domain: Domain | undefined;
  /** The lease durations of the present ring, and of the one before, which had the victims. */
  private leaseMs = 0;
  private earlierLeaseMs = 0;

  constructor(private readonly dependencies: DelayDependencies) {}

  /** The time from the start of a node's silence until its fencing begins. */
  get silenceMs(): number {
    const { contact, configuration } = this.dependencies;
    return (
      (contact.leaseMs || contact.timeoutMs) + (configuration().postFailDelayMs ?? this.graceMsOf(contact.leaseMs))
    );
  }

  /** Returns the victims whose delay has begun. */
  update(domain: Domain): [nodeId: number, Case][] {
    const { schedules } = this;
    const { clock, quorum, contact } = this.dependencies;
    if (domain !== this.domain) this.earlierLeaseMs = this.leaseMs;
    this.domain = domain;
    this.leaseMs = contact.leaseMs;
    // Without quorum the delays do not run: they start over when it returns.
    const cases = new Map(domain.state.cases.filter(([, one]) => one.isConfirmed && quorum.quorate));
    for (const nodeId of schedules.keys()) if (!cases.has(nodeId)) schedules.delete(nodeId);
    const begun = [...cases].filter(([nodeId, one]) => schedules.get(nodeId)?.key !== keyOf(one));
    for (const [nodeId, one] of begun)
      schedules.set(nodeId, { key: keyOf(one), since: clock.now(), leaseMs: this.earlierLeaseMs || this.leaseMs });
    this.followDeferred(cases);
    return begun;
  }

  /** The time at which the fencing would have begun without a freeze; undefined if none has delayed it. */
  deferredSince({ id }: Case): number | undefined {
    return this.deferred.get(id);
  }

  /** The time until the victim's next attempt; undefined before it is confirmed. */
  leftMsOf(nodeId: number, one: Case): number | undefined {
    const schedule = this.schedules.get(nodeId);
    if (schedule === undefined) return undefined;
    if (this.awaitsUnfreeze(nodeId, one)) return Infinity;
    return Math.max(0, schedule.since + this.delayMsOf(nodeId, one, schedule) - this.dependencies.clock.now());
  }

  startWaitOf(nodeId: number, { reason, delay, failures }: Case): StartWait | undefined {
    if (delay !== 'none' && this.dependencies.awaitsPeer(nodeId)) return 'peer';
    // The whole cluster may have been stopped, and boots take different times.
    const followsStop = [...(this.domain?.nodes.values() ?? [])].some((one) => one.followsGracefulStop);
    return reason === 'startup' && delay === 'join' && failures === 0 && followsStop ? 'boot' : undefined;
  }

  /** Whether the victim may only be cut off for maintenance. Its fencing would release no work, and might end a frozen workload. */
  awaitsUnfreeze(nodeId: number, one: Case): boolean {
    return this.isSilent(nodeId, one) && this.configuredMsOf(one) < Infinity && this.dependencies.isInMaintenance();
  }

  private followDeferred(cases: ReadonlyMap<number, Case>): void {
    const { deferred, schedules } = this;
    for (const id of deferred.keys()) if (!cases.values().some((one) => one.id === id)) deferred.delete(id);
    for (const [nodeId, one] of cases) {
      if (!this.awaitsUnfreeze(nodeId, one)) continue;
      const schedule = schedules.get(nodeId)!;
      const dueAt = schedule.since + this.delayMsOf(nodeId, one, schedule);
      if (dueAt <= this.dependencies.clock.now()) deferred.getOrInsert(one.id, dueAt);
    }
  }

  /** The victim may still run, nobody has asked for its fencing, and no attempt has failed. */
  private isSilent(nodeId: number, { reason, delay, failures }: Case): boolean {
    return reason === 'failed' && delay !== 'none' && failures === 0 && !this.dependencies.contact.hasEnded(nodeId);
  }

  private configuredMsOf({ delay }: Case): number {
    const { postFailDelayMs = 0, postJoinDelayMs } = this.dependencies.configuration();
    return delay === 'join' ? postJoinDelayMs : postFailDelayMs;
  }

  private delayMsOf(nodeId: number, one: Case, { since, leaseMs }: Schedule): number {
    const { delay, failures, waiters } = one;
    const { postFailDelayMs, startupWaitMs, retryMs } = this.dependencies.configuration();
    const startWait = this.startWaitOf(nodeId, one);
    if (startWait !== undefined) return startWait === 'peer' ? Infinity : startupWaitMs;
    if (failures > 0) return waiters.length > 0 ? 0 : retryMs;
    if (delay === 'none') return 0;
    const configuredMs = this.configuredMsOf(one);
    if (postFailDelayMs !== undefined || !this.isSilent(nodeId, one)) return configuredMs;
    return Math.max(configuredMs, leaseMs > 0 ? this.graceMsOf(leaseMs) : this.rejoinDeadlineOf(nodeId) - since);
  }

  /**
   * When a third node exits, leaves or joins, the ring changes without a token timeout, and excludes a silent node after `consensus`
   * alone. Two nodes have no third, and their race needs equal delays on both sides.
   */
  private rejoinDeadlineOf(nodeId: number): number {
    const { configuration, contact } = this.dependencies;
    return configuration().nodes.length > 2 ? (contact.toleratedUntil?.(nodeId) ?? -Infinity) + REJOIN_MS : -Infinity;
  }

  /** Leases exclude a node for a silence that a ring without them would outlast. The fencing waits for the difference. */
  private graceMsOf(leaseMs: number): number {
    return leaseMs === 0 ? 0 : Math.max(0, this.dependencies.contact.timeoutMs - leaseMs) + REJOIN_MS;
  }
}

function keyOf({ id, delayStamp, failures }: Case): string {
  return `${id} ${delayStamp} ${failures}`;
}

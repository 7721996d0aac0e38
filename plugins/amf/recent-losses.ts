import type { Activation, Timer } from 'chorale/sdk/engine';
import type { Cluster, Group } from './model/entities.js';
import { reliesOnGuards } from './model/fencing.js';
import type { Replica } from './replica.js';

const POLL_MS = 100;

interface Loss {
  readonly host: string;
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  /** The SGs whose work it had, until its lease has ended. */
  groups: ReadonlySet<string>;
}

/**
 * What this node has seen of the nodes that left while they served. Their work waits for the end of their holder leases, which each node
 * times on its own clock. So none of this is replicated.
 */
export class RecentLosses {
  /** By node, until it returns. */
  private readonly losses = new Map<number, Loss>();
  /** This node may have missed a loss, so all SGs wait. */
  private isUninformed = true;
  private hadRingLeases = false;
  private readonly timer: Timer;

  constructor(private readonly replica: Replica) {
    this.timer = replica.context.clock.timer(() => this.review());
  }

  /** Call it before the state forgets the lost nodes. `isResuming`: no member has served throughout. */
  synchronized({ participants, merged, replaced }: Activation, isResuming: boolean): void {
    const { losses } = this;
    const { permission, context } = this.replica;
    const { serving, model } = this.replica.state();
    this.timer.start(POLL_MS);
    const haveLeasesEnded = this.hadRingLeases && permission.hasRingLeases;
    this.hadRingLeases = permission.hasRingLeases;
    this.isUninformed ||= !haveLeasesEnded && (merged || replaced || isResuming);
    for (const node of participants.keys()) losses.delete(node);
    for (const [node, { name: host }] of serving) {
      if (participants.has(node) || losses.has(node)) continue;
      const own = haveLeasesEnded ? [] : (model?.cluster.units ?? []).filter((one) => one.node.state.member === node);
      const groups = new Set(own.flatMap(({ group, hasActiveAssignment }) => (hasActiveAssignment ? group.name : [])));
      losses.set(node, { host, timeMs: Number(context.machine.epochNs() / 1_000_000n), groups });
    }
  }

  /** Whether no absent node can still run the SG's programs. Its guards begin their stops only when its lease ends. */
  haveEnded(group: Group): boolean {
    const isAffected = this.isUninformed || [...this.losses.values()].some(({ groups }) => groups.has(group.name));
    const delayMs = reliesOnGuards(group) ? this.replica.state().model!.cluster.takeoverDelay : 0;
    return !isAffected || this.replica.permission.mayTakeOver(delayMs);
  }

  /** The lost nodes whose leases the SG waits for. */
  awaitedBy(group: Group): { nodeId: number; host: string }[] {
    const awaited = [...this.losses].filter(([, { groups }]) => groups.has(group.name));
    return awaited.length === 0 || this.haveEnded(group) ? [] : awaited.map(([nodeId, { host }]) => ({ nodeId, host }));
  }

  timeOf(node: number): number | undefined {
    return this.losses.get(node)?.timeMs;
  }

  /** The leases of later losses must not delay the SGs of these. */
  private review(): void {
    const { permission, state } = this.replica;
    const hasEnded = (cluster?: Cluster): boolean =>
      permission.mayTakeOver() &&
      (!cluster?.groups.some(reliesOnGuards) || permission.mayTakeOver(cluster.takeoverDelay));
    if (!hasEnded(state().model?.cluster)) return this.timer.start(POLL_MS);
    this.isUninformed = false;
    for (const loss of this.losses.values()) loss.groups = new Set();
  }
}

import type { Machine } from '../../../base/machine.js';
import { formatRingId } from '../../../base/ring.js';
import type { ChoraleNode } from '../../node/node.js';

const MAX_CHANGES = 100;
/** Upper bounds of the histogram buckets, in seconds. */
const BUCKETS = [0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30] as const;

/** A ring that this node was on. */
export interface RingChange {
  readonly timeMs: number;
  readonly ringId: string;
  readonly members: readonly number[];
  readonly joined: readonly number[];
  readonly left: readonly { readonly nodeId: number; readonly why: string }[];
  /** The members of both rings that came to this one from another, as after a restart. */
  readonly rejoined?: readonly number[];
  /** The reason why the previous ring ended; empty for the first ring. */
  readonly cause: string;
  /** From the previous ring's last token until services resumed; absent until then, and for the first ring. */
  readonly tookMs?: number;
}

/** A Prometheus histogram of the durations of membership changes. Its buckets are cumulative. */
export interface ChangeDurations {
  readonly classes: readonly { readonly seconds: number; readonly count: number }[];
  readonly count: number;
  readonly seconds: number;
}

type Node = Pick<ChoraleNode, 'onConfiguration' | 'onSynchronized' | 'failover'>;

/** The membership changes since the node started, with their causes and durations. */
export class RingHistory {
  /** Includes changes that are no longer kept. */
  count = 0;
  /** Oldest first. */
  readonly changes: RingChange[] = [];
  durations: ChangeDurations = { classes: BUCKETS.map((seconds) => ({ seconds, count: 0 })), count: 0, seconds: 0 };
  /** The members of the last transitional configuration. */
  private survivors: readonly number[] | undefined;

  constructor(
    private readonly node: Node,
    private readonly machine: Pick<Machine, 'epochMs'>,
    private readonly onChange?: (change: RingChange) => void,
  ) {
    node.onConfiguration(({ kind, ringId, members }) => {
      if (kind === 'regular') this.changed(formatRingId(ringId), members);
      else this.survivors = [...members];
    });
    // The duration is recorded only after all listeners have been notified.
    node.onSynchronized(() => queueMicrotask(() => this.served()));
  }

  get last(): RingChange | undefined {
    return this.changes.at(-1);
  }

  private changed(ringId: string, members: readonly number[]): void {
    const before = this.last?.members ?? [];
    const { begin, departures } = this.node.failover.causes;
    const left = before
      .filter((id) => !members.includes(id))
      .map((nodeId) => departures.find((one) => one.nodeId === nodeId) ?? { nodeId, why: 'it was lost' });
    const rejoined = before.filter((id) => members.includes(id) && this.survivors?.includes(id) === false);
    this.count++;
    this.changes.push({
      timeMs: this.machine.epochMs(),
      ringId,
      members: [...members],
      joined: members.filter((id) => !before.includes(id)),
      left,
      ...(rejoined.length > 0 && { rejoined }),
      cause: this.count === 1 ? '' : begin,
    });
    if (this.changes.length > MAX_CHANGES) this.changes.shift();
    if (this.count > 1) this.onChange?.(this.last!);
  }

  private served(): void {
    const { last } = this;
    const { changeTookMs: tookMs } = this.node.failover;
    // Services that are loaded later are synchronized on the same ring.
    if (last === undefined || last.tookMs !== undefined || this.count === 1 || tookMs === undefined) return;
    this.changes[this.changes.length - 1] = { ...last, tookMs };
    const { classes, count, seconds } = this.durations;
    const counted = classes.map((one) => (tookMs <= one.seconds * 1000 ? { ...one, count: one.count + 1 } : one));
    this.durations = { classes: counted, count: count + 1, seconds: seconds + tookMs / 1000 };
  }
}

export const REJOINED = 'its daemon has restarted, or it was on another ring';

/** Totem's own line has only ids, as in Corosync. Empty if the members are the same. */
export function changeText({ joined, left, rejoined = [] }: RingChange, nameOf: (nodeId: number) => string): string {
  return [
    ...left.map(({ nodeId, why }) => `${nameOf(nodeId)} has left the ring: ${why}`),
    ...(joined.length > 0
      ? [`${joined.map(nameOf).join(', ')} ${joined.length > 1 ? 'have' : 'has'} joined the ring`]
      : []),
    ...rejoined.map((nodeId) => `${nameOf(nodeId)} has rejoined the ring: ${REJOINED}`),
  ].join('; ');
}

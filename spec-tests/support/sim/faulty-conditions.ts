import { Conditions } from '../../../core/sdk/testing/conditions.js';
import type { Random } from '../../../core/sdk/testing/random.js';

/** The directed links from any node of `from` to any of `to`; a missing list means all. Nodes are positions, not ids. */
export interface LinkSet {
  readonly from?: readonly number[];
  readonly to?: readonly number[];
}

/** A temporary fault of the network. It is plain data, so that a plan can be kept in a file. */
export type NetworkFault =
  /** Frames are lost: all, or those of some types (FrameType, PacketType) or of a minimum size. */
  | ({
      readonly kind: 'loss';
      readonly probability: number;
      readonly types?: readonly number[];
      readonly minBytes?: number;
    } & LinkSet)
  | ({ readonly kind: 'duplicate'; readonly probability: number } & LinkSet)
  /** Frames are overtaken: some are late by up to `delayMs` while later ones are not. */
  | ({ readonly kind: 'reorder'; readonly probability: number; readonly delayMs: number } & LinkSet)
  /** All packets, or those of some types, are delayed by `leastMs`; with `mostMs`, occasionally by up to that (a heavy tail). */
  | ({
      readonly kind: 'delay';
      readonly leastMs: number;
      readonly mostMs?: number;
      readonly types?: readonly number[];
    } & LinkSet)
  /**
   * Frames arrive corrupted. `evident`: in a way that a receiver detects, as with UDP's checksum and the frames' own structure. `any`:
   * with bit flips or truncation anywhere, as from an attacker.
   */
  | ({ readonly kind: 'corrupt'; readonly probability: number; readonly mode: 'evident' | 'any' } & LinkSet)
  /** Nothing passes over these directed links. Partitions of every shape are built from this fault. */
  | { readonly kind: 'cut'; readonly links: readonly (readonly [number, number])[] }
  /** The nodes' receive queues hold only so many frames. */
  | { readonly kind: 'smallQueue'; readonly nodes: readonly number[]; readonly frames: number }
  /** The nodes read their sockets only so often. */
  | { readonly kind: 'slowConsumer'; readonly nodes: readonly number[]; readonly everyMs: number }
  /** The nodes' interfaces are down. */
  | { readonly kind: 'linkDown'; readonly nodes: readonly number[] };

/** Packet types other than Totem's frames, numbered after FrameType. A fault's `types` may name them. */
export const PacketType = { LEASE_REQUEST: 6, LEASE_GRANT: 7, TCP: 8 } as const;

/** A partition between these nodes and all others. */
export function partition(aside: readonly number[], nodes: number): NetworkFault {
  const all = [...Array(nodes).keys()];
  const links = all.flatMap((from) =>
    all.filter((to) => aside.includes(from) !== aside.includes(to)).map((to) => [from, to] as const),
  );
  return { kind: 'cut', links };
}

/** The outcome for one copy of a frame. */
export interface Fate {
  /** The reason why it is lost, or '' if it is not. */
  lost: string;
  /** It is duplicated. */
  twice: boolean;
  corrupt: '' | 'evident' | 'any';
  /** Added to the latency of its whole burst. */
  delayMs: number;
  /** Overtaken: added for this frame alone. */
  overtakenMs: number;
}

/** The currently active network faults, and their effect on a frame. */
export class FaultyConditions extends Conditions {
  private readonly active = new Set<NetworkFault>();
  private down: Uint8Array;
  private queues: Float64Array;
  private waits: Float64Array;
  /** The faults that are evaluated for each frame. */
  private perFrame: NetworkFault[] = [];
  private readonly fate: Fate = { lost: '', twice: false, corrupt: '', delayMs: 0, overtakenMs: 0 };

  constructor(nodes: number, random: Random) {
    super(nodes, random);
    this.down = new Uint8Array(nodes);
    this.queues = new Float64Array(nodes).fill(Infinity);
    this.waits = new Float64Array(nodes);
  }

  override begin(fault: NetworkFault): void {
    if (fault.kind === 'cut') super.begin(fault);
    this.active.add(fault);
    this.summarize();
  }

  override end(fault: NetworkFault): void {
    if (fault.kind === 'cut') super.end(fault);
    this.active.delete(fault);
    this.summarize();
  }

  /** No faults from now on. */
  clear(): void {
    for (const fault of this.active) this.end(fault);
  }

  isUp(node: number): boolean {
    return this.down[node] === 0;
  }

  /** The capacity of the node's receive queue under the active faults; Infinity without one. */
  queueLimit(node: number): number {
    return this.queues[node]!;
  }

  /** The delay before the node reads its socket under the active faults; 0 without one. */
  readDelayMs(node: number): number {
    return this.waits[node]!;
  }

  /** Decides the outcome for a frame. Returns the same object each time. */
  fateOf(from: number, to: number, type: number, bytes: number): Fate {
    const { fate } = this;
    fate.lost = '';
    fate.twice = false;
    fate.corrupt = '';
    fate.delayMs = 0;
    fate.overtakenMs = 0;
    if (this.isCut(from, to)) fate.lost = 'cut';
    else if (this.down[from] !== 0 || this.down[to] !== 0) fate.lost = 'linkDown';
    else for (const fault of this.perFrame) this.apply(fault, from, to, type, bytes);
    return fate;
  }

  private apply(fault: NetworkFault, from: number, to: number, type: number, bytes: number): void {
    const { fate, random } = this;
    if (fault.kind === 'cut' || 'nodes' in fault) return;
    if (fault.from !== undefined && !fault.from.includes(from)) return;
    if (fault.to !== undefined && !fault.to.includes(to)) return;
    switch (fault.kind) {
      case 'loss':
        if (fault.types !== undefined && !fault.types.includes(type)) return;
        if (fault.minBytes !== undefined && bytes < fault.minBytes) return;
        if (random.chance(fault.probability)) fate.lost = 'loss';
        return;
      case 'duplicate':
        if (random.chance(fault.probability)) fate.twice = true;
        return;
      case 'reorder':
        if (random.chance(fault.probability)) fate.overtakenMs += random.uniform(0, fault.delayMs);
        return;
      case 'delay':
        if (fault.types !== undefined && !fault.types.includes(type)) return;
        fate[fault.types === undefined ? 'delayMs' : 'overtakenMs'] +=
          fault.mostMs === undefined ? fault.leastMs : heavyTail(random, fault.leastMs, fault.mostMs);
        return;
      case 'corrupt':
        if (random.chance(fault.probability)) fate.corrupt = fault.mode;
    }
  }

  private summarize(): void {
    this.down.fill(0);
    this.queues.fill(Infinity);
    this.waits.fill(0);
    this.perFrame = [];
    for (const fault of this.active) {
      if (fault.kind === 'cut') continue;
      if (fault.kind === 'linkDown') for (const node of fault.nodes) this.down[node] = 1;
      else if (fault.kind === 'smallQueue') {
        for (const node of fault.nodes) this.queues[node] = Math.min(this.queues[node]!, fault.frames);
      } else if (fault.kind === 'slowConsumer') {
        for (const node of fault.nodes) this.waits[node] = Math.max(this.waits[node]!, fault.everyMs);
      } else this.perFrame.push(fault);
    }
  }
}

/** At least `min`, rarely very much more (Pareto, shape 1.2), at most `max`. */
function heavyTail(random: Random, min: number, max: number): number {
  return Math.min(max, min / Math.pow(1 - random.fraction(), 1 / 1.2));
}

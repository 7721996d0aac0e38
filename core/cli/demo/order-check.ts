import { createHash } from 'node:crypto';

export interface Delivery {
  /** The sending node, and the message's sequence number since that node started, from 1. */
  readonly sender: number;
  readonly number: number;
  readonly data: Uint8Array;
}

/** A node's position in the total order. */
export interface Progress {
  readonly epoch: string;
  /** Messages delivered in this epoch. */
  readonly position: number;
  /** The last position that all nodes of the epoch have reached. */
  readonly commonPosition: number;
  /** This node's digest at `commonPosition`, in hexadecimal. */
  readonly digest: string;
}

/** A node's deliveries in one epoch. */
interface Track {
  /** Digest after each message that is not compared yet. */
  readonly pending: string[];
  /** Digest at the last compared position. */
  compared: string;
  latest: string;
  length: number;
  /** By sender: the number delivered last. */
  readonly numbers: Map<number, number>;
  /** The node's next epoch; absent while it is in this one. */
  next?: string;
}

/** A part of the order in which neither the ring nor the group changes. */
interface Epoch {
  readonly key: string;
  /** The members of the epoch. */
  readonly awaited: Set<number>;
  readonly tracks: Map<number, Track>;
  /** Positions at which all awaited nodes were compared. */
  compared: number;
  /** Pairs of nodes whose orders differ, with the error text. */
  readonly differences: Map<string, { readonly nodes: readonly [number, number]; readonly text: string }>;
}

const SHOWN_DIGITS = 16;
/** Epochs are kept for nodes that have not reached them yet. Beyond this limit, the oldest unused ones are dropped. */
const MAX_EPOCHS = 32;

/**
 * Compares the delivery orders of the nodes, message by message.
 *
 * The order is divided into epochs. Each change of the ring or the group starts one, whose key (ring id and members) is the same on
 * all of its nodes. Within an epoch each node keeps a running digest, seeded with the key: the hash of the previous digest, the
 * sender, the number and the data. Nodes are compared at equal positions of the same epoch. A restarted node takes part from the epoch
 * that its join starts.
 *
 * Nodes that move from one epoch to the same next one must have delivered the same messages in it (virtual synchrony). Nodes that a
 * partition separates may end their last common epoch differently, so a difference counts only if they stay together.
 */
export class OrderCheck {
  private readonly epochs = new Map<string, Epoch>();
  /** The current epoch, by node. */
  private readonly current = new Map<number, string>();
  private readonly proven: string[] = [];
  /** Messages that were compared on two or more nodes. */
  compared = 0;

  /** `node` has delivered a membership change. All of `members` are expected to deliver it. */
  begin(node: number, key: string, members: readonly number[]): void {
    const before = this.current.get(node);
    if (before === key) return;
    if (before !== undefined) this.close(node, before, key);
    let epoch = this.epochs.get(key);
    if (epoch === undefined) {
      epoch = { key, awaited: new Set(members), tracks: new Map(), compared: 0, differences: new Map() };
      this.epochs.set(key, epoch);
    }
    const start = digestOf('', key);
    epoch.tracks.set(node, { pending: [], compared: start, latest: start, length: 0, numbers: new Map() });
    this.current.set(node, key);
    this.forgetOldest();
  }

  deliver(node: number, { sender, number, data }: Delivery): void {
    const epoch = this.epochOf(node);
    const track = epoch?.tracks.get(node);
    if (epoch === undefined || track === undefined) {
      this.proven.push(`node ${node} delivered a message before its first membership event`);
      return;
    }
    // Within an epoch, a sender's messages must have no gaps or duplicates.
    const last = track.numbers.get(sender) ?? number - 1;
    track.numbers.set(sender, number);
    if (number !== last + 1)
      this.proven.push(`node ${node} delivered message ${number} of node ${sender} after its message ${last}`);
    track.latest = digestOf(track.latest, `${sender} ${number} `, data);
    track.length++;
    track.pending.push(track.latest);
    this.compare(epoch);
  }

  /** Expects no more deliveries from a node. */
  gone(node: number): void {
    this.current.delete(node);
    for (const epoch of [...this.epochs.values()]) {
      epoch.awaited.delete(node);
      epoch.tracks.delete(node);
      this.compare(epoch);
      this.forgetIfDone(epoch);
    }
  }

  /** Undefined before the node's first membership change. */
  progress(node: number): Progress | undefined {
    const epoch = this.epochOf(node);
    const track = epoch?.tracks.get(node);
    if (epoch === undefined || track === undefined) return undefined;
    return {
      epoch: epoch.key,
      position: track.length,
      commonPosition: epoch.compared,
      digest: track.compared.slice(0, SHOWN_DIGITS),
    };
  }

  /** Descriptions of the violations found so far. */
  get faults(): readonly string[] {
    const open = [...this.epochs.values()].flatMap((epoch) => [...epoch.differences.values()].map(({ text }) => text));
    return [...this.proven, ...open];
  }

  /** Whether these nodes are at the same position of the same epoch. */
  isSettled(nodes: readonly number[]): boolean {
    const places = nodes.map((node) => this.progress(node));
    return places.every(
      (place) => place !== undefined && place.epoch === places[0]!.epoch && place.position === places[0]!.position,
    );
  }

  /** Deliveries that wait to be compared. */
  get backlog(): number {
    let count = 0;
    for (const { tracks } of this.epochs.values()) for (const { pending } of tracks.values()) count += pending.length;
    return count;
  }

  private epochOf(node: number): Epoch | undefined {
    const key = this.current.get(node);
    return key === undefined ? undefined : this.epochs.get(key);
  }

  private close(node: number, key: string, next: string): void {
    const epoch = this.epochs.get(key);
    const track = epoch?.tracks.get(node);
    if (epoch === undefined || track === undefined) return;
    track.next = next;
    for (const [other, theirs] of epoch.tracks) {
      if (other === node || theirs.next !== next || theirs.length === track.length) continue;
      this.proven.push(
        `in ${key} node ${node} delivered ${track.length} messages and node ${other} ${theirs.length}, ` +
          `yet both went on to ${next}`,
      );
    }
    for (const [pair, { nodes, text }] of epoch.differences) {
      const [one, two] = nodes.map((which) => epoch.tracks.get(which)?.next);
      if (one === undefined || two === undefined) continue;
      if (one === two) this.proven.push(text);
      epoch.differences.delete(pair);
    }
    this.compare(epoch);
    this.forgetIfDone(epoch);
  }

  private compare(epoch: Epoch): void {
    const tracks: [number, Track][] = [];
    for (const node of epoch.awaited) {
      const track = epoch.tracks.get(node);
      if (track === undefined) return;
      tracks.push([node, track]);
    }
    if (tracks.length === 0) return;
    const [first, reference] = tracks[0]!;
    for (let ready = Math.min(...tracks.map(([, { pending }]) => pending.length)); ready > 0; ready--) {
      epoch.compared++;
      if (tracks.length > 1) this.compared++;
      for (const [node, track] of tracks) {
        track.compared = track.pending.shift()!;
        if (track.compared !== reference.compared) this.differ(epoch, first, node);
      }
    }
  }

  private differ(epoch: Epoch, one: number, two: number): void {
    const pair = `${one} ${two}`;
    if (epoch.differences.has(pair)) return;
    const text = `message ${epoch.compared} of ${epoch.key} is not the same at node ${one} and node ${two}`;
    epoch.differences.set(pair, { nodes: [one, two], text });
  }

  private forgetIfDone(epoch: Epoch): void {
    for (const node of epoch.awaited) if (epoch.tracks.get(node)?.next === undefined) return;
    this.epochs.delete(epoch.key);
  }

  private forgetOldest(): void {
    const inUse = new Set(this.current.values());
    for (const key of this.epochs.keys()) {
      if (this.epochs.size <= MAX_EPOCHS) return;
      if (!inUse.has(key)) this.epochs.delete(key);
    }
  }
}

function digestOf(before: string, text: string, data?: Uint8Array): string {
  const hash = createHash('sha256').update(before).update(text);
  if (data !== undefined) hash.update(data);
  return hash.digest('hex');
}

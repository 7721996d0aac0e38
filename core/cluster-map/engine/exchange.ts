import type { MessageView } from '../../base/message-view.js';
import type { RingId } from '../../base/ring.js';
import type { ServiceRing } from '../../host/service-engine.js';
import { bodyOf } from '../../protocol/packet.js';
import { Chunk, Hello, type Version } from './messages.proto.js';
import { compareVersions, NO_VERSION, sameVersion, SharedMap, type SharedEntry } from './shared-map.js';

/** Message function numbers. */
export const HELLO = 1;
const CHUNK = 2;

/** Limits per message and per token visit, so that a transfer does not starve other traffic. */
const CHUNK_BYTES = 32 * 1024;
const CHUNKS_PER_VISIT = 4;

/** A member's map. */
export interface Offer {
  readonly node: number;
  readonly version: Version;
  /** The map is visible to the member's clients. */
  readonly open: boolean;
  /** The number of changes in its durable map; missing if it has none. */
  readonly durable?: number | undefined;
  /** See `Hello`. */
  readonly buckets?: readonly number[];
}

export interface Outcome {
  readonly offers: readonly Offer[];
  /** The member whose map was chosen; undefined if no member has one. */
  readonly winner: Offer | undefined;
  /** A member's map was already visible to its clients. */
  readonly wasOpen: boolean;
  /** The winner's map, if it differs from this node's; `incomplete` if the winner failed while sending it. */
  readonly taken: SharedMap | 'incomplete' | undefined;
}

/**
 * Chooses the map that all members adopt. Among unrelated histories it prefers one that is visible to clients, then the most recently
 * changed. Within that history it takes the latest version, which contains all acknowledged changes. Ties go to the version that more
 * members have, then to the lowest node id.
 */
export function choose(offers: readonly Offer[]): Offer | undefined {
  const changed = offers.filter(({ version }) => version.history !== 0);
  const sharers = ({ version }: Offer): number => changed.filter((one) => sameVersion(one.version, version)).length;
  const order = (a: Offer, b: Offer): number =>
    compareVersions(b.version, a.version) || sharers(b) - sharers(a) || a.node - b.node;
  const [first] = changed.sort((a, b) => Number(b.open) - Number(a.open) || order(a, b));
  return changed.filter(({ version }) => version.history === first!.version.history).sort(order)[0];
}

/**
 * Synchronizes the map on one ring. Each member announces its version when synchronization begins. The announcements arrive before this service's
 * phase, because each member's barrier message for an earlier service follows its announcement. So all members know all versions, and
 * no data is sent if these are equal. Of a large map, only the buckets in which a member differs are sent.
 */
export class Exchange {
  private ringId: RingId | undefined;
  private readonly offers = new Map<number, Offer>();
  private chosen: { readonly winner: Offer | undefined } | undefined;
  private taking: Map<string, SharedEntry> | undefined;
  private complete = false;
  /** A received entry was corrupt. */
  private isCorrupt = false;
  /** The entries of the chunks that remain to be sent. */
  private unsent: Uint8Array[][] | undefined;

  constructor(private readonly ring: ServiceRing) {}

  /** Announces this node's version on a new ring. Throws if even that message cannot be queued. */
  begin(ringId: RingId, map: SharedMap, open: boolean, durable: number | undefined): void {
    this.ringId = ringId;
    const { version } = map;
    const buckets = map.size.bytes > CHUNK_BYTES ? map.bucketDigests : [];
    const hello = Hello.encode({ ...ringId, version, open, buckets, ...(durable !== undefined && { durable }) });
    if (this.ring.multicast(HELLO, [hello])) return;
    throw new Error('cannot announce the cluster map: the ring is out of frame memory');
  }

  offered(message: MessageView, sender: number): void {
    const { representative, seq, version = NO_VERSION, open, durable, buckets } = Hello.decode(bodyOf(message));
    if (this.isOfRing(representative, seq)) this.offers.set(sender, { node: sender, version, open, durable, buckets });
  }

  /** Sends this node's map if other members need it. Returns false while chunks remain. */
  send(map: SharedMap): boolean {
    const { winner } = this.choice;
    if (winner?.node !== this.ring.nodeId) return true;
    if ([...this.offers.values()].every(({ version }) => sameVersion(version, winner.version))) return true;
    const unsent = (this.unsent ??= chunksOf(map, this.commonBuckets(winner)));
    for (const entries of unsent.slice(0, CHUNKS_PER_VISIT)) {
      const chunk = Chunk.encode({ ...this.ringId!, entries, last: unsent.length === 1 });
      if (!this.ring.multicast(CHUNK, [chunk])) return false;
      unsent.shift();
    }
    return unsent.length === 0;
  }

  received(message: MessageView, sender: number): void {
    const { representative, seq, entries, last } = Chunk.decode(bodyOf(message));
    if (!this.isOfRing(representative, seq) || sender !== this.choice.winner?.node) return;
    const own = this.offers.get(this.ring.nodeId);
    if (own === undefined || sameVersion(own.version, this.choice.winner.version)) return;
    this.taking ??= new Map();
    // `isCorrupt` stays set if reading an entry throws.
    const { isCorrupt } = this;
    this.isCorrupt = true;
    for (const record of entries) this.taking.set(...SharedMap.read(record));
    this.isCorrupt = isCorrupt;
    if (last) this.complete = !isCorrupt;
  }

  /** Called after the barrier, when all chunks have been delivered. */
  end(map: SharedMap): Outcome {
    const { winner } = this.choice;
    const offers = [...this.offers.values()];
    const wasOpen = offers.some(({ open }) => open);
    const isOther = winner !== undefined && !sameVersion(winner.version, map.version);
    if (isOther) {
      const common = this.commonBuckets(winner);
      for (const [key, entry] of map.entries) if (common[entry.bucket]) this.taking?.set(key, entry);
    }
    const taken = isOther ? (this.complete ? new SharedMap(winner.version, this.taking) : 'incomplete') : undefined;
    return { offers, winner, wasOpen, taken };
  }

  /** Identical on all members, because no offer arrives after this service's phase has begun. */
  private get choice(): { readonly winner: Offer | undefined } {
    return (this.chosen ??= { winner: choose([...this.offers.values()]) });
  }

  /** By bucket: whether every member that needs the winner's map has that bucket already. */
  private commonBuckets({ version, buckets = [] }: Offer): boolean[] {
    const receivers = [...this.offers.values()].filter((offer) => !sameVersion(offer.version, version));
    return buckets.map((digest, at) => receivers.every((offer) => offer.buckets?.[at] === digest));
  }

  private isOfRing(representative: number, seq: number): boolean {
    return this.ringId?.representative === representative && this.ringId.seq === seq;
  }
}

/** Splits the entries outside the common buckets into chunks. The last one may be empty. */
function chunksOf(map: SharedMap, common: readonly boolean[]): Uint8Array[][] {
  const chunks: Uint8Array[][] = [[]];
  let bytes = 0;
  for (const { bucket, record } of map.entries.values()) {
    if (common[bucket]) continue;
    chunks.at(-1)!.push(record);
    if ((bytes += record.length) < CHUNK_BYTES) continue;
    chunks.push([]);
    bytes = 0;
  }
  return chunks;
}

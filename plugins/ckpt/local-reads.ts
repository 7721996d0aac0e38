import { BELOW_WRAP, lengthOf, nextNumber, OVERHEAD_BYTES, type ServiceCapacity } from 'chorale/sdk/internal';
import { SaError } from 'chorale/sdk/library';
import type { OwnerId, Steps } from 'chorale/sdk/engine';
import { concatInSteps } from './copy.js';
import { Iteration } from './iteration.js';
import { PART_BYTES, READ_PART_BYTES } from './protocol.js';

interface Reader {
  readonly iterations: Map<number, Iteration>;
  /** The data of large reads, kept until the client has fetched them. */
  readonly rests: Map<number, Rest>;
}

interface FirstPart {
  readonly data: Uint8Array;
  readonly rest: number;
}

interface Rest {
  data: Uint8Array;
}

/** Maximum bytes that one client may read at once or have unfetched; more is ERR_NO_RESOURCES. */
const MAX_READ_BYTES = 256 * 1024 * 1024;
/** Maximum open iterations per client; more is ERR_NO_RESOURCES. */
const MAX_ITERATIONS = 1000;
/** A reply with more ids or sizes than this would not fit a datagram beside `READ_PART_BYTES` of data. */
const MAX_LIST_BYTES = 64 * 1024;

/** Per-node state of local clients: large reads in progress, and iterations. */
export class LocalReads {
  private readonly readers = new Map<OwnerId, Reader>();
  /** The rests that are views of a section. They are copied only if a write comes before the client has fetched them. */
  private readonly views = new Set<Rest>();
  private lastRest = BELOW_WRAP;

  /** No section's memory may change before `copyViews`. */
  get hasViews(): boolean {
    return this.views.size > 0;
  }

  *copyViews(): Steps {
    for (const rest of this.views) {
      rest.data = yield* concatInSteps([rest.data]);
      this.views.delete(rest);
    }
  }

  /**
   * Joins the data for a reply that is sent at once. Data that does not fit is kept under the number `rest`.
   *
   * @param listBytes the size of the ids or sizes in the same reply
   */
  *collect(owner: OwnerId, parts: readonly Uint8Array[], listBytes: number): Steps<FirstPart> {
    const room = listBytes > MAX_LIST_BYTES ? PART_BYTES : READ_PART_BYTES;
    if (parts.length === 1) return this.firstPartOf(owner, parts[0]!, room);
    this.checkRoom(owner, lengthOf(parts));
    return this.firstPartOf(owner, yield* concatInSteps(parts), room, false);
  }

  /** The same for one part. Throws ERR_NO_RESOURCES. */
  firstPartOf(owner: OwnerId, data: Uint8Array, room = READ_PART_BYTES, isView = true): FirstPart {
    if (data.length <= room) return { data, rest: 0 };
    this.checkRoom(owner, data.length);
    const { rests } = this.reader(owner);
    const rest = (this.lastRest = nextNumber(this.lastRest, rests));
    const kept = { data };
    rests.set(rest, kept);
    if (isView) this.views.add(kept);
    return { data: data.subarray(0, room), rest };
  }

  /** Returns a chunk of a large read, and frees the read with its last chunk. Throws ERR_NOT_EXIST. */
  rest(owner: OwnerId, rest: number, offset: number): Uint8Array {
    const { rests } = this.reader(owner);
    const kept = rests.get(rest);
    if (kept === undefined) throw new SaError('ERR_NOT_EXIST', 'there is no such read');
    if (offset + READ_PART_BYTES >= kept.data.length) {
      rests.delete(rest);
      this.views.delete(kept);
    }
    return kept.data.subarray(offset, offset + READ_PART_BYTES);
  }

  /** Throws ERR_NO_RESOURCES. */
  iterate(
    owner: OwnerId,
    iteration: number,
    handle: number,
    ids: readonly string[],
    limits: ServiceCapacity<'ckpt'>,
  ): void {
    const { iterations } = this.reader(owner);
    if (iterations.size >= MAX_ITERATIONS) {
      throw new SaError('ERR_NO_RESOURCES', `a client can have at most ${MAX_ITERATIONS} iterations; finalize some`);
    }
    let total = overheadOf(ids.length);
    for (const reader of this.readers.values())
      for (const { size } of reader.iterations.values()) total += overheadOf(size);
    limits.checkHandles(total, 'open iterations');
    iterations.set(iteration, new Iteration(handle, ids));
  }

  /** Throws ERR_BAD_HANDLE. */
  iteration(owner: OwnerId, iteration: number): Iteration {
    const found = this.readers.get(owner)?.iterations.get(iteration);
    if (found === undefined) throw new SaError('ERR_BAD_HANDLE', 'this iteration is finalized');
    return found;
  }

  endIteration(owner: OwnerId, iteration: number): void {
    this.readers.get(owner)?.iterations.delete(iteration);
  }

  /** Ends the iterations of a closed checkpoint handle. */
  closed(owner: OwnerId, handle: number): void {
    const iterations = this.readers.get(owner)?.iterations ?? new Map<number, Iteration>();
    for (const [number, iteration] of iterations) if (iteration.handle === handle) iterations.delete(number);
  }

  clientGone(owner: OwnerId): void {
    for (const rest of this.readers.get(owner)?.rests.values() ?? []) this.views.delete(rest);
    this.readers.delete(owner);
  }

  private checkRoom(owner: OwnerId, more: number): void {
    let bytes = more;
    for (const { data } of this.reader(owner).rests.values()) bytes += data.length;
    if (bytes > MAX_READ_BYTES)
      throw new SaError('ERR_NO_RESOURCES', `a client can read at most ${MAX_READ_BYTES} bytes at a time`);
  }

  private reader(owner: OwnerId): Reader {
    let reader = this.readers.get(owner);
    if (reader === undefined) this.readers.set(owner, (reader = { iterations: new Map(), rests: new Map() }));
    return reader;
  }
}

/** An iteration has a reference to the id of each section. */
function overheadOf(sections: number): number {
  return OVERHEAD_BYTES.item + 8 * sections;
}

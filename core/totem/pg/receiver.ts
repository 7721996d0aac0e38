import type { Logger } from '../../base/logger.js';
import { isPowerOfTwo } from '../../base/log-limits.js';
import { withName } from '../../base/node-list.js';
import type { FrameMemory } from '../net/frame-memory.js';
import { Assembly, BufferPool } from './assembly.js';
import { MCAST_HEADER_BYTES, mcastOriginator } from '../wire/mcast.js';
import type { PackingCounters } from './counters.js';
import type { GroupTable } from './groups.js';
import { ProxiedStreams, type ProxiedMessage } from './proxied-streams.js';
import { CONTINUATION_AT, COUNT_AT, FRAGMENTED_AT, LENGTH_BYTES, PACKET_HEADER_BYTES, RESET } from './packet.js';

const BAD_LENGTHS = 'its length table does not match its size';

/** Checks a frame's fragment number against the expected one. Returns whether the messages that end in the frame are delivered. */
function follow(assembly: Assembly, continuation: number, fragmented: number): boolean {
  if (!assembly.throwingAway && continuation === assembly.lastFragment) {
    assembly.lastFragment = fragmented;
    return true;
  }
  // Discarding stops *after* a frame with fragmented 0 or 1. `lastFragment` is left unchanged, as in Corosync.
  assembly.throwingAway = !assembly.throwingAway || fragmented > 1;
  return false;
}

/**
 * The receiving half: takes frame payloads in agreed order and passes complete messages to the groups. A message within one frame is
 * passed in place; a fragmented one is reassembled first.
 *
 * There are two assembly sets, as in Corosync. The second is used from the regular configuration until synchronization is complete, so
 * that a message interrupted by a membership change resumes where it stopped.
 *
 * All members must deliver the same messages, so this receiver delivers and discards exactly what a Corosync receiver with the same
 * history does, with two exceptions. Where Corosync would deliver bytes of different messages as one, nothing is delivered. And when
 * Corosync starts in the middle of a sender's stream (after a join or a merge), it loses complete messages, up to the first frame that
 * ends with one, although the sender and the earlier members deliver them. This receiver loses only the message whose head was sent
 * earlier, so that it differs from those members as little as possible. Only Corosync senders let a receiver start in mid-stream;
 * Chorale senders repair the stream (stream-repair.ts).
 */
export class Receiver {
  private readonly pool = new BufferPool();
  private readonly normal = new Map<number, Assembly>();
  private readonly transitional = new Map<number, Assembly>();
  private assemblies = this.normal;
  private readonly normalProxied = new ProxiedStreams(this.pool);
  private readonly transitionalProxied = new ProxiedStreams(this.pool);
  private members: ReadonlySet<number> = new Set();

  constructor(
    private readonly frames: FrameMemory,
    private readonly groups: GroupTable,
    private readonly counters: PackingCounters,
    private readonly logger: Logger,
  ) {}

  /** Selects the assembly set for subsequent frames. */
  useTransitional(transitional: boolean): void {
    this.assemblies = transitional ? this.transitional : this.normal;
  }

  /** Forgets the unfinished messages of a node that left, in both sets. */
  forget(nodeId: number): void {
    for (const set of [this.normal, this.transitional]) {
      set.get(nodeId)?.endMessage();
      set.delete(nodeId);
    }
    this.transitionalProxied.forget(nodeId);
    this.normalProxied.forget(nodeId);
  }

  /** Accepts frames only from these nodes, which bounds reassembly memory by the number of members. */
  setMembers(members: readonly number[]): void {
    this.members = new Set(members);
    const { normal, transitional, normalProxied, transitionalProxied } = this;
    for (const map of [normal, transitional, normalProxied, transitionalProxied]) {
      for (const sender of [...map.keys()]) if (!this.members.has(sender)) this.forget(sender);
    }
  }

  get inTransitionalSet(): boolean {
    return this.assemblies === this.transitional;
  }

  /** The sender's unfinished message in the active set; undefined if its next frame begins a new message. */
  unfinishedOf(sender: number): Assembly | undefined {
    const assembly = this.assemblies.get(sender);
    return assembly !== undefined && assembly.length > 0 ? assembly : undefined;
  }

  /** The unfinished message that the member sends on behalf of a node outside the ring. */
  unfinishedProxied(sender: number): ProxiedMessage | undefined {
    const message = this.proxied.unfinishedOf(sender);
    return message !== undefined && message.assembly.length > 0 ? message : undefined;
  }

  /** Drops the proxied message that this member has begun: the rest will not follow, so its head must not be resent. */
  withdraw(sender: number): void {
    this.normalProxied.unfinishedOf(sender)?.assembly.reset();
  }

  /** Senders with an unfinished message, for dumps and tests. */
  get unfinished(): number {
    let count = 0;
    for (const set of [this.normal, this.transitional]) {
      for (const assembly of set.values()) if (assembly.length > 0) count++;
    }
    return count + this.normalProxied.unfinished + this.transitionalProxied.unfinished;
  }

  private get proxied(): ProxiedStreams {
    return this.inTransitionalSet ? this.transitionalProxied : this.normalProxied;
  }

  /** A frame's payload: `length` bytes at `offset` of the frame memory. */
  frame(offset: number, length: number, sender: number, littleEndian: boolean): void {
    const { bytes, view } = this.frames;
    if (length < PACKET_HEADER_BYTES) return this.drop(sender, BAD_LENGTHS);
    const fragmented = bytes[offset + FRAGMENTED_AT]!;
    const continuation = bytes[offset + CONTINUATION_AT]!;
    const count = view.getUint16(offset + COUNT_AT, littleEndian);
    const table = offset + PACKET_HEADER_BYTES;
    const chunks = table + LENGTH_BYTES * count;
    const end = offset + length;
    if (chunks > end || (count === 0 && fragmented !== 0)) return this.drop(sender, BAD_LENGTHS);
    let sum = chunks;
    for (let at = table; at < chunks; at += LENGTH_BYTES) sum += view.getUint16(at, littleEndian);
    if (sum !== end) return this.drop(sender, BAD_LENGTHS);

    const assembly = this.assemblyOf(sender, continuation) ?? this.proxiedAssembly(offset, sender, littleEndian);
    if (assembly === undefined) return this.drop(sender, 'the node is not a member of the ring');
    const deliverable = follow(assembly, continuation, fragmented);
    if (!deliverable) {
      // A member aborts a message with a reset frame, and a proxy aborts those of a node outside the ring. Neither is a fault.
      const isReset = fragmented === 0 && end - chunks === RESET.length && bytes[chunks] === RESET[0];
      if (!isReset && this.members.has(sender)) this.discarded(sender, continuation, assembly);
    }
    const whole = fragmented === 0 ? count : count - 1;
    try {
      if (deliverable) this.deliver(assembly, offset, whole, chunks, sender, littleEndian);
    } finally {
      // Runs even if a receiver threw: later fragments must not be appended to the wrong bytes.
      if (fragmented === 0) {
        // Corosync frees its assembly here, so it accepts whatever frame comes next.
        assembly.reset();
      } else {
        const continues = count === 1 && continuation !== 0;
        if (!continues) assembly.endMessage();
        else if (!deliverable) assembly.abandonMessage();
        const tail = view.getUint16(chunks - LENGTH_BYTES, littleEndian);
        assembly.append(bytes, end - tail, tail);
      }
    }
  }

  /** Dispatches the first `whole` messages of a frame. The first may complete a fragmented message. */
  private deliver(
    assembly: Assembly,
    packet: number,
    whole: number,
    chunks: number,
    sender: number,
    littleEndian: boolean,
  ): void {
    const { bytes, view } = this.frames;
    const table = packet + PACKET_HEADER_BYTES;
    let entry = table;
    let at = chunks;
    if (whole > 0 && bytes[packet + CONTINUATION_AT] !== 0) {
      const length = view.getUint16(table, littleEndian);
      this.finish(assembly, at, length, sender, littleEndian);
      entry += LENGTH_BYTES;
      at += length;
    }
    this.groups.dispatchAll(bytes, view, entry, table + LENGTH_BYTES * whole, at, sender, littleEndian);
  }

  /** Appends the last fragment of a message, and dispatches the message if it is complete. */
  private finish(assembly: Assembly, offset: number, length: number, sender: number, littleEndian: boolean): void {
    assembly.append(this.frames.bytes, offset, length);
    if (assembly.incomplete) {
      this.counters.incompleteMessages++;
    } else {
      const { bytes, data } = assembly.buffer;
      this.groups.dispatch(bytes, data, 0, assembly.length, sender, littleEndian);
    }
  }

  /** The sender's assembly in the active set; undefined if the sender is not a member. */
  private assemblyOf(sender: number, continuation: number): Assembly | undefined {
    let assembly = this.assemblies.get(sender);
    if (assembly === undefined && this.members.has(sender)) {
      assembly = new Assembly(this.pool);
      this.assemblies.set(sender, assembly);
      if (continuation !== 0) {
        // This node starts in mid-stream: it accepts the fragment number, but lacks the head of the message.
        assembly.lastFragment = continuation;
        assembly.abandonMessage();
      }
    }
    return assembly;
  }

  /** The assembly for a message sent on behalf of a node outside the ring; undefined if the proxy is not a member. */
  private proxiedAssembly(payload: number, name: number, littleEndian: boolean): Assembly | undefined {
    const member = mcastOriginator(this.frames.view, payload - MCAST_HEADER_BYTES, littleEndian);
    return this.members.has(member) ? this.proxied.of(member, name) : undefined;
  }

  private discarded(sender: number, continuation: number, assembly: Assembly): void {
    const count = ++this.counters.thrownAwayFrames;
    if (isPowerOfTwo(count)) {
      this.logger.log(
        'warning',
        `Discarded a frame from node ${withName(sender, this.logger)}: it continues fragment ${continuation}, but fragment ` +
          `${assembly.lastFragment} was the last (${count} frames so far)`,
      );
    }
  }

  private drop(sender: number, why: string): void {
    const count = ++this.counters.malformedFrames;
    if (isPowerOfTwo(count)) {
      this.logger.log(
        'warning',
        `Dropped a frame of node ${withName(sender, this.logger)}: ${why} (${count} frames so far)`,
      );
    }
  }
}

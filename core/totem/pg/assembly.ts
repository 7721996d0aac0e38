import { allocate, type ViewedBytes } from '../../base/bytes.js';
import { invariant } from '../../base/invariant.js';
import { ASSEMBLY_BYTES } from './packet.js';

const FIRST_BYTES = 16 * 1024;
/** Up to this length, a loop is faster than allocating a view to copy from. */
const SHORT_BYTES = 64;
/** Idle buffers kept for the next fragmented message; more are left to the garbage collector. */
const IDLE_BUFFERS = 4;

/** Lends buffers to assemblies: a sender that is not in the middle of a message holds none. */
export class BufferPool {
  private readonly idle: ViewedBytes[] = [];

  take(): ViewedBytes {
    return this.idle.pop() ?? allocate(FIRST_BYTES);
  }

  give(buffer: ViewedBytes): void {
    invariant(!this.idle.includes(buffer), 'an assembly buffer has one owner');
    if (this.idle.length < IDLE_BUFFERS) this.idle.push(buffer);
  }
}

/** The reassembly state of one sender in one assembly set. */
export class Assembly {
  /** The `fragmented` number that the next frame must continue; 0 if it must begin with a new message. */
  lastFragment = 0;
  /** A fragment was missing: messages are discarded until the stream is consistent again (Corosync's THROW_AWAY_ACTIVE). */
  throwingAway = false;
  /** The unfinished message cannot be completed: this node lacks its head, or it is too long. */
  incomplete = false;
  /** Bytes of the unfinished message so far. */
  length = 0;
  private held: ViewedBytes | undefined;

  constructor(private readonly pool: BufferPool) {}

  /** The buffer that holds the unfinished message. Valid only after `append`. */
  get buffer(): ViewedBytes {
    return this.held!;
  }

  /** Adds a fragment. A message longer than ASSEMBLY_BYTES becomes incomplete, and nothing of it is kept. */
  append(bytes: Uint8Array, offset: number, length: number): void {
    invariant(this.length <= (this.held?.bytes.length ?? 0), 'an assembly holds its fragments', this.length);
    if (this.incomplete) return;
    const total = this.length + length;
    if (total > ASSEMBLY_BYTES) return this.abandonMessage();
    let buffer = (this.held ??= this.pool.take());
    if (buffer.bytes.length < total) {
      buffer = allocate(Math.min(ASSEMBLY_BYTES, Math.max(total, 4 * buffer.bytes.length)));
      buffer.bytes.set(this.held.bytes.subarray(0, this.length));
      this.held = buffer;
    }
    const { bytes: to } = buffer;
    if (length > SHORT_BYTES) to.set(bytes.subarray(offset, offset + length), this.length);
    else for (let from = offset, at = this.length; at < total;) to[at++] = bytes[from++]!;
    this.length = total;
  }

  /** The unfinished message will not be delivered, whatever follows. */
  abandonMessage(): void {
    this.endMessage();
    this.incomplete = true;
  }

  /** Returns to the state before the sender's first frame. */
  reset(): void {
    this.lastFragment = 0;
    this.throwingAway = false;
    this.endMessage();
  }

  /** The message is complete or abandoned: the next bytes begin a new one. */
  endMessage(): void {
    this.incomplete = false;
    this.length = 0;
    if (this.held !== undefined) {
      this.pool.give(this.held);
      this.held = undefined;
    }
  }
}

import type { Cipher } from '../../base/cipher.js';
import type { Stream } from '../../base/streams.js';
import type { ByteQueue } from '../link/byte-queue.js';
import { FrameReader, FrameSealer } from '../link/frames.js';
import type { LinkKeys } from '../link/greeting.js';
import type { LinkName } from './messages.js';
import type { OrderReader } from './order-reader.js';

/** Bytes that may wait in a satellite's socket before it gets no more. */
const UNSENT_MOST = 256 << 10;

/** A satellite that has greeted, and its link. */
export class Session {
  readonly reader: FrameReader;
  /** All ring nodes know that it is here. */
  attached = false;
  /** When it was heard last. */
  heardAt = 0;
  /** What it reads of the order; missing until it says in which groups it is. */
  order: OrderReader | undefined;
  private readonly sealer: FrameSealer;

  constructor(
    cipher: Cipher,
    readonly link: LinkName,
    /** It goes on where another link ended. */
    readonly resumes: boolean,
    readonly name: string,
    readonly stream: Stream,
    readonly queue: ByteQueue,
    keys: LinkKeys,
  ) {
    this.reader = new FrameReader(cipher, queue, keys.up);
    this.sealer = new FrameSealer(cipher, keys.down);
  }

  /** It reads what it is told. */
  get keepsUp(): boolean {
    return this.stream.unsent <= UNSENT_MOST;
  }

  /** Tells this satellite alone. */
  send(unit: { readonly bodies: readonly Uint8Array[] }): void {
    for (const body of unit.bodies) this.sendBody(body);
  }

  /** Frames of a batch were written: see frames.ts. */
  countAsOwn(frames: number): void {
    this.sealer.count += frames;
  }

  sendBody(body: Uint8Array): void {
    this.stream.write(this.sealer.seal(body));
  }
}

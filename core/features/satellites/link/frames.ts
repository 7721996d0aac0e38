import { TAG_BYTES, type Cipher } from '../../../base/cipher.js';
import { MessageView } from '../../../base/message-view.js';
import type { ByteQueue } from './byte-queue.js';
import { Writer } from '../../../base/writer.js';

/*
 * A frame is a u32 followed by the encrypted body. Bits 0 to 23 hold the body's length, and bit 31 marks a frame of the feed. The
 * nonce is the frame's number under its key, so no frame can be dropped, replayed or reordered. A feed frame with bit 30 is a batch of
 * group messages and also consumes a number of the link's own key. Otherwise an attacker on the path could drop it between two of the
 * link's own frames.
 */

export const MAX_FRAME_BYTES = 1_114_112;
const WORD_BYTES = 4;
const OF_FEED = 0x8000_0000;
const BATCH = 0x4000_0000;
const LENGTH = 0x00ff_ffff;

export class FrameEncryptor {
  /** Number of the next frame. */
  count = 0;

  constructor(
    private readonly cipher: Cipher,
    readonly key: Uint8Array,
    private readonly isFeed = false,
  ) {}

  encrypt(body: Uint8Array, isBatch = false): Uint8Array {
    const length = body.length + TAG_BYTES;
    if (length > MAX_FRAME_BYTES) throw new RangeError(`a frame of ${length} bytes is too long`);
    const word = new Writer().u32(length + (this.isFeed ? OF_FEED : 0) + (isBatch ? BATCH : 0));
    return this.cipher.encrypt(this.key, this.count++, word.bytes, body);
  }
}

/** A key and the number of the next frame expected under it. */
interface KeyState {
  readonly key: Uint8Array;
  count: number;
}

/** Decrypts the frames of a link. */
export class FrameReader {
  private readonly own: KeyState;
  private feed: KeyState | undefined;

  constructor(
    private readonly cipher: Cipher,
    private readonly queue: ByteQueue,
    key: Uint8Array,
    private readonly maxBytes = MAX_FRAME_BYTES,
  ) {
    this.own = { key, count: 0 };
  }

  /** Accepts feed frames under this key, starting with frame number `count`. */
  follow(key: Uint8Array, count: number): void {
    this.feed = { key, count };
  }

  /** Returns the next frame's body, undefined if the frame is incomplete, or the reason why the link must be closed. */
  next(): MessageView | string | undefined {
    const head = this.queue.peek(WORD_BYTES);
    if (head === undefined) return undefined;
    const word = MessageView.over(head).u32(0);
    const length = (word & LENGTH) >>> 0;
    if (length > this.maxBytes || length < TAG_BYTES) return `a frame has the invalid length ${length}`;
    const keyState = word >= OF_FEED ? this.feed : this.own;
    if (keyState === undefined) return 'a feed frame arrived before the feed key';
    const frame = this.queue.take(WORD_BYTES + length);
    if (frame === undefined) return undefined;
    const body = this.cipher.decrypt(keyState.key, keyState.count++, frame, WORD_BYTES);
    if ((word & BATCH) !== 0) this.own.count++;
    return body === undefined ? 'a frame failed authentication' : MessageView.over(body);
  }
}

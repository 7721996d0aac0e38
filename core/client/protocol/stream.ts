import { basename, dirname, join } from 'node:path';
import { fillWith, lengthOf, setU32, u32At } from '../../base/bytes.js';
import { MalformedMessage } from '../../base/message-view.js';
import { MAX_CLIENT_MESSAGE_BYTES } from './client-message.js';
import { DEFAULT_RUN_DIRECTORY } from './libqb/names.js';

export const STREAM_SUFFIX = '.stream';

/** The stream socket of the daemon with this control socket. It has a directory of its own, which a container can mount. */
export function streamPath(path: string): string {
  if (path.endsWith(STREAM_SUFFIX)) return path;
  const directory = dirname(path);
  // Other users cannot enter /run/chorale.
  const own = directory === DEFAULT_RUN_DIRECTORY ? `${directory}-stream` : join(directory, 'stream');
  return join(own, basename(path, '.sock') + STREAM_SUFFIX);
}

/**
 * A frame is its kind in one byte, the length of its body in four little-endian bytes, and the body. The daemon sends GREETING, the
 * client OPEN, and the daemon OPENED. The other bodies are the messages of a `ServiceConnection`. The daemon may send END at any time.
 * The kinds are no characters of UTF-8, so that a text protocol is refused at its first byte.
 */
export const FrameKind = {
  GREETING: 0xf5,
  OPEN: 0xf6,
  OPENED: 0xf7,
  REQUEST: 0xf8,
  RESPONSE: 0xf9,
  EVENT: 0xfa,
  END: 0xfb,
} as const;

export const FRAME_HEADER_BYTES = 5;
const MAX_HANDSHAKE_BYTES = 1024;

/** The kinds of frames that may come next, each with the maximum length of its body. */
export type Expected = ReadonlyMap<number, number>;

const END = [FrameKind.END, MAX_CLIENT_MESSAGE_BYTES] as const;

export const EXPECTED = {
  greeting: new Map([[FrameKind.GREETING, MAX_HANDSHAKE_BYTES], END]),
  open: new Map([[FrameKind.OPEN, MAX_HANDSHAKE_BYTES]]),
  opened: new Map([[FrameKind.OPENED, MAX_HANDSHAKE_BYTES], END]),
  requests: new Map([[FrameKind.REQUEST, MAX_CLIENT_MESSAGE_BYTES]]),
  output: new Map([[FrameKind.RESPONSE, MAX_CLIENT_MESSAGE_BYTES], [FrameKind.EVENT, MAX_CLIENT_MESSAGE_BYTES], END]),
} satisfies Record<string, Expected>;

export interface Frame {
  readonly kind: number;
  readonly body: Uint8Array;
}

export function encodeFrame(kind: number, parts: readonly Uint8Array[]): Uint8Array {
  const length = lengthOf(parts);
  const frame = Buffer.allocUnsafe(FRAME_HEADER_BYTES + length);
  frame[0] = kind;
  setU32(frame, 1, length);
  return fillWith(frame, parts, FRAME_HEADER_BYTES);
}

const NOTHING = new Uint8Array(0);

/** Splits a stream into frames. Its memory follows the bytes that have arrived, and never a length that a header claims. */
export class FrameReader {
  private bytes: Uint8Array = NOTHING;
  private start = 0;
  private end = 0;

  get unread(): number {
    return this.end - this.start;
  }

  /** Takes ownership of the chunk. */
  push(chunk: Uint8Array): void {
    const { unread } = this;
    if (unread === 0) {
      // The `slice` of a Buffer would not copy.
      this.use(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length), chunk.length);
      return;
    }
    if (this.end + chunk.length > this.bytes.length) {
      const larger = new Uint8Array(2 * unread + chunk.length);
      larger.set(this.bytes.subarray(this.start, this.end));
      this.use(larger, unread);
    }
    this.bytes.set(chunk, this.end);
    this.end += chunk.length;
  }

  /** The next frame if it is complete; its body is never overwritten. Throws MalformedMessage as soon as the header shows a fault. */
  next(expected: Expected): Frame | undefined {
    const { bytes, start, unread } = this;
    if (unread === 0) return undefined;
    const kind = bytes[start]!;
    const limit = expected.get(kind);
    if (limit === undefined) throw new MalformedMessage(`a frame of the unexpected kind ${kind}`);
    if (unread < FRAME_HEADER_BYTES) return undefined;
    const length = u32At(bytes, start + 1);
    if (length > limit) throw new MalformedMessage(`a frame of ${length} bytes, where the limit is ${limit}`);
    if (unread < FRAME_HEADER_BYTES + length) return undefined;
    this.start += FRAME_HEADER_BYTES + length;
    const body = bytes.subarray(this.start - length, this.start);
    if (this.unread === 0) this.use(NOTHING, 0);
    return { kind, body };
  }

  private use(bytes: Uint8Array, length: number): void {
    this.bytes = bytes;
    this.start = 0;
    this.end = length;
  }
}

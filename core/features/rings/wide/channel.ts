import { concat, setU32 } from '../../../base/bytes.js';
import { Fifo } from '../../../base/fifo.js';
import { MAX_WINDOW_FACTOR, PIECE_BYTES } from './limits.js';
import { u32At } from './wire.js';

/** u32 each: the message's kind, its length, and the offset of this piece. */
const PIECE_HEADER = 12;

export interface Outgoing {
  readonly kind: number;
  readonly parts: readonly Uint8Array[];
  readonly isSafe?: boolean;
}

export interface ChannelOptions {
  readonly nodeId: number;
  /** The limit for the bytes that are multicast and not delivered yet. */
  readonly windowBytes: () => number;
  /** Never refuses, and does not deliver before it returns. The piece's parts are valid only during the call. */
  readonly multicast: (piece: readonly Uint8Array[], isSafe: boolean) => void;
  /**
   * For a ring with other senders, which are held back while its queue is long. With it, a full window empties completely, and fills
   * again only when this calls the listener: after the next token, and after those senders.
   */
  readonly afterOthers?: (listener: () => void) => void;
  /** The next message to send when none is queued. */
  readonly pull: () => Outgoing | undefined;
  /** `bytes` may be part of the piece that `delivered` was given. */
  readonly receive: (kind: number, bytes: Uint8Array, sender: number) => void;
}

/** Messages of any length on a ring, of which only a window is in the ring's send queue. */
export class Channel {
  private readonly queue = new Fifo<Outgoing>();
  private readonly header = new Uint8Array(PIECE_HEADER);
  /** The message whose pieces are being sent. */
  private current: Outgoing | undefined;
  private offset = 0;
  private inFlight = 0;
  private isYielding = false;
  private windowFactor = 1;
  /** By sender: the pieces of its incomplete message. */
  private readonly collected = new Map<number, { readonly pieces: Uint8Array[]; length: number }>();

  constructor(private readonly options: ChannelOptions) {}

  send(message: Outgoing): void {
    this.queue.push(message);
    this.pump();
  }

  /** The ring has changed: incomplete and unsent messages are dropped. */
  reset(): void {
    this.queue.clear();
    this.collected.clear();
    this.current = undefined;
    this.inFlight = 0;
    this.windowFactor = 1;
    this.isYielding = false;
  }

  /** Call it when `pull` may have a message. */
  pump(): void {
    const { windowBytes, pull, multicast, afterOthers } = this.options;
    if (this.isYielding) return;
    while (this.inFlight < this.windowFactor * windowBytes()) {
      if (this.current === undefined) {
        this.current = this.queue.shift() ?? pull();
        this.offset = 0;
      }
      if (this.current === undefined) return;
      const isSafe = this.current.isSafe === true;
      multicast(this.nextPiece(this.current), isSafe);
    }
    this.isYielding = afterOthers !== undefined;
    afterOthers?.(this.adaptWindow);
  }

  /** Takes a delivered piece, which need only be valid during the call. */
  delivered(piece: Uint8Array, sender: number): void {
    const isOwn = sender === this.options.nodeId;
    // Pieces from before a reset are still delivered.
    if (isOwn) this.inFlight = Math.max(0, this.inFlight - piece.length);
    if (isOwn && this.isYielding && this.inFlight === 0) this.options.afterOthers!(this.resume);
    const whole = this.collect(piece, sender);
    if (whole !== undefined) this.options.receive(u32At(piece, 0), whole, sender);
    if (isOwn) this.pump();
  }

  /**
   * A gateway sends for all rings, so a fixed window would starve them where local traffic makes the rotation long. The window therefore
   * grows while one token visit carries it, which delays no other sender by more than a rotation.
   */
  private readonly adaptWindow = (): void => {
    const factor = this.inFlight === 0 ? 2 * this.windowFactor : this.windowFactor / 2;
    this.windowFactor = Math.min(MAX_WINDOW_FACTOR, Math.max(1, factor));
  };

  private readonly resume = (): void => {
    this.isYielding = false;
    this.pump();
  };

  private nextPiece({ kind, parts }: Outgoing): Uint8Array[] {
    let total = 0;
    for (const part of parts) total += part.length;
    const length = Math.min(PIECE_BYTES, total - this.offset);
    const { header } = this;
    setU32(header, 0, kind);
    setU32(header, 4, total);
    setU32(header, 8, this.offset);
    const piece: Uint8Array[] = [header];
    let start = -this.offset;
    for (const part of parts) {
      if (start >= 0 && start + part.length <= length) piece.push(part);
      else if (start < length && start + part.length > 0)
        piece.push(part.subarray(Math.max(0, -start), length - start));
      start += part.length;
    }
    this.inFlight += PIECE_HEADER + length;
    this.offset += length;
    if (this.offset === total) this.current = undefined;
    return piece;
  }

  private collect(piece: Uint8Array, sender: number): Uint8Array | undefined {
    const total = u32At(piece, 4);
    const offset = u32At(piece, 8);
    const data = piece.subarray(PIECE_HEADER);
    if (data.length === total) return data;
    const message = offset === 0 ? { pieces: [], length: 0 } : this.collected.get(sender);
    this.collected.delete(sender);
    if (message?.length !== offset) return undefined;
    message.pieces.push(new Uint8Array(data));
    message.length += data.length;
    if (message.length >= total) return concat(message.pieces);
    this.collected.set(sender, message);
    return undefined;
  }
}

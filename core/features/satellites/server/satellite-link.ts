import type { Cipher } from '../../../base/cipher.js';
import type { Stream } from '../../../base/streams.js';
import type { ByteQueue } from '../link/byte-queue.js';
import { FrameReader, FrameEncryptor } from '../link/frames.js';
import type { LinkKeys } from '../link/handshake.js';
import type { LinkName } from './messages.js';
import type { OrderReader } from './order-reader.js';

/** A satellite gets no more updates while its socket has more unsent bytes than this. */
const MAX_UNSENT_BYTES = 256 << 10;

/** The link of a satellite that has completed the handshake. */
export class SatelliteLink {
  readonly reader: FrameReader;
  /** All ring nodes know that the satellite is attached here. */
  attached = false;
  /** Time of the last frame from the satellite. */
  receivedAt = 0;
  /** Its unanswered queries. */
  questions = 0;
  /** No heartbeat before this time gets a lease. */
  leaseFrom = -Infinity;
  /** The weight of the tunnel entries that are not yet reported as sent. */
  tunnelWeight = 0;
  /** The bytes of group entries that were written to it. */
  groupBytes = 0;
  /** Undefined until the satellite has sent FOLLOW. */
  order: OrderReader | undefined;
  readonly encryptor: FrameEncryptor;

  constructor(
    cipher: Cipher,
    readonly id: LinkName,
    /** The satellite resumes where an earlier link ended. */
    readonly resumes: boolean,
    readonly name: string,
    readonly stream: Stream,
    readonly queue: ByteQueue,
    keys: LinkKeys,
    /** The master key of the satellite's own key. */
    readonly master: Uint8Array,
  ) {
    this.reader = new FrameReader(cipher, queue, keys.up);
    this.encryptor = new FrameEncryptor(cipher, keys.down);
  }

  get keepsUp(): boolean {
    return this.stream.unsent <= MAX_UNSENT_BYTES;
  }

  /** Sends a unit under the link's own key. */
  send(unit: { readonly bodies: readonly Uint8Array[] }): void {
    for (const body of unit.bodies) this.sendBody(body);
  }

  sendBody(body: Uint8Array): void {
    this.stream.write(this.encryptor.encrypt(body));
  }
}

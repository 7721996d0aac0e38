import { KEY_BYTES, type Cipher } from '../../../base/cipher.js';
import { FrameEncryptor } from '../link/frames.js';
import type { SatelliteLink } from './satellite-link.js';
import type { Unit } from './news.js';

/** Frames encrypted with the feed's current key, and the number of the first. */
export interface EncryptedFrames {
  readonly frames: readonly Uint8Array[];
  readonly first: number;
}

/**
 * Data that many satellites receive alike, encrypted once. Updates go to every satellite that keeps up. A slow satellite is skipped,
 * so that nothing is queued for it beyond its socket buffer, and gets a full snapshot once that buffer has drained.
 */
export class Feed {
  readonly readers = new Set<SatelliteLink>();
  private number = 0;
  private encryptor: FrameEncryptor;
  /** The number of the frame that each satellite expects next under the current key. */
  private expected = new WeakMap<SatelliteLink, number>();

  constructor(
    private readonly cipher: Cipher,
    private readonly emptyUnit: () => Unit,
  ) {
    this.encryptor = this.newEncryptor();
  }

  /** Rotates the key. Each reader receives the new key encrypted with its own link key. */
  rekey(): void {
    this.number++;
    this.encryptor = this.newEncryptor();
    this.expected = new WeakMap();
    // Announced at once, because readers accept frames under the old key until then.
    for (const reader of this.readers) this.announce(reader, this.emptyUnit(), this.encryptor.count);
  }

  /** Sends a full snapshot and subscribes the satellite to updates. */
  admit(link: SatelliteLink, status: Unit): void {
    this.announce(link, status, this.encryptor.count);
    this.readers.add(link);
  }

  send(news: Unit): void {
    if (this.readers.size === 0) return;
    const encrypted = this.encrypt(news.bodies, false);
    for (const reader of this.readers) {
      if (reader.keepsUp) this.write(reader, encrypted);
      else this.readers.delete(reader);
    }
  }

  sendBatch(link: SatelliteLink, batch: EncryptedFrames): void {
    this.write(link, batch);
    // Frames of a batch also consume numbers of the link's own key: see frames.ts.
    link.encryptor.count += batch.frames.length;
  }

  /** `isBatch`: group entries, for `sendBatch`. */
  encrypt(bodies: readonly Uint8Array[], isBatch: boolean): EncryptedFrames {
    const first = this.encryptor.count;
    return { first, frames: bodies.map((body) => this.encryptor.encrypt(body, isBatch)) };
  }

  private write(link: SatelliteLink, { frames, first }: EncryptedFrames): void {
    // The frames in between went to other satellites.
    if (this.expected.get(link) !== first) this.announce(link, this.emptyUnit(), first);
    for (const frame of frames) link.stream.write(frame);
    this.expected.set(link, first + frames.length);
  }

  /** Sends a unit with the key and the next frame number of the feed. */
  private announce(link: SatelliteLink, unit: Unit, next: number): void {
    link.send(unit.feed(this.number, this.encryptor.key, next));
    this.expected.set(link, next);
  }

  private newEncryptor(): FrameEncryptor {
    return new FrameEncryptor(this.cipher, this.cipher.random(KEY_BYTES), true);
  }
}

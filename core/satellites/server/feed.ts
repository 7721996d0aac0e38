import type { Cipher } from '../../base/cipher.js';
import { KEY_BYTES } from '../../base/cipher.js';
import { FrameSealer } from '../link/frames.js';
import type { Session } from './session.js';
import type { Unit } from './news.js';

/** Frames encrypted with the feed's current key, and the number of the first. */
export interface Sealed {
  readonly frames: readonly Uint8Array[];
  readonly first: number;
}

/**
 * Data that many satellites receive alike, encrypted once. Updates go to every satellite that keeps up. A slow satellite is skipped,
 * so that nothing is queued for it beyond its socket buffer, and gets a full snapshot once that buffer has drained.
 */
export class Feed {
  readonly readers = new Set<Session>();
  private number = 0;
  private sealer: FrameSealer;
  /** The number of the frame that each satellite expects next under the current key. */
  private expected = new WeakMap<Session, number>();

  constructor(
    private readonly cipher: Cipher,
    private readonly emptyUnit: () => Unit,
  ) {
    this.sealer = this.newSealer();
  }

  /** Rotates the key. Each reader receives the new key encrypted with its own link key. */
  rekey(): void {
    this.number++;
    this.sealer = this.newSealer();
    this.expected = new WeakMap();
    // Announced at once, because readers accept frames under the old key until then.
    for (const reader of this.readers) this.announce(reader, this.emptyUnit(), this.sealer.count);
  }

  /** Sends a full snapshot and subscribes the satellite to updates. */
  admit(session: Session, picture: Unit): void {
    this.announce(session, picture, this.sealer.count);
    this.readers.add(session);
  }

  tell(news: Unit): void {
    if (this.readers.size === 0) return;
    const sealed = this.seal(news.bodies, false);
    for (const reader of this.readers) {
      if (reader.keepsUp) this.write(reader, sealed);
      else this.readers.delete(reader);
    }
  }

  /** Encrypts group entries for `sendBatch`. */
  sealBatch(bodies: readonly Uint8Array[]): Sealed {
    return this.seal(bodies, true);
  }

  tellBatch(session: Session, batch: Sealed): void {
    this.write(session, batch);
    session.countAsOwn(batch.frames.length);
  }

  private seal(bodies: readonly Uint8Array[], isBatch: boolean): Sealed {
    const first = this.sealer.count;
    return { first, frames: bodies.map((body) => this.sealer.seal(body, isBatch)) };
  }

  private write(session: Session, { frames, first }: Sealed): void {
    // The frames in between went to other satellites.
    if (this.expected.get(session) !== first) this.announce(session, this.emptyUnit(), first);
    for (const frame of frames) session.stream.write(frame);
    this.expected.set(session, first + frames.length);
  }

  /** Sends a unit with the key and the next frame number of the feed. */
  private announce(session: Session, unit: Unit, next: number): void {
    session.send(unit.feed(this.number, this.sealer.key, next));
    this.expected.set(session, next);
  }

  private newSealer(): FrameSealer {
    return new FrameSealer(this.cipher, this.cipher.random(KEY_BYTES), true);
  }
}

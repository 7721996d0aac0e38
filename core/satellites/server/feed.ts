import type { Cipher } from '../../base/cipher.js';
import { KEY_BYTES } from '../../base/cipher.js';
import { FrameSealer } from '../link/frames.js';
import type { Session } from './session.js';
import type { Unit } from './news.js';

/** Frames under the feed's present key, and the number of the first. */
export interface Sealed {
  readonly frames: readonly Uint8Array[];
  readonly first: number;
}

/**
 * What many satellites are told alike, sealed once. News are written to everybody who keeps up. Who does not is left out, so that nothing is
 * queued for him but what his socket has, and gets a whole picture when he has read that.
 */
export class Feed {
  readonly readers = new Set<Session>();
  private number = 0;
  private sealer: FrameSealer;
  /** The frame that each satellite expects next under the present key. */
  private expected = new WeakMap<Session, number>();

  constructor(
    private readonly cipher: Cipher,
    private readonly emptyUnit: () => Unit,
  ) {
    this.sealer = this.newSealer();
  }

  /** Another key from now on: whoever reads on is told of it under his own. */
  rekey(): void {
    this.number++;
    this.sealer = this.newSealer();
    this.expected = new WeakMap();
    // At once: until then they take what is sealed with the old one.
    for (const reader of this.readers) this.announce(reader, this.emptyUnit(), this.sealer.count);
  }

  /** Sends the whole picture; news follow. */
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

  /** Seals what the satellites of some groups go through, for `tellBatch`. */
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
    // What was sealed in between was for others.
    if (this.expected.get(session) !== first) this.announce(session, this.emptyUnit(), first);
    for (const frame of frames) session.stream.write(frame);
    this.expected.set(session, first + frames.length);
  }

  /** The unit tells its reader how to read what follows of the feed. */
  private announce(session: Session, unit: Unit, next: number): void {
    session.send(unit.feed(this.number, this.sealer.key, next));
    this.expected.set(session, next);
  }

  private newSealer(): FrameSealer {
    return new FrameSealer(this.cipher, this.cipher.random(KEY_BYTES), true);
  }
}

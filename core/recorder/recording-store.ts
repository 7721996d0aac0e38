import type { Entropy } from '../base/entropy.js';
import type { Kept, Store } from '../base/store.js';
import { messageOf } from '../base/errors.js';
import type { FlightRecorder } from './flight-recorder.js';
import { KEPT, Tag } from './format.js';

export class RecordingEntropy implements Entropy {
  constructor(
    private readonly inner: Entropy,
    private readonly recorder: FlightRecorder,
  ) {}

  below(limit: number): number {
    const number = this.inner.below(limit);
    if (this.recorder.isInInput) this.recorder.value(Tag.ENTROPY, number);
    return number;
  }
}

/** Records the results of loads and saves, and digests the saved data. */
export class RecordingStore implements Store {
  constructor(
    private readonly inner: Store,
    private readonly recorder: FlightRecorder,
  ) {}

  load(key: string): Uint8Array | undefined {
    const { recorder } = this;
    let bytes: Uint8Array | undefined;
    try {
      bytes = this.inner.load(key);
    } catch (error) {
      if (recorder.isInInput) {
        recorder.value(Tag.LOADED, 2);
        recorder.text(messageOf(error));
      }
      throw error;
    }
    if (recorder.isInInput) {
      recorder.value(Tag.LOADED, bytes === undefined ? 0 : 1);
      if (bytes !== undefined) recorder.field(bytes, 0, bytes.length);
    }
    return bytes;
  }

  save(key: string, bytes: Uint8Array): void {
    const { recorder } = this;
    if (recorder.on) recorder.digest.saved(key, bytes);
    try {
      this.inner.save(key, bytes);
    } catch (error) {
      if (recorder.isInInput) {
        recorder.value(Tag.SAVED, 0);
        recorder.text(messageOf(error));
      }
      throw error;
    }
    if (recorder.isInInput) recorder.value(Tag.SAVED, 1);
  }

  kept(key: string): Kept {
    const kept = this.inner.kept?.(key) ?? 'yes';
    if (this.recorder.isInInput) this.recorder.value(Tag.KEPT, KEPT.indexOf(kept));
    return kept;
  }
}

import type { Witness } from '../base/witness.js';
import type { FlightRecorder } from './flight-recorder.js';
import { Tag } from './format.js';

export class RecordingFailureDetector implements Witness {
  constructor(
    private readonly inner: Witness,
    private readonly recorder: FlightRecorder,
  ) {}

  open(ended: (nodeId: number) => void): void {
    const { recorder } = this;
    this.inner.open((nodeId) => {
      recorder.input(
        Tag.ENDED,
        () => recorder.number(nodeId),
        () => ended(nodeId),
      );
    });
  }

  close(): void {
    this.inner.close();
  }
}

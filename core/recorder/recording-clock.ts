import type { Clock, Timer } from '../base/clock.js';
import type { FlightRecorder } from './flight-recorder.js';
import { Tag } from './format.js';

/** Records every clock reading and timer expiry. Timers are numbered in order of creation. */
export class RecordingClock implements Clock {
  private timers = 0;

  constructor(
    private readonly recorder: FlightRecorder,
    private readonly clock: Clock,
  ) {}

  now(): number {
    const us = this.recorder.readUs();
    if (this.recorder.isInInput) this.recorder.reading(us);
    return us / 1000;
  }

  timer(onExpiry: () => void): Timer {
    const { recorder } = this;
    const number = this.timers++;
    return this.clock.timer(() => {
      recorder.begin(Tag.TIMER);
      try {
        if (recorder.on) recorder.number(number);
        onExpiry();
      } finally {
        recorder.end();
      }
    });
  }
}

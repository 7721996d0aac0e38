import type { Clock, Timer } from '../../../base/clock.js';
import type { Heard } from './links.js';

/** A daemon that has just started is alone on its ring for a moment. As a gateway it would disturb the backbone for nothing. */
const START_MS = 1500;
/** A node replaces a gateway only after it has heard more rings for this long. */
const STEADY_MS = 30_000;

/** This node's claim to be a gateway: what discovery hears, without the changes that should not move the gateways. */
export class Candidate {
  private heard: Heard = { rings: 0, roundTripMs: 0 };
  private hasStarted = false;
  private isSteady = false;
  private readonly steadyTimer: Timer;

  constructor(
    clock: Clock,
    private readonly changed: () => void,
  ) {
    this.steadyTimer = clock.timer(() => {
      this.isSteady = true;
      changed();
    });
    clock
      .timer(() => {
        this.hasStarted = true;
        changed();
      })
      .start(START_MS);
  }

  get report(): { readonly ringsHeard: number; readonly isSteady: boolean; readonly roundTripMs: number } {
    const { rings, roundTripMs } = this.heard;
    return { ringsHeard: this.hasStarted ? rings : 0, isSteady: this.isSteady, roundTripMs: Math.floor(roundTripMs) };
  }

  hear(heard: Heard): void {
    if (heard.rings === this.heard.rings) return;
    if (heard.rings > this.heard.rings) {
      this.isSteady = false;
      this.steadyTimer.start(STEADY_MS);
    }
    this.heard = heard;
    this.changed();
  }
}

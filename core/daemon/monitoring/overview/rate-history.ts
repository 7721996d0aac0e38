import type { Clock, Timer } from '../../../base/clock.js';
import type { Machine } from '../../../base/machine.js';
import type { ChoraleNode } from '../../node/node.js';

const INTERVAL_MS = 2000;
/** Half of the interval, so that a sample rarely wakes an idle node. */
const EARLY_MS = 1000;
const KEPT_MS = 10 * 60_000;

export interface RateSample {
  readonly timeMs: number;
  /** Messages per second since the previous sample. */
  readonly sent: number;
  readonly delivered: number;
  readonly rotationMs: number;
}

/** The message rates and token rotation times of the last ten minutes, for the graphs of the web page. */
export class RateHistory {
  readonly samples: RateSample[] = [];
  private readonly timer: Timer;
  private last: { readonly at: number; readonly sent: number; readonly delivered: number } | undefined;

  constructor(
    private readonly node: Pick<ChoraleNode, 'ringCounters'>,
    private readonly machine: Pick<Machine, 'epochMs'>,
    private readonly clock: Clock,
  ) {
    this.timer = clock.timer(() => this.sample());
    this.sample();
  }

  stop(): void {
    this.timer.stop();
  }

  private sample(): void {
    const { samples, last } = this;
    const { ring, packing } = this.node.ringCounters;
    const now = { at: this.clock.now(), sent: packing.sent, delivered: packing.delivered };
    this.last = now;
    this.timer.start(INTERVAL_MS, EARLY_MS);
    if (last === undefined) return;
    // An operator can reset the counters.
    const rate = (name: 'sent' | 'delivered'): number =>
      rounded((1000 * Math.max(0, now[name] - last[name])) / (now.at - last.at));
    const timeMs = this.machine.epochMs();
    samples.push({ timeMs, sent: rate('sent'), delivered: rate('delivered'), rotationMs: rounded(ring.rotationMs) });
    // The wall clock can also be set back.
    while (Math.abs(timeMs - samples[0]!.timeMs) > KEPT_MS || samples[0]!.timeMs > timeMs) samples.shift();
  }
}

function rounded(value: number): number {
  return Number(value.toPrecision(3));
}

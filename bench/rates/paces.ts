import type { Senders } from '../cpg/member-group.js';

const CALLS = ['CPG message', 'checkpoint write', 'map write', 'map read'] as const;
const LOADS = [{ inFlight: 64 }, { inFlight: 8 }, { inFlight: 1 }, { rate: 1000 }, { rate: 100 }];

/** A load between an idle ring and a flood. Each sender keeps calls in flight, or starts `rate` calls a second at random times. */
export interface Pace {
  readonly call: (typeof CALLS)[number];
  readonly senders: Senders;
  readonly inFlight?: number;
  readonly rate?: number;
  readonly seconds: number;
}

/** The result of one sender. */
export interface Timing {
  readonly count: number;
  readonly seconds: number;
  readonly microsecondsP50: number;
}

export function pacesOf(seconds: number): Pace[] {
  return CALLS.flatMap((call) =>
    (['all', 'one'] as const).flatMap((senders) => LOADS.map((load) => ({ call, senders, seconds, ...load }))),
  );
}

export function paceText({ call, senders, inFlight, rate }: Pace): string {
  return `${call} from ${senders}, ${rate === undefined ? `${inFlight} in flight` : `${rate}/s`}`;
}

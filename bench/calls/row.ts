import type { LoopbackRing } from '../ais/loopback.js';

export const KIB = 1024;
export const MIB = 1024 * KIB;
/** Room for the encoding of a value, which counts towards its limit. */
export const MAX_VALUE_BYTES = MIB - KIB;

export interface Load {
  readonly bytes: number;
  readonly callers: number;
  readonly warmUpSeconds: number;
  readonly seconds: number;
}

/** Times are in microseconds. */
export interface Timing {
  readonly mean: number;
  readonly p50: number;
  readonly p99: number;
}

/** One call through one interface. */
export interface Row {
  readonly via: 'C' | 'TypeScript' | 'stream' | 'HTTP' | 'command';
  readonly call: string;
  /** Absent if the call carries no data. */
  readonly maxBytes?: number;
  time(ring: LoopbackRing, load: Load): Promise<Timing>;
}

export type Call = () => Promise<unknown>;

/** Each caller makes one call at a time, and at least one. */
export async function timeCallers(callers: readonly Call[], { warmUpSeconds, seconds }: Load): Promise<Timing> {
  const times: number[] = [];
  const start = performance.now() + 1000 * warmUpSeconds;
  const repeat = async (call: Call): Promise<void> => {
    while (performance.now() < start) await call();
    let began = performance.now();
    do {
      await call();
      times.push(1000 * (-began + (began = performance.now())));
    } while (began < start + 1000 * seconds);
  };
  await Promise.all(callers.map(repeat));
  times.sort((a, b) => a - b);
  const { length: count } = times;
  const mean = times.reduce((sum, time) => sum + time) / count;
  return { mean, p50: times[count >> 1]!, p99: times[Math.floor(0.99 * count)]! };
}

let names = 0;

/** Prepares each caller with a name that no other has had. */
export function callersOf(load: Load, prepare: (name: string) => Call | Promise<Call>): Promise<Call[]> {
  return Promise.all(Array.from({ length: load.callers }, async () => prepare(`bench${names++}`)));
}

import { setTimeout as sleep } from 'node:timers/promises';

/** Sends an IP packet of about this size to a peer. Resolves to the round trip in ms, or undefined without an answer in time. */
export type Probe = (ipBytes: number, timeoutMs: number) => Promise<number | undefined>;

/** The properties of the network path to one peer. */
export interface Path {
  /** The shortest, because a busy host only adds to it. */
  readonly roundTripMs: number;
  readonly sent: number;
  readonly lost: number;
  /** The largest IP packet that passes in both directions, at most the interface's MTU. */
  readonly mtu: number;
}

export const SMALL_BYTES = 160;
const SAMPLES = 20;
const SAMPLE_INTERVAL_MS = 10;
const FIRST_TIMEOUT_MS = 2000;
/** The wait for an answer beyond the known round trip. */
const SLACK_MS = 250;
const SIZES_PER_ROUND = 12;
/** A size counts as too large after this many losses. */
const ATTEMPTS = 3;
export const MAX_IP_BYTES = 65_535;

/** Undefined if nothing answers. It sends some 100 packets. */
export async function measurePath(probe: Probe, interfaceMtu: number): Promise<Path | undefined> {
  const samples = Array.from({ length: SAMPLES }, async (_, index) => {
    await sleep(index * SAMPLE_INTERVAL_MS);
    return probe(SMALL_BYTES, FIRST_TIMEOUT_MS);
  });
  const times = (await Promise.all(samples)).filter((time) => time !== undefined);
  if (times.length === 0) return undefined;
  const roundTripMs = Math.min(...times);
  const lost = SAMPLES - times.length;
  const passes = async (size: number): Promise<boolean> => {
    const attempts = Array.from({ length: lost > 0 ? 3 * ATTEMPTS : ATTEMPTS }, () =>
      probe(size, 2 * Math.max(...times) + SLACK_MS),
    );
    return (await Promise.all(attempts)).some((time) => time !== undefined);
  };
  return { roundTripMs, sent: SAMPLES, lost, mtu: await largest(passes, Math.min(interfaceMtu, MAX_IP_BYTES)) };
}

async function largest(passes: (size: number) => Promise<boolean>, max: number): Promise<number> {
  if (await passes(max)) return max;
  let [good, bad] = [SMALL_BYTES, max + 1];
  while (bad - good > 1) {
    const step = Math.ceil((bad - 1 - good) / SIZES_PER_ROUND);
    const sizes = Array.from({ length: Math.floor((bad - 1 - good) / step) }, (_, i) => good + (i + 1) * step);
    const last = (await Promise.all(sizes.map(passes))).lastIndexOf(true);
    [good, bad] = [sizes[last] ?? good, sizes[last + 1] ?? bad];
  }
  return good;
}

/** Matches answers to probes by number. */
export class PendingProbes {
  private readonly waiting = new Map<number, () => void>();
  private last = 0;

  /** `send` gets the probe's number, of 16 bits. */
  ask(send: (number: number) => void, timeoutMs: number): Promise<number | undefined> {
    const number = (this.last = (this.last + 1) & 0xffff);
    const sentAt = performance.now();
    return new Promise((resolve) => {
      const finish = (time?: number): void => {
        clearTimeout(timer);
        this.waiting.delete(number);
        resolve(time);
      };
      const timer = setTimeout(() => setImmediate(finish), timeoutMs);
      this.waiting.set(number, () => finish(performance.now() - sentAt));
      send(number);
    });
  }

  answered(number: number): void {
    this.waiting.get(number)?.();
  }
}

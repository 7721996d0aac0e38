import { setTimeout as sleep } from 'node:timers/promises';

/** After this time a wait fails and names its condition. */
export const PATIENCE_MS = 60_000;

/** Polls until `holds` returns a value. For conditions without an event. */
export async function eventually<T>(
  what: string,
  holds: () => T | undefined | false | Promise<T | undefined | false>,
  patienceMs = PATIENCE_MS,
): Promise<T> {
  const deadline = performance.now() + patienceMs;
  // The interval grows, so that a long wait leaves the CPU to the processes that it waits for.
  for (let intervalMs = 5; ; intervalMs = Math.min(150, intervalMs * 1.3)) {
    const value = await holds();
    if (value !== undefined && value !== false) return value;
    if (performance.now() > deadline) throw new Error(`waited ${patienceMs} ms for ${what}`);
    await sleep(intervalMs);
  }
}

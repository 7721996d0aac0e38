import { readFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { defineService, type ServiceContext } from 'chorale/sdk';

function busy(ms: number): void {
  const began = performance.now();
  while (performance.now() - began < ms);
}

function hoard(create: () => unknown): void {
  const kept = [];
  while (kept.push(create()));
}

function descend(levels: number): number {
  if (levels === 0) throw new Error('far down');
  return 1 + descend(levels - 1);
}

const MISTAKES = {
  none: () => undefined,
  loop: () => busy(Infinity),
  pattern: () => /^(a+)+$/.test(`${'a'.repeat(99)}!`),
  slow: () => busy(5000),
  // eslint-disable-next-line chorale/no-lost-output -- that is the mistake
  exit: () => process.exit(3),
  objects: () => hoard(() => Array.from({ length: 100 }, () => ({}))),
  array: () => hoard(Math.random),
  buffers: () => hoard(() => Buffer.alloc(2 ** 20, 1)),
  fatal: () => '0'.repeat(2e8).split(''),
  throw: () => descend(20),
};
export type Mistake = keyof typeof MISTAKES;

const make = (_: unknown, mistake: Mistake): void => void MISTAKES[mistake]();

/** A service that makes a mistake wherever it is asked to. */
export function careless(version = 1, inMigration: Mistake = 'none') {
  return defineService({
    name: 'careless',
    id: 57,
    version,
    limits: { timerAttempts: 2, timerBackoffMs: 100 },
    migrate({ state }) {
      make(state, inMigration);
      for (const { key, value } of state.list('filled/')) state.set(key, { value });
    },
    validate: {
      // Validators run in the client too.
      validated: [{ '~standard': { validate: (value) => ({ value: isMainThread || make(0, value as Mistake) }) } }],
    },
    changes: {
      add: ({ state }): number => (state.set('count', (state.get('count') ?? 0) + 1), state.get('count')),
      fill({ state }: ServiceContext, thousand: number) {
        for (let key = 0; key < 1000; key++) state.set(`filled/${thousand}/${key}`, key);
      },
      version: () => version,
      change: make,
      validated: (_, mistake: Mistake) => mistake,
      later: (_, mistake: Mistake) => void setTimeout(MISTAKES[mistake]),
      start: ({ timers }, mistake: Mistake) => timers.start(mistake, 0, 'timer', mistake),
    },
    timers: { timer: make },
    reads: {
      read: make,
      filled: ({ state }, limit: number) => state.list('filled/', { limit }).length,
      large: () => 'x'.repeat(1_000_000),
      /** The nice value and the scheduling policy of the thread. */
      scheduling() {
        const fields = readFileSync('/proc/thread-self/stat', 'utf8').split(') ')[1]!.split(' ');
        return { nice: Number(fields[16]), policy: Number(fields[38]) };
      },
    },
  });
}

export default careless();

// Nothing runs this file: the build fails if the compiler misses one of its mistakes, or refuses the rest.
import { defineEffect, defineService } from 'chorale/sdk';

const name = 'test';

export const inferred = defineService({
  name,
  changes: {
    all: ({ timers }) => (['tick', 'plain', 'object', 'typed'] as const).map((one) => timers.start(one, 0, one)),
  },
  timers: { tick: ({ timers }) => timers.start('a', 0, 'plain') },
  effects: {
    plain: async ({ id, signal }, url: string) => fetch(url + id, { signal }),
    object: { run: async ({ key }) => key, done: ({ state }, result: string) => state.set(result, 1) },
    typed: defineEffect({
      run: async ({ id }, cents: number, note: string) => ({ id, cents, note }),
      done: ({ state }, { id }, cents) => state.set(id.trim(), cents.toFixed()),
      failed: ({ log }, error) => log.error(error.trim()),
    }),
  },
});

export const dated = defineEffect({
  run: async () => ({ rows: [{ at: new Date(), bytes: 1 }] }),
  done: ({ state }, { rows }) => rows.forEach(({ at, bytes }) => state.set(at.trim(), bytes.toFixed())),
});

export function generic<Result>(run: () => Promise<Result>, take: (result: Result) => void) {
  return [
    defineEffect({ run, done: (_, result) => take(result) }),
    defineEffect({ run, done: (_, result: Result) => take(result) }),
  ];
}

export const mistakes = [
  // @ts-expect-error -- a Date arrives as a string
  defineEffect({ run: async () => ({ at: new Date() }), done: (_, { at }) => at.getTime() }),
  // @ts-expect-error -- a misspelt effect
  defineService({ name, changes: { a: ({ timers }) => timers.start('', 0, 'c') }, effects: { b: async () => 1 } }),
  // @ts-expect-error -- an effect has no state
  defineService({ name, effects: { a: async ({ state }) => state } }),
  // @ts-expect-error -- the result is a number
  defineEffect({ run: async ({ attempt }) => attempt, done: (_, result) => result.trim() }),
  // @ts-expect-error -- the argument is a number
  defineEffect({ run: async (_, cents: number) => cents, failed: (_, _error, cents) => cents.trim() }),
  // @ts-expect-error -- a transaction is synchronous
  defineEffect({ run: async () => 1, done: async () => undefined }),
];

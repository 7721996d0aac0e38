import { defineEffect, defineService } from 'chorale/sdk';

const keyOf = (number: number): string => `result/${number}`;

/** `Effects` replaces its `run`. Each end appends to the result, so that a second one shows. */
const insert = defineEffect({
  concurrency: 64,
  run: async (_context, number: number) => ({ at: new Date(number) }),
  done: ({ state }, { at }, number) => state.set(keyOf(number), `${state.get(keyOf(number)) ?? ''}${at}`),
  failed: ({ state }, error, number) => state.set(keyOf(number), `${state.get(keyOf(number)) ?? ''}${error}`),
});

/** Each call gives other code for a deployment. */
export function registers() {
  return defineService({
    name: 'registers',
    changes: {
      set({ state, timers }, key: string, value: number) {
        state.set(key, value);
        timers.start(`${value}`, 0, 'insert', value);
      },
    },
    effects: { insert },
    reads: {
      get: ({ state }, key: string) => Number(state.get(key) ?? 0),
      results: ({ state }, numbers: number[]) => numbers.map((number) => String(state.get(keyOf(number)) ?? '')),
    },
  });
}

export const REGISTERS = registers();

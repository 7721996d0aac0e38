import { defineService } from 'chorale/sdk';

export const KEYS = { small: 1000, large: 1_000_000 };
export const keyOf = (number: number): string => `key/${KEYS.large + number}`;

/** The benchmark deploys this file with a default export, so it imports only Chorale. */
export function storeNamed(name: string, build = 0) {
  return defineService({
    name,
    changes: {
      fill({ state }, from: number, count: number, value: string) {
        for (let at = from; at < from + count; at++) state.set(keyOf(at), value);
      },
      put({ state }, key: string, value: string) {
        const existed = state.get(key) !== undefined;
        state.set(key, value);
        return existed;
      },
    },
    reads: { summary: ({ state }) => ({ build, keys: state.count() }) },
  });
}

import { defineService } from 'chorale/sdk';

/** The defined service of the benchmark. */
export default defineService({
  name: 'inventory',
  id: 51,
  changes: {
    fill({ state }, prefix: string, count: number) {
      for (let at = 0; at < count; at++) state.set(`${prefix}${at}`, at);
    },
    expireLater({ timers }, prefix: string, count: number) {
      for (let at = 0; at < count; at++) timers.start(`${prefix}${at}`, 500, 'expire', `${prefix}${at}`);
    },
  },
  reads: {
    count: ({ state }, prefix: string) => [...state.list(prefix)].length,
  },
  timers: {
    expire: ({ state }, key: string) => void state.delete(key),
  },
});

import { defineService } from 'chorale/sdk';

export default defineService({
  name: 'sample',
  id: 56,
  changes: {
    set: ({ state }, key: string, value: string) => void state.set(key, value),
    start: ({ timers }, key: string, delayMs: number) => timers.start(key, delayMs, 'count', key),
    stop: ({ timers }, key: string) => timers.stop(key),
  },
  timers: { count: ({ state }, key: string) => state.set(key, Number(state.get(key) ?? 0) + 1) },
  reads: {
    list: ({ state }, prefix: string) => state.list(prefix).map(({ key, value }) => `${key}=${String(value)}`),
  },
});

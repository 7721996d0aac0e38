import { defineService } from 'chorale/sdk';

export default defineService({
  name: 'ledger',
  id: 56,
  changes: {
    add: ({ state }, host: number) => state.set(`count/${host}`, Number(state.get(`count/${host}`) ?? 0) + 1),
    arm: ({ timers }, key: string, delayMs: number) => timers.start(key, delayMs, 'expire', key),
  },
  timers: { expire: ({ state, now }, key: string) => state.set(key, [...((state.get(key) ?? []) as number[]), now]) },
  reads: {
    count: ({ state }, host: number) => Number(state.get(`count/${host}`) ?? 0),
    expired: ({ state }) => state.list('timer/').map(({ key, value }) => ({ key, runs: value as number[] })),
  },
});

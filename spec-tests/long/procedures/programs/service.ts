import { defineService } from 'chorale/sdk';

export default defineService({
  name: 'ledger',
  id: 56,
  changes: {
    add: ({ state }, host: number) => state.set(`count/${host}`, Number(state.get(`count/${host}`) ?? 0) + 1),
    arm: ({ timers }, key: string, delayMs: number) => timers.start(key, delayMs, 'expire', key),
  },
  timers: { expire: ({ state }, key: string) => state.set(key, Number(state.get(key) ?? 0) + 1) },
  reads: {
    count: ({ state }, host: number) => Number(state.get(`count/${host}`) ?? 0),
    expired: ({ state }) => state.list('timer/').map(({ key, value }) => ({ key, runs: Number(value) })),
  },
});

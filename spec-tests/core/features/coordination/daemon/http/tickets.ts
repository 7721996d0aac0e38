import { defineService } from 'chorale/sdk';

const name = {
  '~standard': {
    version: 1,
    vendor: 'test',
    validate: (value: unknown) => (typeof value === 'string' ? { value } : { issues: [{ message: 'not a string' }] }),
  },
} as const;

export default defineService({
  name: 'tickets',
  id: 55,
  validate: { take: [name] },
  changes: {
    take({ state }, buyer: string): number {
      state.set('buyer', buyer);
      state.set('sold', (state.get('sold') ?? 0) + 1);
      return state.get('sold');
    },
    refuse({ random }): never {
      throw Object.assign(new RangeError(`sold out: ${random()}`), { code: 'UNAVAILABLE' });
    },
    // eslint-disable-next-line chorale/no-lost-output -- it ends only the service's thread
    exit: (): never => process.exit(1),
    date: ({ state }) => state.set('date', new Date() as never),
    echo: (_context, value: unknown) => value,
  },
  reads: { sold: ({ state }): number => state.get('sold') ?? 0 },
});

import { defineService } from 'chorale/sdk';

export default defineService({
  name: 'reports',
  id: 51,
  changes: { add: ({ state }, key: string) => state.set(key, 1) },
  // eslint-disable-next-line chorale/no-lost-output -- it ends only the service's thread
  reads: { count: ({ state }) => state.count(), crash: (): void => process.exit(1) },
});

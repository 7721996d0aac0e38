import { setTimeout as sleep } from 'node:timers/promises';
import { defineService } from 'chorale/sdk';

export default defineService({
  name: 'reckless',
  changes: { start: ({ timers }, ...kinds: string[]) => kinds.forEach((kind) => timers.start(kind, 0, 'work', kind)) },
  effects: {
    work: {
      attempts: 1,
      async run({ settings }, kind: string) {
        if (kind === 'stray') void Promise.reject(new Error(`${settings['api_key']} is not valid`));
        await sleep(kind === 'exit' ? 100 : 500);
        // eslint-disable-next-line chorale/no-lost-output -- the mistake under test
        if (kind === 'exit') process.exit(1);
        return settings['greeting'];
      },
      done: ({ state }, result, kind) => state.set(kind, result),
      failed: ({ state }, error, kind) => state.set(kind, error),
    },
  },
  reads: { outcomes: ({ state }) => state.list().map(({ value }) => value) },
});

import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { defineService, type Effect } from 'chorale/sdk';

const once: Omit<Effect, 'run'> = {
  attempts: 1,
  done: ({ state }, result, kind) => state.set(kind, result),
  failed: ({ state }, error, kind) => state.set(kind, error),
};

export default defineService({
  name: 'reckless',
  changes: {
    start: ({ timers }, ...kinds: string[]) => kinds.forEach((kind) => timers.start(kind, 0, 'work', kind)),
    hang: ({ timers }, file: string) => timers.start('hang', 0, 'hang', 'timeout', file),
  },
  effects: {
    work: {
      ...once,
      async run({ settings, log }, kind: string) {
        log.warn(`${kind} begins`);
        if (kind === 'stray') void Promise.reject(new Error(`${settings['api_key']} is not valid`));
        await sleep(kind === 'exit' ? 100 : 500);
        // eslint-disable-next-line chorale/no-lost-output -- the mistake under test
        if (kind === 'exit') process.exit(1);
        return settings['greeting'];
      },
    },
    hang: {
      ...once,
      timeoutMs: 200,
      async run(_, _kind: string, file: string) {
        for (; ; await sleep(5)) appendFileSync(file, '.');
      },
    },
  },
  reads: { outcomes: ({ state }) => state.list().map(({ value }) => value) },
});

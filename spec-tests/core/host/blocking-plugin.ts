import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Writes the service "stuck", and returns its file. A request, a timer, a message and a run of short messages follow each other. Each
 * blocks the event loop until `release` has created a file with its name.
 */
export function writeBlockingPlugin(directory: string): string {
  const source = `import { existsSync } from 'node:fs';
    import { definePlugin } from 'chorale/sdk';
    const cell = new Int32Array(new SharedArrayBuffer(4));
    const block = (hook, ms = Infinity) => {
      for (; ms > 0 && !existsSync(${JSON.stringify(directory)} + '/' + hook); ms -= 10) Atomics.wait(cell, 0, 0, 10);
    };
    const service = { id: 51, name: 'stuck' };
    export default definePlugin({
      name: 'stuck', version: '1', sdk: 1, service,
      create: ({ ring, clock }) => {
        const timer = clock.timer(() => (block('timer'), ring.multicast(0, [])));
        const burst = clock.timer(() => { for (let i = 0; i < 50; i++) ring.multicast(1, []); });
        return {
          ...service, priority: 1, version: 0, unanswered: new Set([0]),
          requests: [() => (block('request handler 0'), timer.start(1))],
          messages: [() => (block('message handler 0'), burst.start(1)), () => block('message handler 1', 50)],
        };
      },
    });`;
  writeFileSync(join(directory, 'stuck.mjs'), source);
  return join(directory, 'stuck.mjs');
}

export const BLOCKING_HOOKS = ['request handler 0', 'timer', 'message handler 0', 'message handler 1'];

export const release = (directory: string, hook: string): void => writeFileSync(join(directory, hook), '');

import { definePlugin, engineModule } from 'chorale/sdk';
import { CounterClient } from './client.js';
import { CounterEngine, SERVICE } from './engine.js';
import { monitoring } from './monitoring.js';

export { CounterClient } from './client.js';

/** The manifest, which the daemon loads when the configuration names this file. */
export default definePlugin({
  name: 'counter',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  module: engineModule({ create: ({ ring, entropy }) => new CounterEngine(ring, entropy) }),
  client: (connection) => new CounterClient(connection),
  commands: { counter: new URL('./commands.js', import.meta.url) },
  monitoring,
});

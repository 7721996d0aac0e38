import type { PluginMonitoring } from 'chorale/sdk';
import { CounterClient } from './client.js';
import { SERVICE } from './engine.js';
import type { CounterEngine } from './engine.js';

export const monitoring: PluginMonitoring<CounterEngine> = {
  // The section "counter" of `chorale status`.
  status: (engine) => ({ fields: engine.dump() }),
  metrics: [
    {
      // Exported as chorale_counter_value{counter="hits"}.
      name: 'value',
      type: 'gauge',
      help: 'Value of a replicated counter',
      samples: (engine) => Object.entries(engine.dump()).map(([counter, value]) => [{ counter }, value]),
    },
  ],
  operations: {
    // POST /counter with {"operation": "INCREMENT", "name": "hits"}.
    INCREMENT: async ({ name }, { connect }) => new CounterClient(await connect(SERVICE.name)).add(name),
  },
  page: new URL('./page.js', import.meta.url),
};

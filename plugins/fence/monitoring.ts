import { moduleFile } from 'chorale/sdk/engine';
import type { PluginMonitoring } from 'chorale/sdk/engine';
import type { FenceEngine } from './engine.js';
import { notificationsOf } from './notifications.js';
import { stateText } from './state-text.js';
import { warningsOf } from './warnings.js';

export const monitoring: PluginMonitoring<FenceEngine> = {
  status({ status, history }) {
    const unusual = status.nodes.filter(({ state }) => state === 'victim' || state === 'fenced');
    const fields = Object.fromEntries(unusual.map((node) => [node.name, stateText(node, status)]));
    return { fields, warnings: warningsOf(status), events: notificationsOf(status, history) };
  },
  metrics: [
    {
      name: 'pending',
      type: 'gauge',
      help: '1 while a node waits to be fenced',
      samples: ({ status }) => status.nodes.map(({ name, victim }) => [{ node: name }, victim ? 1 : 0]),
    },
    {
      name: 'failed_attempts',
      type: 'gauge',
      help: 'Failed attempts to fence a node that is still not fenced',
      samples: ({ status }) => status.nodes.map(({ name, victim }) => [{ node: name }, victim?.failures ?? 0]),
    },
    {
      name: 'last_fenced_timestamp_seconds',
      type: 'gauge',
      help: 'The time at which a node was last fenced',
      samples: ({ status }) =>
        status.nodes.flatMap(({ name, lastFence }) =>
          lastFence ? [[{ node: name }, lastFence.timeMs / 1000] as const] : [],
        ),
    },
    {
      name: 'device_up',
      type: 'gauge',
      help: '0 if the last monitoring of a fence device failed',
      samples: ({ status }) => status.devices.map(({ name, error }) => [{ device: name }, error === '' ? 1 : 0]),
    },
  ],
  page: moduleFile('./page.js', import.meta.url),
};

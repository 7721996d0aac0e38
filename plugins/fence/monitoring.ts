import { moduleFile, withWarnings, type PluginMetric, type PluginMonitoring } from 'chorale/sdk/engine';
import { avertedOf } from './averted.js';
import type { FenceEngine } from './engine.js';
import { notificationsOf } from './notifications.js';
import { stateText } from './state-text.js';
import { conditionsOf } from './warnings.js';

function gauge(name: string, help: string, samples: PluginMetric<FenceEngine>['samples']): PluginMetric<FenceEngine> {
  return { name, type: 'gauge', help, samples };
}

export const monitoring: PluginMonitoring<FenceEngine> = {
  status({ status, history, epochMs }) {
    const fields: Record<string, string> = {};
    const conditions = conditionsOf(status);
    for (const node of status.nodes) {
      const averted = avertedOf(node, history, epochMs);
      conditions.push(...(averted?.conditions ?? []));
      if (node.state === 'victim' || node.state === 'fenced') fields[node.name] = stateText(node, status);
      else if (averted !== undefined) fields[node.name] = averted.text;
    }
    return { fields, ...withWarnings(conditions), events: notificationsOf(status, history) };
  },
  metrics: [
    gauge('pending', '1 while a node waits to be fenced', ({ status }) =>
      status.nodes.map(({ name, victim }) => [{ node: name }, victim ? 1 : 0]),
    ),
    gauge('failed_attempts', 'Failed attempts to fence a node that is still not fenced', ({ status }) =>
      status.nodes.map(({ name, victim }) => [{ node: name }, victim?.failures ?? 0]),
    ),
    gauge('last_fenced_timestamp_seconds', 'The time at which a node was last fenced', ({ status }) =>
      status.nodes.flatMap(({ name, lastFence }) =>
        lastFence ? [[{ node: name }, lastFence.timeMs / 1000] as const] : [],
      ),
    ),
    gauge('device_up', '0 if the last monitoring of a fence device failed', ({ status }) =>
      status.devices.map(({ name, error }) => [{ device: name }, error === '' ? 1 : 0]),
    ),
  ],
  page: moduleFile('./page.js', import.meta.url),
};

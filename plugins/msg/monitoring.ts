import { nodeOfOwner, withWarnings, type ListCell, type PluginMonitoring } from 'chorale/sdk/engine';
import { printableName } from 'chorale/sdk/library';
import type { MsgEngine } from './engine.js';
import type { Queue } from './queue.js';

export const monitoring: PluginMonitoring<MsgEngine> = {
  status: ({ limits, quorumConditions }) => withWarnings([...limits.conditions, ...quorumConditions]),
  lists: [
    {
      name: 'queues',
      title: 'Queues (MSG)',
      columns: ['Queue', 'Messages', 'Bytes', 'Reader'],
      size: ({ queues }) => queues.size,
      *entries({ queues }) {
        for (const queue of queues.values()) {
          yield [printableName(queue.name) + (queue.unlinked ? ' (unlinked)' : ''), () => cellsOf(queue)];
        }
      },
    },
  ],
};

function cellsOf({ count, areas, isOpen, owner }: Queue): ListCell[] {
  return [count, areas.reduce((sum, { used }) => sum + used, 0), isOpen ? [{ nodeId: nodeOfOwner(owner) }] : []];
}

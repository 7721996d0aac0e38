import { nodeOfOwner, openKey, withWarnings, type ListedProcess, type PluginMonitoring } from 'chorale/sdk/engine';
import { printableName } from 'chorale/sdk/library';
import type { LckEngine } from './engine.js';
import { LockMode } from './protocol.js';
import type { Lock, Resource } from './resource.js';

export const monitoring: PluginMonitoring<LckEngine> = {
  status: ({ limits, quorumConditions }) => withWarnings([...limits.conditions, ...quorumConditions]),
  lists: [
    {
      name: 'locks',
      title: 'Locks (LCK)',
      columns: ['Resource', 'Held by', 'Waiting'],
      size: ({ resources }) => resources.size,
      *entries({ resources }) {
        for (const resource of resources.values()) {
          const processesOf = (locks: ReadonlySet<Lock>) => [...locks].map((lock) => processOf(resource, lock));
          yield [printableName(resource.name), () => [processesOf(resource.granted), processesOf(resource.queue)]];
        }
      },
    },
  ],
};

function processOf({ opens }: Resource, { owner, resource, mode, orphan }: Lock): ListedProcess {
  const { satellite, pid, program } = opens.get(openKey(owner, resource))?.opener ?? {};
  const note = `${mode === LockMode.EX ? 'exclusive' : 'shared'}${orphan ? ', orphan' : ''}`;
  return { nodeId: satellite || nodeOfOwner(owner), pid, program, note };
}

import { withWarnings, type PluginMonitoring } from 'chorale/sdk/engine';
import { printableName } from 'chorale/sdk/library';
import type { CkptEngine } from './engine.js';

export const monitoring: PluginMonitoring<CkptEngine> = {
  status: ({ limits, quorumConditions }) => withWarnings([...limits.conditions, ...quorumConditions]),
  lists: [
    {
      name: 'checkpoints',
      title: 'Checkpoints',
      columns: ['Checkpoint', 'Handles', 'Sections', 'Bytes'],
      size: ({ checkpoints }) => checkpoints.size,
      *entries({ checkpoints }) {
        for (const { name, unlinked, opens, sections, bytes } of checkpoints.values()) {
          yield [printableName(name) + (unlinked ? ' (unlinked)' : ''), () => [opens.size, sections.size, bytes]];
        }
      },
    },
  ],
};

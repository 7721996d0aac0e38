// Records a backup with a running effect that needs a setting:
// npx tsx spec-tests/system/released/write-effect-backup.ts
import { join } from 'node:path';
import { ManagedDaemons } from '../../core/features/coordination/deployment/managed-daemons.js';
import { execFileSync } from '../../support/commands.js';
import { releasedDaemon } from './builds.js';
import { ARCHIVE, COMMIT, withWord } from './effect-backup.js';

const SOURCE = `import { defineService } from 'chorale/sdk';
export default defineService({
  name: 'shop',
  changes: { start: ({ timers }) => timers.start('slow', 0, 'work') },
  reads: { get: ({ state }) => state.get('word') },
  effects: {
    work: {
      attempts: 1,
      timeoutMs: 600_000,
      run: ({ settings }) => (settings.word === 'old' ? new Promise(() => {}) : String(settings.word)),
      done: ({ state }, word) => state.set('word', word),
    },
  },
});`;

const rig = await ManagedDaemons.make(1);
const { cluster } = rig;
try {
  rig.edit(1, withWord('old'));
  await cluster.start(1, [], {}, releasedDaemon(COMMIT)).isWith(cluster, [1]);
  await rig.deploy(1, SOURCE);
  await rig.run(1, 'service', 'call', 'shop', 'start');
  await rig.run(1, 'backup', join(cluster.directory, 'backup'));
  execFileSync('tar', ['-czf', ARCHIVE, '-C', cluster.directory, 'backup']);
} finally {
  await rig.close();
}

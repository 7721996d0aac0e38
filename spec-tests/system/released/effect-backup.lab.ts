import { join } from 'node:path';
import { expect } from 'chai';
import { ManagedDaemons } from '../../core/features/coordination/deployment/managed-daemons.js';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';
import { ARCHIVE, COMMIT, withWord } from './effect-backup.js';

const WAIT_MS = 60_000;

describe(`an effect in a backup of release ${COMMIT}`, () => {
  let rig: ManagedDaemons;
  before(async () => (rig = await ManagedDaemons.make(1)));
  after(() => rig.close());

  it('waits for its settings after the restore', async () => {
    const { cluster } = rig;
    execFileSync('tar', ['-xzf', ARCHIVE, '--no-same-owner', '-C', cluster.directory]);
    const backup = join(cluster.directory, 'backup');
    await rig.run(1, 'restore', '--state-dir', cluster.stateDirectory(1), '--node', '1', backup);
    await cluster.formed();
    const warns = async (): Promise<boolean> => (await cluster.command(1, 'status')).stdout.includes('add word to');
    await eventually('the warning', warns, WAIT_MS);
    rig.edit(1, withWord('new'));
    await rig.run(1, 'reload');
    await using client = await rig.connect(1);
    await eventually('the result', async () => (await client.call('shop', 'get')) !== undefined, WAIT_MS);
    expect(await client.call('shop', 'get')).to.equal('new');
  });
});

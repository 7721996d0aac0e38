import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ExitCode } from '../../../core/host/contract/errors.js';
import { Card, canBuildCard } from '../../support/lab/verbs/card.js';
import { CHORALED, run, TestCluster } from './processes.js';

describe('cli: choraled with "transport: iba" says what this machine lacks', () => {
  let cluster: TestCluster;

  before(async () => {
    cluster = await TestCluster.make();
    cluster.configure(1, ['transport: iba']);
  });
  after(() => cluster.close());

  async function expectEnd(env: NodeJS.ProcessEnv, message: RegExp): Promise<void> {
    const { code, stderr } = await run(CHORALED, ['-f', ...cluster.daemonArguments(1)], { ...cluster.env, ...env });
    expect(stderr).to.match(message);
    expect(code).to.equal(ExitCode.TRANSPORT);
  }

  it('the library', async () => {
    // One that cannot be loaded stands in front of any that is installed.
    const folder = join(cluster.directory, 'no-library');
    mkdirSync(folder);
    writeFileSync(join(folder, 'libibverbs.so.1'), '');
    await expectEnd({ LD_LIBRARY_PATH: folder }, /install libibverbs1 and ibverbs-providers/);
    rmSync(folder, { recursive: true });
  });

  it('a device', async function () {
    if (!canBuildCard && process.env['CI'] !== 'true') this.skip();
    const card = new Card();
    card.tell('device gone');
    await expectEnd(card.environment, /There is no RDMA device on this machine/);
    card.remove();
  });
});

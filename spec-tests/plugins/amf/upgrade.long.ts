// @needs root /usr/sbin/corosync /usr/lib/ocf/resource.d/heartbeat/Dummy
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { CHORALE, run } from '../../core/cli/processes.js';
import { Lab, needsLab, type Daemon } from '../../system/interop/lab.js';
import { SUPPORTED_RELEASES } from '../../system/released/releases.js';
import { eventually } from '../../support/wait.js';
import { needsReleases, releasedDaemon } from '../../system/released/builds.js';

const DUMMY = 'ocf:heartbeat:Dummy';
const NOT_STORED = 'the change is not stored';

describe("AMF's stored configuration beside other engines", function () {
  this.timeout(600_000);
  needsLab(this);
  needsReleases(...SUPPORTED_RELEASES.map(({ commit }) => commit));
  let lab: Lab;

  const amf = (daemon: Daemon, ...words: string[]) =>
    run(CHORALE, ['amf', ...words], { CHORALE_SOCKET: daemon.socket });
  /** Returns the warnings. */
  async function change(daemon: Daemon, ...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await amf(daemon, ...words);
    expect(code, stdout + stderr).to.equal(0);
    return stderr;
  }
  function fileOf(name: string, ...applications: string[]): string {
    const entries = applications.map((one) => {
      const components = { dummy: { agent: DUMMY, parameters: { state: lab.file(one) }, commandTimeout: 10_000 } };
      return [one, { nodes: ['n1', 'n2'], components }];
    });
    writeFileSync(lab.file(name), JSON.stringify({ startupTimeout: 2000, applications: Object.fromEntries(entries) }));
    return lab.file(name);
  }
  const runs = (...names: string[]) =>
    eventually(`only ${names.join(' and ')} to run`, () =>
      ['shop', 'blog', 'wiki'].every((name) => existsSync(lab.file(name)) === names.includes(name)),
    );
  async function cutPower(daemons: readonly Daemon[]): Promise<void> {
    await Promise.all(daemons.map((daemon) => daemon.kill()));
    for (const name of ['shop', 'blog', 'wiki']) rmSync(lab.file(name), { force: true });
    for (const daemon of daemons) daemon.start();
    await lab.oneRing();
  }

  beforeEach(() => {
    lab = new Lab({ nodes: 3, transport: 'udpu', token: 5000, services: ['chorale/amf'], clientsOutside: true });
    fileOf('amf.json', 'shop');
  });
  afterEach(() => lab.close());

  for (const { version, commit } of SUPPORTED_RELEASES)
    it(`keeps what release ${version} has stored, and the changes during the upgrade`, async () => {
      const daemons = [1, 2, 3].map((host) => lab.daemon(host, 'chorale'));
      const { program } = daemons[0]!;
      for (const daemon of daemons) daemon.program = releasedDaemon(commit);
      for (const daemon of daemons) daemon.start();
      await runs('shop');
      const steps = [
        { words: ['load', fileOf('larger.json', 'shop', 'blog')], running: ['shop', 'blog'] },
        { words: ['lock', 'safApp=shop'], running: ['blog'] },
        { words: ['load', fileOf('all.json', 'shop', 'blog', 'wiki')], running: ['blog', 'wiki'] },
      ];
      for (const [at, { words, running }] of steps.entries()) {
        expect(await change(daemons[0]!, ...words)).not.to.include(NOT_STORED);
        await runs(...running);
        const daemon = daemons[at]!;
        await daemon.stop();
        daemon.program = program;
        daemon.start();
        await lab.oneRing();
        await runs(...running);
      }
      await cutPower(daemons);
      await runs('blog', 'wiki');
    });

  it('runs its file where Corosync has the majority, and refuses changes', async () => {
    const daemons = lab.start('chorale', 'corosync', 'corosync');
    await runs('shop');
    for (const words of [
      ['load', fileOf('larger.json', 'shop', 'blog')],
      ['add', 'wiki', DUMMY, `state=${lab.file('wiki')}`],
    ]) {
      const { code, stderr } = await amf(daemons[0]!, ...words);
      expect([code === 0, stderr.includes('cannot be stored')], stderr).to.deep.equal([false, true]);
    }
    await cutPower(daemons);
    await runs('shop');
  });
});

// @minutes 2
import { expect } from 'chai';
import type { Cluster } from 'chorale';
import type { TestDaemon } from '../cli/processes.js';
import { ManagedDaemons, counterSource } from '../deployment/managed-daemons.js';
import { releasedDaemon } from '../released/builds.js';
import { RELEASES } from '../released/releases.js';
import { eventually } from '../support/wait.js';

const RELEASE = RELEASES.findLast(({ version }) => version === '0.5.0')!;

describe('effects beside release 0.5.0', function () {
  this.timeout(600_000);
  let rig: ManagedDaemons;
  after(() => rig?.close());

  it('are not deployed, and their settings are not pushed', async () => {
    const { cluster } = (rig = await ManagedDaemons.make(2));
    const daemons = [cluster.start(1), cluster.start(2, [], {}, releasedDaemon(RELEASE.commit))];
    await Promise.all(daemons.map((daemon) => daemon.isWith(cluster, [1, 2])));
    const file = rig.write(counterSource('a', 'x', 'effects: { work: async () => 1 },'));
    expect(await rig.refused(1, 'service', 'deploy', file)).to.include('cannot run effects: upgrade node 2');
    rig.edit(1, (text) => `${text}service_settings {\na {\nurl: x\n}\n}\n`);
    expect(await rig.refused(1, 'config', 'push')).to.include('in cmap: upgrade node 2');
  });
});

describe('effects beside release 0.6.0', function () {
  this.timeout(600_000);
  const { commit } = RELEASES.findLast(({ version }) => version === '0.6.0')!;
  const WAIT_MS = 120_000;
  let rig: ManagedDaemons;
  let daemons: TestDaemon[];
  const withSetting = (line: string) => (text: string) => `${text}service_settings {\nshop {\n${line}\n}\n}\n`;
  const source = `import { defineService } from 'chorale/sdk';
    export default defineService({
      name: 'shop',
      changes: { start: ({ timers }, key) => timers.start(key, 0, 'work', key), get: ({ state }, key) => state.get(key) },
      effects: {
        work: {
          attempts: 1,
          timeoutMs: 600_000,
          run: ({ settings }, key) => (key === 'slow' && settings.word === 'old' ? new Promise(() => {}) : String(settings.word)),
          done: ({ state }, word, key) => state.set(key, word),
        },
      },
    });`;
  after(() => rig?.close());

  async function resultOf(client: Cluster, key: string): Promise<unknown> {
    await eventually('the result', async () => (await client.call('shop', 'get', [key])) !== undefined, WAIT_MS);
    return client.call('shop', 'get', [key]);
  }

  it('run on the old node if the new one cannot read a setting', async () => {
    const { cluster } = (rig = await ManagedDaemons.make(2));
    rig.edit(1, withSetting(`word_from_file: ${cluster.directory}/missing`));
    rig.edit(2, withSetting('word: old'));
    daemons = [cluster.start(1), cluster.start(2, [], {}, releasedDaemon(commit))];
    await Promise.all(daemons.map((daemon) => daemon.isWith(cluster, [1, 2])));
    await rig.deploy(1, source);
    await using client = await rig.connect(1);
    await client.call('shop', 'start', ['a']);
    expect(await resultOf(client, 'a')).to.equal('old');
    expect(await rig.run(2, 'service', 'timers', 'shop', '--json')).to.equal('[]\n');
  });

  it('wait for their settings after the restore of its backup', async () => {
    const { cluster } = rig;
    const backup = `${cluster.directory}/backup`;
    await rig.run(1, 'service', 'remove', 'shop', '--yes');
    await daemons[0]!.kill();
    const withoutSettings = (text: string): string => text.replace(/service_settings[^]*/, '');
    rig.edit(1, (text) => withSetting('word: old')(withoutSettings(text)));
    await (daemons[0] = cluster.start(1, [], {}, releasedDaemon(commit))).isWith(cluster, [1, 2]);
    await rig.deploy(2, source);
    await rig.run(2, 'service', 'call', 'shop', 'start', '"slow"');
    await rig.run(2, 'backup', backup);
    await Promise.all(daemons.map((daemon) => daemon.kill()));
    for (const node of [1, 2]) {
      rig.edit(node, withoutSettings);
      await rig.run(
        node,
        'restore',
        '--replace',
        '--state-dir',
        cluster.stateDirectory(node),
        '--node',
        `${node}`,
        backup,
      );
    }
    await cluster.formed();
    await eventually(
      'the warning',
      async () => /add word to/.test((await cluster.command(1, 'status')).stdout),
      WAIT_MS,
    );
    rig.edit(2, withSetting('word: new'));
    await rig.run(2, 'reload');
    expect(await resultOf(await rig.connect(1), 'slow')).to.equal('new');
  });
});

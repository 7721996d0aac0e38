import { cpSync, rmSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { needsReleases, releasedDaemon } from '../../../../system/released/builds.js';
import { SUPPORTED_RELEASES } from '../../../../system/released/releases.js';
import { ManagedDaemons, counterSource } from './managed-daemons.js';

const CHECKOUT = resolve(import.meta.dirname, '../../../../..');
/** A daemon moves this code to a process. */
const SIGNAL = "process.kill(process.pid, 'SIGCONT');";

function install(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  const filter = (path: string): boolean => !/\.(map|ts)$/.test(path);
  for (const path of ['package.json', 'dist/core', 'native/prebuilt'])
    cpSync(join(from, path), join(to, path), { recursive: true, dereference: true, filter });
  symlinkSync(join(CHECKOUT, 'node_modules'), join(to, 'node_modules'));
}

for (const { commit } of SUPPORTED_RELEASES)
  describe(`a running daemon of ${commit} whose package is upgraded`, function () {
    this.timeout(300_000);
    let rig: ManagedDaemons;
    needsReleases(commit);
    before(async () => (rig = await ManagedDaemons.make(1)));
    after(() => rig.close());

    it("runs its services in today's threads and processes", async () => {
      const { cluster } = rig;
      const folder = join(cluster.directory, 'package');
      install(resolve(releasedDaemon(commit), '../../../..'), folder);
      await cluster.start(1, [], {}, join(folder, 'dist/core/cli/choraled.js')).isWith(cluster, [1]);
      await rig.deploy(1, counterSource('a', 'before'));
      expect(await rig.add(1, 'a')).to.deep.equal([1, 'before']);

      install(CHECKOUT, folder);
      const migration = "version: 2, migrate({ state }) { state.set('count', 10 * state.get('count')); },";
      await rig.deploy(1, counterSource('a', 'after', migration, SIGNAL));
      expect(await rig.add(1, 'a')).to.deep.equal([11, 'after']);
      await rig.deploy(1, counterSource('b', 'thread'));
      expect(await rig.add(1, 'b')).to.deep.equal([1, 'thread']);
    });
  });

// @minutes 1
import { expect } from 'chai';
import { ManagedDaemons, counterSource } from '../deployment/managed-daemons.js';
import { releasedDaemon } from '../long/releases.js';
import { RELEASES } from '../released/releases.js';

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

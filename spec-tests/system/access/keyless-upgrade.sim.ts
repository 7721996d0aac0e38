import { join } from 'node:path';
import { expect } from 'chai';
import { B_01_01 } from 'chorale/sdk';
import { SimulatedCluster, type ConfiguredCluster } from 'chorale/testing';
import { AdminOperation, AmfLibrary } from '../../../plugins/amf/index.js';
import { needsReleases, releasedDaemon } from '../released/builds.js';

const NODES = [1, 2, 3];
/** The last release whose AMF knows no outlines. */
const WITHOUT_OUTLINES = '96463253';
const TODAY = 'chorale/amf';
const COMMAND = ['/opt/web', '--port', '80'];
const DEFINITION = { applications: { shop: { nodes: '*', components: { web: { command: COMMAND } } } } };

function fileOf(amf: string, totem = ''): string {
  const nodes = NODES.map((id) => `node {\nname: n${id}\nnodeid: ${id}\nring0_addr: 192.0.2.${id}\n}\n`).join('');
  return `totem {\nversion: 2\ncluster_name: shop\n${totem}\n}\nnodelist {\n${nodes}}
quorum {\nprovider: corosync_votequorum\n}\nservice {\nname: ${amf}\n}\n`;
}

describe('the AMF of 0.7.0 on a ring without a key', function () {
  this.timeout(60_000);
  needsReleases(WITHOUT_OUTLINES);
  let cluster: ConfiguredCluster;
  afterEach(() => cluster?.close());

  const commandsOn = (id: number): string[][] =>
    cluster.machine(id).processes.map(({ command }) => [command.program, ...(command.arguments ?? [])]);

  async function start(ids: readonly number[], file: string): Promise<void> {
    for (const id of ids) cluster.machine(id).configuration = file;
    await cluster.start(...ids);
    await cluster.run(5000);
  }

  it('runs its stored commands after it has joined upgraded nodes that share only an outline', async () => {
    const released = join(releasedDaemon(WITHOUT_OUTLINES), '../../../plugins/amf/index.js');
    cluster = await SimulatedCluster.fromConfiguration(fileOf(TODAY));
    for (const id of NODES) {
      cluster.machine(id).install(COMMAND[0]!, () => undefined);
      cluster.machine(id).writeFile('amf.json', JSON.stringify(DEFINITION));
    }
    await start(NODES, fileOf(released, 'secauth: off'));
    await cluster.settled(Promise.all(NODES.map((id) => cluster.daemon(id).stop())));

    await start([1, 2], fileOf(TODAY));
    await cluster.until(() => commandsOn(1).length > 0, 'a copy on node 1');
    // Release 0.7.0 trusts any network, but this plugin runs on today's core.
    await start([3], fileOf(released, 'secauth: off'));
    const amf = await cluster.settled(new AmfLibrary(cluster.program(1)).initialize({}, B_01_01));
    for (const id of [2, 1])
      await cluster.settled(amf.administer(AdminOperation.LOCK, `safSu=n${id},safSg=shop,safApp=shop`));
    await cluster.run(5000);
    expect(NODES.map(commandsOn)).to.deep.equal([[], [], [COMMAND]]);
  });
});

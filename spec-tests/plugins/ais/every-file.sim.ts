import { expect } from 'chai';
import { B_01_01, SA_TIME_END as END } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import { simulatedAddress } from '../../../core/sdk/testing/core-services.js';
import ckptPlugin, { CkptLibrary } from '../../../plugins/ckpt/index.js';
import lckPlugin, { LckLibrary, LockMode } from '../../../plugins/lck/index.js';
import { range } from '../../support/effort.js';
import { initFile } from '../../system/whole/files.js';
import { A1, RWC, text } from '../ckpt/cluster.js';

const AUTOMATIC = { dispatch: 'automatic' } as const;
const SERVICES = 'service {\nname: chorale/ckpt\n}\nservice {\nname: chorale/lck\n}\n';

const each = (size: number, line: (id: number) => string): string => range(1, size).map(line).join('');
const byHand = (size: number, more = ''): string =>
  `totem {\nversion: 2\ncluster_name: test\n}\n${SERVICES}${more}nodelist {\n` +
  each(size, (id) => `node {\nnodeid: ${id}\nring0_addr: ${simulatedAddress(id)}\n}\n`) +
  '}\n';

const FILES: Record<string, (size: number) => string> = {
  "init's file": (size) => initFile(size, 'chorale/ckpt', 'chorale/lck'),
  "pcs's file": (size) => byHand(size, `quorum {\nprovider: corosync_votequorum\ntwo_node: ${Number(size === 2)}\n}\n`),
  'a file without a quorum provider': byHand,
  'a cluster.conf': (size) =>
    `<cluster name="test" config_version="1"><cman ${size === 2 ? 'two_node="1" expected_votes="1"' : ''}/><clusternodes>` +
    each(size, (id) => `<clusternode name="n${id}" nodeid="${id}"/>`) +
    '</clusternodes></cluster>',
};

describe('the SA Forum services without a setting', () => {
  let cluster: SimulatedCluster;
  afterEach(() => cluster.close());

  async function boot(file: string): Promise<void> {
    const configured = (cluster = await SimulatedCluster.fromConfiguration(file));
    await configured.start();
    await configured.formed(...configured.nodeIds);
  }

  async function open(node: number) {
    const ckpt = await new CkptLibrary(cluster.program(node)).initialize({}, B_01_01, AUTOMATIC);
    return ckpt.checkpointOpen('C', { ...A1, retentionDuration: END }, RWC, END);
  }

  /** Cuts the last node off while it holds a lock. Resolves to the holders when the first node has that lock, and the writers. */
  async function splitOff(size: number): Promise<{ holders: number[]; writers: number[] }> {
    const holders = new Set<number>();
    async function lock(node: number): Promise<number[]> {
      const callbacks = { lockStripped: () => void holders.delete(node) };
      const lck = await new LckLibrary(cluster.program(node)).initialize(callbacks, B_01_01, AUTOMATIC);
      await (await lck.resourceOpen('R', 1, END)).lock(LockMode.EX, 0, 0n, END);
      return [...holders.add(node)];
    }
    await cluster.settled(lock(size));
    await cluster.settled(open(1).then((one) => one.sectionCreate({ sectionId: 's' }, 'before')));
    const taking = lock(1);
    cluster.partition(range(1, size - 1), [size]);
    const outcome = { holders: await cluster.settled(taking), writers: [] as number[] };
    for (const node of [1, size])
      void open(node)
        .then((one) => one.sectionOverwrite('s', `node ${node}`))
        .then(
          () => outcome.writers.push(node),
          () => undefined,
        );
    await cluster.run(15_000);
    return outcome;
  }

  for (const [name, fileOf] of Object.entries(FILES)) {
    it(`serve on a single node with ${name}`, async () => {
      await boot(fileOf(1));
      const checkpoint = await cluster.settled(open(1));
      await cluster.settled(checkpoint.sectionCreate({ sectionId: 's' }, 'alone'));
      expect(text((await cluster.settled(checkpoint.read([{ sectionId: 's' }])))[0])).to.equal('alone');
    });

    // A pair from init's file has no quorum after a split.
    for (const size of name === "init's file" ? [3] : [2, 3])
      it(`serve on one side of a split of ${size} nodes with ${name}`, async () => {
        await boot(fileOf(size));
        expect(await splitOff(size)).to.deep.equal({ holders: [1], writers: [1] });
      });
  }

  it('serve on one side of a split of a constructed cluster', async () => {
    cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: () => [ckptPlugin, lckPlugin] });
    cluster.start();
    await cluster.formed(1, 2, 3);
    expect(await splitOff(3)).to.deep.equal({ holders: [1], writers: [1] });
  });

  it('serve in half of a fenced pair only after the fencing, and leave its locks alone', async () => {
    const node = (id: number): string =>
      `node {\nname: ${simulatedAddress(id)}\nmethod {\nname: power\ndevice {\nname: switch\nport: ${id}\n}\n}\n}\n`;
    const fencing = `fencing {\ndevice {\nname: switch\nagent: fence_switch\n}\n${each(2, node)}}\n`;
    const file = `${FILES["pcs's file"]!(2)}service {\nname: chorale/fence\n}\n${fencing}`;
    const pair = (cluster = await SimulatedCluster.fromConfiguration(file));
    let canSwitch = true;
    for (const id of [1, 2]) pair.machine(id).install('fence_switch', (agent) => agent.exit(canSwitch ? 0 : 1));
    await pair.start();
    await pair.formed(1, 2);
    const events: string[] = [];
    const callbacks = { lockStripped: () => void events.push('stripped') };
    const lck = await pair.settled(new LckLibrary(pair.program(2)).initialize(callbacks, B_01_01, AUTOMATIC));
    await pair.settled(lck.resourceOpen('R', 1, END).then((one) => one.lock(LockMode.EX, 0, 0n, END)));
    await pair.run(8000);
    canSwitch = false;
    pair.powerOff(1);
    const opening = open(2).then(() => events.push('opened'));
    await pair.run(20_000);
    expect(events).to.deep.equal([]);
    canSwitch = true;
    await pair.settled(opening);
    expect(events).to.deep.equal(['opened']);
  });

  it('serve on both sides if the file asks for it', async () => {
    await boot(byHand(3, 'ais {\nrequire_quorum: no\n}\n'));
    expect((await splitOff(3)).writers).to.have.members([1, 3]);
  });

  it('then leave a lock with the node that has served, when its peer reboots and joins late', async () => {
    const pair = (cluster = await SimulatedCluster.fromConfiguration(byHand(2, 'ais {\nrequire_quorum: no\n}\n')));
    const stripped: number[] = [];
    async function lock(node: number): Promise<void> {
      const callbacks = { lockStripped: () => void stripped.push(node) };
      const lck = await new LckLibrary(pair.program(node)).initialize(callbacks, B_01_01, AUTOMATIC);
      await (await lck.resourceOpen('R', 1, END)).lock(LockMode.EX, 0, 0n, END);
    }
    await pair.start();
    await pair.formed(1, 2);
    pair.powerOff(1);
    await pair.settled(lock(2));
    pair.partition([1], [2]);
    await pair.start(1);
    await pair.formed(1);
    await pair.settled(lock(1));
    pair.partition();
    await pair.until(() => stripped.length > 0, 'the merge');
    expect(stripped).to.deep.equal([1]);
  });
});

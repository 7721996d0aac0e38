import { expect } from 'chai';
import { B_01_01, SA_TIME_END } from 'chorale/sdk';
import ckptPlugin, { type CkptCheckpoint, type CreationAttributes } from '../../../plugins/ckpt/index.js';
import { runCheckpoints } from './ckpt-run.js';
import { LONG, RUN_SEED, range } from '../../support/effort.js';
import { AisCluster } from '../ais/cluster.js';
import { libraries } from '../ais/libraries.js';
import { A1, A2, A3, RWC, bytes } from './cluster.js';

const NODES = [1, 2, 3];

/** A checkpoint with the section `s`, which is open on three nodes. If it is collocated, node 1 has the active replica. */
async function opened(attributes: CreationAttributes) {
  const ais = await AisCluster.of(NODES, [ckptPlugin]);
  const handles: CkptCheckpoint[] = [];
  for (const node of NODES) {
    const ckpt = await ais.settled(libraries.ckpt(ais.cluster.program(node)).initialize({}, B_01_01));
    handles.push(await ais.settled(ckpt.checkpointOpen('C', attributes, RWC, SA_TIME_END)));
  }
  if (attributes === A3) await ais.settled(handles[0]!.activeReplicaSet());
  await ais.settled(handles[0]!.sectionCreate({ sectionId: 's' }, bytes('data')));
  await ais.quiet();
  const sent = (node: number): number =>
    ais.cluster.node(node).status.services.find(({ service }) => service === 'ckpt')!.tx[0]!;
  /** The ring messages that one read causes. */
  const cost = async (node: number): Promise<number> => {
    const before = sent(node);
    await ais.settled(handles[node - 1]!.read([{ sectionId: 's' }]));
    return sent(node) - before;
  };
  return { ais, handles, cost };
}

describe('CKPT: local reads', () => {
  it('needs no message with WR_ALL_REPLICAS, however long the ring has been idle', async () => {
    const { ais, cost } = await opened(A1);
    for (let i = 0; i < 40; i++) {
      await ais.quiet(170);
      for (const node of NODES) expect(await cost(node)).to.equal(0);
    }
  });

  it('needs none while another node writes', async () => {
    const { handles, cost } = await opened(A1);
    let isWriting = true;
    const write = async (): Promise<void> => {
      while (isWriting) await handles[0]!.sectionOverwrite('s', bytes('more'));
    };
    void write();
    for (let i = 0; i < 20; i++) expect(await cost(2)).to.equal(0);
    isWriting = false;
  });

  it('needs none at the active replica, and one elsewhere', async () => {
    const { cost } = await opened(A3);
    expect([await cost(1), await cost(2), await (await opened(A2)).cost(1)]).to.deep.equal([0, 1, 1]);
  });

  for (const seed of range(RUN_SEED, LONG ? 100 : 2)) {
    it(`sees every write that has returned, as a follower does, under faults (seed ${seed})`, async () => {
      expect((await runCheckpoints(seed)).violations).to.deep.equal([]);
    });
  }
});

import { expect } from 'chai';
import { B_01_01, SA_TIME_END as END } from 'chorale/sdk';
import { repairState } from '../../../core/daemon/durable-repair.js';
import ckptPlugin, { CkptLibrary } from '../../../plugins/ckpt/index.js';
import type { CkptEngine } from '../../../plugins/ckpt/engine.js';
import lckPlugin, { LckLibrary, LockFlags, LockMode, LockStatus } from '../../../plugins/lck/index.js';
import { COMPARED_MS } from '../../core/replication/durable/quota.js';
import { QUICK_RING } from '../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { A1, RWC, text } from '../ckpt/cluster.js';
import { quorumPlugins, withRequireQuorum } from './quorum-plugins.js';

const NODES = [1, 2, 3];
const AUTOMATIC = { dispatch: 'automatic' } as const;

for (const setting of ['yes', 'no']) {
  describe(`a diverged copy of an SA Forum service, with ais.require_quorum ${setting}`, () => {
    let cluster: MinimalCluster;

    beforeEach(async () => {
      const services = [ckptPlugin, lckPlugin].map((plugin) => withRequireQuorum(plugin, () => setting, []));
      cluster = new MinimalCluster({
        nodes: NODES,
        parameters: QUICK_RING,
        checkServices: false,
        plugins: (node) => [...quorumPlugins(node, new Map(NODES.map((id) => [id, 1]))), ...services],
      });
      cluster.start();
      await cluster.formed(...NODES);
    });
    afterEach(() => cluster.close());

    const engine = (service: string): object => cluster.node(3).host.service(service)!.engine;
    const repair = (service: string) => cluster.settled(repairState(cluster.node(3).host, service, {}));
    const failure = (call: Promise<unknown>) => cluster.settled(call.then(String, ({ message }: Error) => message));

    it('gives no wrong data of a checkpoint, and has the right data after the repair', async () => {
      const open = async (node: number) =>
        (await new CkptLibrary(cluster.program(node)).initialize({}, B_01_01, AUTOMATIC)).checkpointOpen(
          'c',
          A1,
          RWC,
          END,
        );
      const checkpoint = await cluster.settled(open(3));
      await cluster.settled(open(1));
      await cluster.settled(checkpoint.sectionCreate({ sectionId: 's' }, 'right'));
      for (const { sections } of (engine('ckpt') as CkptEngine).checkpoints.values())
        for (const section of sections.values()) section.overwrite(Buffer.from('wrong'));
      await cluster.run(COMPARED_MS);
      expect(await failure(checkpoint.read([{ sectionId: 's' }]))).to.include('ERR_BAD_HANDLE');
      expect(await failure(open(3))).to.include('run on node 3: chorale plugin repair ckpt');
      await repair('ckpt');
      const [data] = await cluster.settled((await cluster.settled(open(3))).read([{ sectionId: 's' }]));
      expect(text(data!)).to.equal('right');
    });

    it('passes the locks of its clients on, and grants none twice after the repair', async () => {
      const lock = async (node: number, flags: number) => {
        const lck = await new LckLibrary(cluster.program(node)).initialize({}, B_01_01, AUTOMATIC);
        return (await (await lck.resourceOpen('r', 1, END)).lock(LockMode.EX, flags, 0n, END)).lockStatus;
      };
      await cluster.settled(lock(3, 0));
      const waiting = lock(1, 0);
      await cluster.run(100);
      const lck = engine('lck') as { expiries: { start(key: string, delayMs: number, stamp: number): void } };
      lck.expiries.start('a mistake', 500_000, 1);
      expect(await cluster.settled(waiting)).to.equal(LockStatus.GRANTED);
      expect(await failure(lock(3, 0))).to.include('chorale plugin repair lck');
      await repair('lck');
      expect(await cluster.settled(lock(3, LockFlags.NO_QUEUE))).to.equal(LockStatus.NOT_QUEUED);
    });
  });
}

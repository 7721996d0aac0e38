import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { concat } from '../../../../core/base/bytes.js';
import { keepingStates, statesToKeep } from '../../../../core/host/loading/restart-state.js';
import { StoredMark } from '../../../../core/replication/messages.proto.js';
import { encodeBlock } from '../../../../core/replication/storage/blocks.js';
import { FORMAT } from '../../../../core/replication/stored/snapshot-store.js';
import type { SimDisk } from '../../../../core/sdk/testing/sim-disk.js';
import { initFile } from '../../../system/whole/files.js';
import { SNAPSHOT, StoppingCluster, unmanaged } from './cluster.js';
import { FILLED, NONE, SERVICES } from './programs.js';

const SECOND = 1_000_000_000n;

async function filled(file: string | number): Promise<StoppingCluster> {
  const cluster = await StoppingCluster.started(file);
  await cluster.on(1, (programs) => programs.fill());
  return cluster;
}

const contents = (cluster: StoppingCluster, node = 1): Promise<string> =>
  cluster.on(node, (programs) => programs.contents());
const read = (cluster: StoppingCluster, node = 1): Promise<string> =>
  cluster.begin(node, (programs) => programs.read('C'));

describe('retained checkpoints, retained events and persistent queues', () => {
  describe('outlast', () => {
    it('restarts of the only daemon, with the changes between them', async () => {
      using cluster = await filled(1);
      await cluster.stop(1);
      await cluster.start(1);
      expect(await cluster.on(1, (programs) => programs.receive(1))).to.equal('a');
      await cluster.stop(1);
      await cluster.start(1);
      expect(await contents(cluster)).to.equal('kept b news');
      expect(cluster.storing).to.deep.equal([]);
    });

    for (const size of [2, 3, 5]) {
      it(`a stop of ${size} nodes at once`, async () => {
        using cluster = await filled(size);
        await cluster.stop(...cluster.simulated.nodeIds);
        await cluster.start(...cluster.simulated.nodeIds);
        expect(await contents(cluster, size)).to.equal(FILLED);
        expect(cluster.storing).to.deep.equal([]);
      });
    }

    it('a stop at once, after which any quorum serves', async () => {
      using cluster = await filled(3);
      await cluster.stop(1, 2, 3);
      await cluster.start(2, 3);
      expect(await contents(cluster, 2)).to.equal(FILLED);
    });

    it('a stop at once, and a crash of the node that passes its large snapshot on', async () => {
      using cluster = await filled(3);
      const { simulated, lines } = cluster;
      await cluster.on(1, (programs) => programs.writeLarge('L'));
      await cluster.stop(1, 2, 3);
      await simulated.start();
      const hasDiscarded = (): boolean => lines.some((line) => line.includes('ckpt on node 2 (n2) discards'));
      await simulated.until(hasDiscarded, 'the end of the second snapshot');
      simulated.crash(1);
      expect(await simulated.settled(read(cluster, 2))).to.equal('kept');
    });

    it('a stop at once, and a crash of the node that has loaded its large snapshot', async () => {
      using cluster = await filled(3);
      const { simulated, lines } = cluster;
      await cluster.on(1, (programs) => programs.writeLarge('L'));
      await cluster.stop(1, 2, 3);
      await simulated.start();
      await simulated.until(() => lines.some((line) => line.includes('ckpt on node 1 (n1) has loaded')), 'the load');
      await simulated.until(() => simulated.node(2).state === 'operational', 'the ring');
      await simulated.run(8);
      simulated.crash(1);
      expect(await simulated.settled(read(cluster, 2))).to.equal('kept');
    });

    for (const order of ['123', '132', '213', '231', '312', '321']) {
      it(`a stop in turn, and a start in the order ${order}`, async () => {
        using cluster = await filled(3);
        await cluster.stopInTurn(1, 2, 3);
        const nodes = [...order].map(Number);
        await cluster.start(nodes[0]!);
        const early = cluster.begin(nodes[0]!, (programs) => programs.contents());
        for (const node of nodes.slice(1)) await cluster.start(node);
        expect(await cluster.simulated.settled(early)).to.equal(FILLED);
      });
    }

    it('a node that starts and stops without quorum, or crashes then', async () => {
      using cluster = await filled(3);
      await cluster.stopInTurn(1, 2, 3);
      await cluster.start(3);
      await cluster.stop(3);
      await cluster.start(3);
      cluster.simulated.powerOff(3);
      await cluster.start(1, 2, 3);
      expect(await contents(cluster)).to.equal(FILLED);
    });

    it('the startup fencing of the node that stopped last', async () => {
      const node = (id: number) =>
        `node {\nname: n${id}\nmethod {\nname: m\ndevice {\nname: pdu\nport: ${id}\n}\n}\n}\n`;
      const fencing = `fencing {\ndevice {\nname: pdu\nagent: fence_pdu\n}\n${[1, 2, 3].map(node).join('')}}\n`;
      using cluster = await StoppingCluster.of(initFile(3, ...SERVICES, 'chorale/fence') + fencing);
      let fencings = 0;
      for (const id of [1, 2, 3])
        cluster.simulated.machine(id).install('fence_pdu', (agent) => {
          const input = agent.command.input ?? '';
          if (input.includes('action=metadata')) agent.print('<resource-agent><actions/></resource-agent>');
          else if (!/action=(status|monitor|list)/.test(input)) fencings++;
          agent.exit(0);
        });
      await cluster.start(1, 2, 3);
      await cluster.on(1, (programs) => programs.fill());
      await cluster.stopInTurn(1, 2, 3);
      await cluster.start(1, 2);
      const reading = read(cluster);
      await cluster.simulated.until(() => fencings > 0, 'the fencing', 120_000);
      await cluster.expectWait(reading);
      await cluster.start(3);
      expect(await cluster.simulated.settled(reading)).to.equal('kept');
    });

    it('a stop of all nodes that serve without quorum', async () => {
      using cluster = await filled(`${initFile(3, ...SERVICES)}ais {\nrequire_quorum: no\n}\n`);
      await cluster.stop(1, 2, 3);
      await cluster.start(1, 2, 3);
      expect(await contents(cluster)).to.equal(FILLED);
    });

    for (const size of [1, 3]) {
      it(`a push that unloads the services on ${size} nodes, and one that loads them`, async () => {
        using cluster = await filled(size);
        await cluster.push(1, false);
        await cluster.push(1, true);
        expect(await contents(cluster)).to.equal(FILLED);
      });
    }

    it('an unload in turn, after which the first node waits for the last one', async () => {
      using cluster = await filled(unmanaged(3));
      for (const node of [1, 2, 3]) await cluster.reload(node, false);
      await cluster.reload(1, true);
      const reading = read(cluster);
      await cluster.expectWait(reading);
      await cluster.reload(3, true);
      expect(await cluster.simulated.settled(reading)).to.equal('kept');
    });

    it('a restart of the service on the only node', async () => {
      using cluster = await filled(1);
      const { host } = cluster.simulated.node(1);
      keepingStates(host, statesToKeep(host, 'ckpt'), () => host.restart('ckpt'));
      expect(await contents(cluster)).to.equal(FILLED);
    });
  });

  it('count the downtime as retention time', async () => {
    using cluster = await StoppingCluster.started(1);
    await cluster.on(1, async (programs) => {
      await programs.write('open', 'x', 50n * SECOND);
      await (await programs.write('short', 'x', 50n * SECOND)).close();
      await (await programs.write('long', 'x', 100n * SECOND)).close();
      await programs.write('longer', 'x', 200n * SECOND);
      await programs.publish('short', 50n * SECOND);
      await programs.publish('long', 100n * SECOND);
    });
    await cluster.stop(1);
    await cluster.simulated.run(60_000);
    await cluster.simulated.start(1);
    await cluster.simulated.formed(1);
    const found = (...names: string[]) =>
      cluster.on(1, (programs) => Promise.all([...names.map((name) => programs.read(name)), programs.retained()]));
    expect(await found('open', 'short')).to.deep.equal([NONE, NONE, 'long']);
    await cluster.simulated.run(45_000);
    expect(await found('long', 'longer')).to.deep.equal([NONE, 'x', '']);
  });

  it('leave no snapshot, and no node to wait for, once they are deleted', async () => {
    using cluster = await StoppingCluster.started(3);
    await cluster.on(1, async (programs) => (await programs.write('C', 'x')).close());
    await cluster.on(1, (programs) => programs.unlink('C'));
    await cluster.stopInTurn(1, 2, 3);
    expect(cluster.storing).to.deep.equal([]);
    await cluster.start(1, 2);
    expect(await cluster.simulated.settled(read(cluster))).to.equal(NONE);
  });

  describe('do not return from an outdated snapshot', () => {
    /** Node 3 keeps a snapshot, and the others unlink the checkpoint and empty the queue. */
    async function superseded(): Promise<StoppingCluster> {
      const cluster = await filled(3);
      await cluster.stop(1, 2, 3);
      await cluster.start(1, 2);
      await cluster.on(1, (programs) => programs.receive().then(() => programs.unlink('C')));
      expect(cluster.storing).to.deep.equal([3]);
      return cluster;
    }

    it('when its node joins', async () => {
      using cluster = await superseded();
      await cluster.start(3);
      expect([await contents(cluster, 3), cluster.storing]).to.deep.equal([`${NONE}  news`, []]);
    });

    it('after another stop of all nodes', async () => {
      using cluster = await superseded();
      await cluster.stop(1, 2);
      await cluster.start(3, 2);
      expect(await contents(cluster, 3)).to.equal(`${NONE}  news`);
    });

    it('after the others have lost power, and have served an empty state', async () => {
      using cluster = await superseded();
      for (const node of [1, 2]) cluster.simulated.powerOff(node);
      await cluster.start(1, 2);
      await cluster.start(3);
      expect(await contents(cluster, 3)).to.equal(`${NONE}  `);
    });

    it('when the only node crashes after it has served again', async () => {
      using cluster = await filled(1);
      await cluster.stop(1);
      await cluster.start(1);
      await cluster.on(1, (programs) => programs.receive());
      cluster.simulated.powerOff(1);
      await cluster.start(1);
      expect(await cluster.on(1, (programs) => programs.receive())).to.equal('');
    });

    it('of a node that stopped while it was cut off', async () => {
      using cluster = await filled(3);
      cluster.simulated.partition([1], [2, 3]);
      await cluster.simulated.formed(2, 3);
      await cluster.stop(1);
      await cluster.on(2, (programs) => programs.write('C', 'later'));
      await cluster.stopInTurn(2, 3);
      cluster.simulated.partition();
      await cluster.start(1, 2);
      const reading = read(cluster);
      await cluster.expectWait(reading);
      await cluster.start(3);
      expect(await cluster.simulated.settled(reading)).to.equal('later');
    });
  });

  describe('are not taken for empty', () => {
    const damages: Record<string, [cause: RegExp, damage: (cluster: StoppingCluster) => void]> = {
      'is damaged': [/damaged/, ({ simulated }) => void (simulated.disk(1).volume.contents().get(SNAPSHOT)![40]! ^= 1)],
      'is missing': [/ENOENT/, ({ simulated }) => simulated.disk(1).volume.put(SNAPSHOT, undefined)],
      'has a damaged mark': [
        /damaged/,
        ({ simulated }) => simulated.disk(1).put('ckpt.node1.snapshot', new Uint8Array(9)),
      ],
    };
    for (const [name, [cause, damage]] of Object.entries(damages)) {
      it(`if the only snapshot ${name}, until its loss is accepted`, async () => {
        using cluster = await filled(1);
        await cluster.stop(1);
        damage(cluster);
        await cluster.start(1);
        const reading = read(cluster);
        await cluster.expectWait(reading);
        expect(cluster.status(1)).to.match(cause).and.include('chorale accept-loss ckpt');
        await cluster.acceptLoss(1);
        expect([await cluster.simulated.settled(reading), cluster.status(1)]).to.deep.equal([NONE, '']);
      });

      it(`if one of three snapshots ${name}`, async () => {
        using cluster = await filled(3);
        await cluster.stop(1, 2, 3);
        damage(cluster);
        await cluster.start(1, 2, 3);
        expect(await contents(cluster)).to.equal(FILLED);
      });
    }

    const fillings: Record<string, (disk: SimDisk, isFull: boolean) => void> = {
      'the snapshot': (disk, isFull) => (disk.volume.capacityBytes = isFull ? 0 : Infinity),
      anything: (disk, isFull) => (disk.trouble = isFull ? 'full' : undefined),
    };
    for (const [name, fill] of Object.entries(fillings)) {
      it(`if the disk had no room for ${name} at the stop`, async () => {
        using cluster = await filled(1);
        fill(cluster.simulated.disk(1), true);
        await cluster.stop(1);
        expect(cluster.lines.join('\n')).to.include(
          'The state of service ckpt is lost, because node 1 (n1) cannot store it',
        );
        fill(cluster.simulated.disk(1), false);
        await cluster.start(1);
        await cluster.expectWait(read(cluster));
        expect(cluster.status(1)).to.include('could not finish it');
        await cluster.acceptLoss(1);
        await cluster.on(1, (programs) => programs.write('C', 'new'));
        await cluster.stop(1);
        await cluster.start(1);
        expect(await cluster.simulated.settled(read(cluster))).to.equal('new');
      });
    }

    it('if a later release has written the snapshot', async () => {
      using cluster = await filled(1);
      await cluster.stop(1);
      const mark = StoredMark.encode({ format: FORMAT + 1, run: 1, size: 1, ringSeq: 1 });
      cluster.simulated.disk(1).put('ckpt.node1.snapshot', concat(encodeBlock(0, 0, [mark])));
      await cluster.start(1);
      await cluster.expectWait(read(cluster));
      expect(cluster.status(1)).to.include('needs a later release');
    });
  });

  it('are stored by a stop whose disk recovers in time', async () => {
    using cluster = await filled(1);
    const disk = cluster.simulated.disk(1);
    disk.trouble = 'full';
    const stopped = cluster.simulated.daemon(1).stop();
    await cluster.simulated.run(8000);
    disk.trouble = undefined;
    await cluster.simulated.settled(stopped);
    await cluster.start(1);
    expect(await contents(cluster)).to.equal(FILLED);
  });

  it('stay in service if an unload cannot store them', async () => {
    using cluster = await filled(unmanaged(1));
    const checkpoint = await cluster.on(1, (programs) => programs.write('C', 'kept'));
    cluster.simulated.disk(1).volume.capacityBytes = 0;
    await rejects(cluster.reload(1, false), /cannot store the state of service ckpt.*Nothing is unloaded/);
    await cluster.simulated.settled(checkpoint.statusGet());
    expect(await contents(cluster)).to.equal(FILLED);
    cluster.simulated.disk(1).volume.capacityBytes = Infinity;
    await cluster.reload(1, true);
    await cluster.stop(1);
    await cluster.start(1);
    expect(await contents(cluster)).to.equal('kept  news');
  });
});

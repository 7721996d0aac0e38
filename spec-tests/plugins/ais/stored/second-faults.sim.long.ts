import { expect } from 'chai';
import { checkStoredStates, answersIn } from '../../../../core/services/maintenance/stored-states.js';
import { StoppingCluster, unmanaged } from './cluster.js';
import { NONE } from './programs.js';

/** Longer than the leases of absent nodes. */
const WAIT_MS = 15_000;
const PAIR = unmanaged(2).replace('corosync_votequorum', '$&\ntwo_node: 1\nwait_for_all: 0');

async function written(hosts: number[], size = hosts.length): Promise<StoppingCluster> {
  const cluster = await StoppingCluster.withCkptOn(hosts, size);
  await write(cluster, hosts[0]!, 'old');
  return cluster;
}

const write = (cluster: StoppingCluster, node: number, data: string) =>
  cluster.on(node, (programs) => programs.write('C', data));
const read = (cluster: StoppingCluster, node: number) => cluster.on(node, (programs) => programs.read('C'));

/** Returns what a read on `node` gets, which has to wait until `release`. */
async function readAfter(cluster: StoppingCluster, node: number, release: () => unknown): Promise<string> {
  const reading = cluster.begin(node, (programs) => programs.read('C'));
  await cluster.expectWait(reading, WAIT_MS);
  await release();
  return cluster.simulated.settled(reading);
}

describe('a checkpoint', () => {
  for (const seed of [1, 2, 3, 4]) {
    it(`is served when a new node follows one that has stopped as planned (seed ${seed})`, async () => {
      using cluster = await StoppingCluster.of(3, seed);
      await cluster.start(1, 2);
      await write(cluster, 1, 'old');
      await cluster.simulated.run(3000);
      await cluster.stopInTurn(2);
      await cluster.start(3);
      expect(cluster.status(1)).to.equal('');
    });
  }

  it('is served when the first of two new nodes joins its only holder', async () => {
    using cluster = await StoppingCluster.of(unmanaged(3));
    cluster.simulated.machine(1).configuration = unmanaged(1);
    await cluster.start(1);
    await write(cluster, 1, 'old');
    await cluster.reload(1, true);
    await cluster.start(2);
    expect(await read(cluster, 2)).to.equal('old');
  });

  it('outlasts a stop beside a node that alone has recorded an earlier accepted loss', async () => {
    using cluster = await written([1, 2, 3]);
    const { simulated } = cluster;
    await simulated.run(1000);
    for (const node of [1, 2]) simulated.powerOff(node);
    await cluster.stop(3);
    await cluster.start(1, 2);
    await cluster.acceptLoss(1);
    await simulated.run(WAIT_MS);
    simulated.disk(2).trouble = 'hangs';
    await write(cluster, 1, 'lost with the power');
    await simulated.run(500);
    for (const node of [1, 2]) simulated.powerOff(node);
    simulated.disk(2).trouble = undefined;
    await cluster.start(2, 3);
    await write(cluster, 2, 'new');
    await cluster.stop(2, 3);
    await cluster.start(1, 2, 3);
    expect(await read(cluster, 1)).to.equal('new');
  });

  describe('on a node that was cut off, beside one with a new disk', () => {
    async function outdated(): Promise<StoppingCluster> {
      const cluster = await written([1, 2, 3]);
      const { simulated } = cluster;
      simulated.partition([1], [2, 3]);
      await write(cluster, 2, 'new');
      simulated.powerOff(3);
      simulated.disk(3).clear();
      await cluster.stop(2);
      simulated.partition();
      await cluster.start(3);
      return cluster;
    }

    it('waits for the third node', async () => {
      using cluster = await outdated();
      expect(await readAfter(cluster, 1, () => cluster.start(2))).to.equal('new');
    });

    it('keeps a write after an accepted loss, when the third node returns with a snapshot', async () => {
      using cluster = await outdated();
      await cluster.acceptLoss(1);
      await write(cluster, 1, 'newest');
      await cluster.start(2);
      expect(await read(cluster, 2)).to.equal('newest');
    });
  });

  for (const stops of [false, true]) {
    it(`keeps a write after \`fence ack\` when the lost node returns with a snapshot${stops ? ', beside another' : ''}`, async () => {
      using cluster = await StoppingCluster.started(PAIR);
      const { simulated } = cluster;
      await write(cluster, 1, 'old');
      simulated.partition([1], [2]);
      await write(cluster, 1, 'given up');
      // The number of its ring must not decide.
      for (let count = 0; count < 3; count++) {
        simulated.node(1).host.restart('evt');
        await simulated.run(1000);
      }
      await write(cluster, 1, 'given up');
      await cluster.stop(1);
      expect(simulated.node(2).authority.acknowledge(1)).to.equal(undefined);
      await simulated.run(5000);
      await write(cluster, 2, 'new');
      if (stops) await cluster.stop(2);
      simulated.partition();
      await cluster.start(...(stops ? [1, 2] : [1]));
      expect(await read(cluster, 1)).to.equal('new');
    });
  }

  describe('that was first written after a split', () => {
    /** Node 1 goes on alone and stores the checkpoint. Node 2 goes on with nothing. */
    async function givenUp(ringChanges: number): Promise<StoppingCluster> {
      const cluster = await StoppingCluster.started(PAIR);
      const { simulated } = cluster;
      simulated.partition([1], [2]);
      await simulated.formed(1);
      for (let count = 0; count < ringChanges; count++) {
        simulated.node(1).host.restart('evt');
        await simulated.run(1000);
      }
      for (const data of ['given', 'up']) await write(cluster, 1, data);
      await cluster.stop(1);
      expect(simulated.node(2).authority.acknowledge(1)).to.equal(undefined);
      await simulated.run(5000);
      return cluster;
    }

    async function expectWriteToStay(cluster: StoppingCluster): Promise<void> {
      await write(cluster, 2, 'new');
      await cluster.stop(2);
      cluster.simulated.partition();
      await cluster.start(1, 2);
      expect(await read(cluster, 1)).to.equal('new');
    }

    it('keeps a write after `fence ack` if both sides have begun empty, on rings of one number', async () => {
      using cluster = await givenUp(0);
      await expectWriteToStay(cluster);
    });

    it('keeps a write after `fence ack` and a restart', async () => {
      using cluster = await givenUp(5);
      await cluster.stop(2);
      await cluster.start(2);
      await expectWriteToStay(cluster);
    });
  });

  it('comes from a snapshot whose node was fetching an older state when it loaded that', async () => {
    using cluster = await written([1, 2, 3]);
    await cluster.on(1, (programs) => programs.writeLarge('L'));
    cluster.simulated.partition([1, 2], [3]);
    await cluster.simulated.formed(1, 2);
    await write(cluster, 1, 'new');
    await cluster.stop(1, 2);
    cluster.simulated.partition();
    await cluster.start(1);
    expect(await read(cluster, 3)).to.equal('new');
  });

  it('comes from the snapshot of a node that was declared fenced after the others had crashed', async () => {
    using cluster = await written([1, 2, 3]);
    await cluster.simulated.run(1000);
    for (const node of [2, 3]) cluster.simulated.powerOff(node);
    await cluster.stop(1);
    await cluster.start(2, 3);
    expect(cluster.simulated.node(2).authority.acknowledge(1)).to.equal(undefined);
    expect(await readAfter(cluster, 2, () => cluster.start(1))).to.equal('old');
  });

  describe('on two nodes of five', () => {
    it('is not served from a snapshot while the other node may have gone on', async () => {
      using cluster = await written([4, 5], 5);
      cluster.simulated.partition([1, 2, 3, 5], [4]);
      await cluster.simulated.formed(1, 2, 3, 5);
      await cluster.stop(4);
      await write(cluster, 5, 'new');
      await cluster.stop(5);
      cluster.simulated.partition();
      await cluster.start(4);
      expect(cluster.status(4)).to.include('node 5 (n5) may have later changes');
      expect(await readAfter(cluster, 4, () => cluster.start(5))).to.equal('new');
    });

    it('waits for both after they have stopped at once, unless the loss is accepted', async () => {
      using cluster = await written([4, 5], 5);
      await cluster.stop(4, 5);
      await cluster.start(5);
      expect(await readAfter(cluster, 5, () => cluster.acceptLoss(5))).to.equal('old');
    });

    it('is not served from the memory of a node that was cut off', async () => {
      using cluster = await written([4, 5], 5);
      cluster.simulated.partition([1, 2, 3, 5], [4]);
      await cluster.simulated.formed(1, 2, 3, 5);
      await write(cluster, 5, 'new');
      cluster.simulated.partition([1, 2, 3, 4], [5]);
      await cluster.simulated.formed(1, 2, 3, 4);
      expect(await readAfter(cluster, 4, () => cluster.simulated.partition())).to.equal('new');
    });

    it('is awaited by the other nodes when they load the service later', async () => {
      using cluster = await written([4, 5], 5);
      await cluster.stop(4, 5);
      for (const node of [1, 2, 3]) await cluster.reload(node, true);
      await cluster.stop(1, 2, 3);
      await cluster.start(1, 2, 3);
      expect(await readAfter(cluster, 1, () => cluster.start(4, 5))).to.equal('old');
      await cluster.stop(1, 2, 3, 4, 5);
      await cluster.start(1, 2, 3);
      expect(await read(cluster, 1)).to.equal('old');
    });

    for (const end of ['crashed', 'unloaded the service']) {
      it(`is served by one node after the other has ${end}, also after a restart`, async () => {
        using cluster = await written([4, 5], 5);
        if (end === 'crashed') cluster.simulated.powerOff(4);
        else await cluster.reload(4, false);
        await write(cluster, 5, 'new');
        await cluster.stop(5);
        await cluster.start(5);
        expect(await read(cluster, 5)).to.equal('new');
      });
    }
  });

  it('is not served from an old copy because a node that had unloaded the service knows no later one', async () => {
    using cluster = await written([1, 2, 3]);
    await cluster.reload(2, false);
    cluster.simulated.partition([1], [2, 3]);
    await cluster.simulated.formed(2, 3);
    await write(cluster, 3, 'new');
    await cluster.stop(3);
    cluster.simulated.partition();
    await cluster.reload(2, true);
    expect(await readAfter(cluster, 1, () => cluster.start(3))).to.equal('new');
  });

  it('is not served from an old snapshot because a full disk has missed the later ring', async () => {
    using cluster = await written([1, 2, 3]);
    await cluster.stop(1, 2, 3);
    await cluster.simulated.start(2, 3);
    await cluster.logged('has loaded');
    cluster.simulated.disk(2).trouble = 'full';
    await write(cluster, 3, 'new');
    await cluster.stopInTurn(2, 3);
    cluster.simulated.disk(2).trouble = undefined;
    await cluster.start(1, 2);
    expect(await readAfter(cluster, 1, () => cluster.start(3))).to.equal('new');
  });

  for (const size of [2, 3]) {
    it(`outlasts a stop of ${size} nodes in turn, and a crash of the last one during the transfer`, async () => {
      using cluster = await written([1, 2, 3].slice(0, size));
      const { simulated, lines } = cluster;
      await cluster.on(1, (programs) => programs.writeLarge('L'));
      await cluster.stopInTurn(...simulated.nodeIds);
      await simulated.start();
      await cluster.logged(`ckpt on node ${size} (n${size}) has loaded`);
      await simulated.until(() => simulated.node(1).state === 'operational', 'the ring');
      await simulated.run(8);
      simulated.powerOff(size);
      expect(await readAfter(cluster, 1, () => cluster.start(size))).to.equal('old');
      expect(lines.join('\n')).not.to.include('has lost the state');
    });
  }

  it('is reported as lost at the start if the disk has taken no write at the stop', async () => {
    using cluster = await written([1]);
    cluster.simulated.disk(1).trouble = 'hangs';
    await cluster.stop(1);
    cluster.simulated.powerOff(1);
    cluster.simulated.disk(1).trouble = undefined;
    await cluster.start(1);
    expect(await read(cluster, 1)).to.equal(NONE);
    expect(cluster.lines.join('\n')).to.match(/ckpt on node 1 \(n1\) goes on without .* crashed or could not store/);
  });

  it('returns with its holder if the majority has lost power before it could record the first change', async () => {
    using cluster = await StoppingCluster.withCkptOn([1, 2, 3], 3);
    const { simulated } = cluster;
    for (const node of [1, 2]) simulated.disk(node).trouble = 'hangs';
    await write(cluster, 3, 'first');
    for (const node of [1, 2]) simulated.powerOff(node);
    for (const node of [1, 2]) simulated.disk(node).trouble = undefined;
    simulated.partition([1, 2], [3]);
    await cluster.start(1, 2);
    await cluster.on(1, (programs) => programs.write('other', 'x'));
    simulated.partition();
    await simulated.formed(1, 2, 3);
    const both = await cluster.on(1, (programs) => Promise.all([programs.read('C'), programs.read('other')]));
    expect(both).to.deep.equal(['first', 'x']);
  });

  it('keeps the node with its snapshot from being removed, until a node that remains serves it', async () => {
    using cluster = await written([1, 2, 3]);
    const objections = (removed: number): string[] => {
      const replies = cluster.simulated.nodeIds.map((node) => {
        const { host } = cluster.simulated.node(node);
        const { unloaded, running } = checkStoredStates(host, node, { kind: 'removal', nodes: [removed] }, {});
        return { ring: 1, asker: 1, id: 1, answers: unloaded, running };
      });
      return answersIn(replies).map(({ service, obstacle }) => `${service}: ${obstacle}`);
    };
    for (const node of [1, 2, 3]) await cluster.reload(node, false);
    expect(objections(1)).to.deep.equal([]);
    expect(objections(3).join()).to.include('ckpt: node 3 stores its state without running it');
    await cluster.reload(1, true);
    await cluster.simulated.run(5000);
    expect(objections(3)).to.have.length(1);
    await cluster.acceptLoss(1);
    await read(cluster, 1);
    expect(objections(3)).to.deep.equal([]);
  });
});

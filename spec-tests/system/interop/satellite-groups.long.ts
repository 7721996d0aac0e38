import { expect } from 'chai';
import { eventually } from '../../support/wait.js';
import { needsLab, type Client, type Daemon } from './lab.js';
import { SatelliteLab, parentOf } from './satellite-lab.js';

/** Why a process came or went, in libcpg's numbers. */
const NODE_DOWN = 3;
const NODE_UP = 4;

describe('process groups of satellites, Chorale and Corosync', function () {
  this.timeout(180_000);
  needsLab(this);

  let lab: SatelliteLab;
  let nodes: Daemon[];
  let satellites: Daemon[];
  /** Programs of libcpg on the Corosync node and a satellite, and one of Chorale's library on another. */
  let clients: Client[];

  before(async () => {
    lab = new SatelliteLab(5);
    nodes = lab.start('chorale', 'chorale', 'corosync');
    await formed();
    satellites = [lab.satellite(4, [1]).start(), lab.satellite(5, [1, 2]).start()];
    await eventually('parents', () => satellites.every((satellite) => parentOf(satellite) > 0));
    const [near, far] = [nodes[2]!, satellites];
    clients = await Promise.all([near.client('news'), far[0]!.client('news', 'corosync'), far[1]!.client('news')]);
    await Promise.all(clients.map((client) => client.change(({ members }) => members.length === 3)));
  });
  after(() => lab?.close());

  const formed = (): Promise<unknown> => Promise.all(nodes.map((node) => node.on([1, 2, 3])));
  /** Has all programs send, and waits until all have everything; they have to have it in one order. */
  async function talk(lengths: readonly number[], messages: number, meanwhile?: () => Promise<void>): Promise<void> {
    const before = clients.map((client) => client.deliveries().length);
    clients.forEach((client, i) => client.send(lengths[i]!, messages));
    await meanwhile?.();
    const count = messages * clients.length;
    await Promise.all(clients.map((client, i) => client.delivered(before[i]! + count)));
    const [first, ...others] = clients.map((client, i) => client.deliveries().slice(before[i]));
    expect(first).to.have.length(count);
    for (const other of others) expect(other).to.deep.equal(first);
    for (const { errors } of await Promise.all(clients.map((client) => client.report()))) expect(errors).to.equal(0);
  }

  it('have one order, with messages of any length', async () => {
    for (const length of [1, 1400, 70_000, 1_047_552]) await talk([length, length, length], 3);
  });

  it('are shown by corosync-cpgtool on a satellite, whether it is in them or not', async () => {
    const other = await nodes[2]!.client('elsewhere');
    const text = satellites[0]!.exec('corosync-cpgtool');
    expect(text).to.match(/^elsewhere\n\s+\d+\s+3 /m);
    expect(text).to.match(/^news\n(\s+\d+\s+(3|1004|1005) .*\n){3}/m);
    other.end();
  });

  it('go on when a parent is killed in the middle of long messages, and nobody is seen to leave', async () => {
    const parent = nodes[parentOf(satellites[0]!) - 1]!;
    const before = clients[1]!.deliveries().length;
    // A long message of Corosync's own is lost when the ring ends in the middle of it.
    await talk([1000, 1_000_000, 1_000_000], 12, async () => {
      await clients[1]!.delivered(before + 1);
      await parent.kill();
    });
    expect(clients.flatMap((client) => client.changes().flatMap(({ left }) => left))).to.deep.equal([]);
    parent.start();
    await formed();
  });

  it('notice nothing when the ring nodes that take satellites start again, one after the other', async () => {
    const before = clients.map((client) => client.changes().length);
    for (const node of nodes.slice(0, 2)) {
      await talk([1000, 30_000, 30_000], 50, async () => void (await node.stop()));
      node.start();
      await talk([1000, 30_000, 30_000], 50, async () => void (await formed()));
    }
    expect(clients.flatMap((client, i) => client.changes().slice(before[i]))).to.deep.equal([]);
  });

  it('are known to a Corosync node that comes back from a partition, as those of nodes that are up', async () => {
    const [near, ...far] = clients;
    lab.split([3], [1, 2, 4, 5]);
    // Corosync finds the satellites' processes missing in its synchronization, and reports each as a process that is down.
    await near!.change(({ members, left }) => members.length === 1 && left.length > 0);
    for (const client of far) await client.change(({ left }) => left[0]?.node === 3 && left[0].reason === NODE_DOWN);
    lab.heal();
    const { joined } = await near!.change(
      ({ members, joined }) => members.length === 3 && joined[0]?.reason === NODE_UP,
    );
    expect(joined.map(({ node, reason }) => [node, reason])).to.have.deep.members(
      [1004, 1005].map((node) => [node, NODE_UP]),
    );
    for (const client of far)
      await client.change(({ joined }) => joined[0]?.node === 3 && joined[0].reason === NODE_UP);
    await talk([1000, 1000, 1000], 10);
  });
});

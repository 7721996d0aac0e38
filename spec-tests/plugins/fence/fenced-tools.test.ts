import { expect } from 'chai';
import { FenceCluster } from './cluster.js';

const [JOIN, LEAVE, DUMP, EXTERNAL, NODE_INFO, DOMAIN_INFO, DOMAIN_NODES] = [1, 2, 3, 4, 5, 6, 7] as const;
const FIFO = '/var/run/cluster/fenced_override';

interface Call {
  readonly on?: number;
  readonly uid?: number;
  readonly option?: number;
  readonly data?: number;
  readonly name?: string;
}

/** Sends libfenced's request in two pieces, and returns the reply. */
function call(
  world: FenceCluster,
  command: number,
  { on = 1, uid = 0, option = 0, data = 0, name }: Call = {},
): Buffer {
  const isAction = command === JOIN || command === LEAVE || command === EXTERNAL;
  const connection = world.machine(on).sockets.connect(`@fenced${isAction ? '' : '_query'}_sock`, uid);
  const request = Buffer.alloc(name === undefined ? 32 : 288);
  [0x0fe11ced, 0x10001, command, option, request.length, data].forEach((word, at) =>
    request.writeInt32LE(word, 4 * at),
  );
  if (name !== undefined) request.write(name, 32);
  for (const bytes of [request.subarray(0, 9), request.subarray(9)]) connection.write(bytes);
  return Buffer.concat(connection.received);
}

/** The result, and the words of the body. */
function ask(world: FenceCluster, command: number, options?: Call): number[] {
  const reply = call(world, command, options);
  expect(reply.readInt32LE(16)).to.equal(reply.length);
  const words = Array.from({ length: reply.length / 4 }, (_, at) => reply.readInt32LE(4 * at));
  return [words[5]!, ...words.slice(8)];
}

describe("fence: fenced's sockets and FIFO", () => {
  it("keeps only the 64 newest connections of other users, and all of root's", async () => {
    const world = await FenceCluster.started();
    const { sockets } = world.machine(1);
    const connections = Array.from({ length: 67 }, (_, at) =>
      sockets.connect('@fenced_query_sock', at === 0 ? 0 : 1000),
    );
    expect(connections.flatMap(({ open }, at) => (open ? [] : at))).to.deep.equal([1, 2]);
  });

  it('shows a stuck victim, and takes its name from the FIFO, which exists only then', async () => {
    const world = await FenceCluster.started();
    expect(ask(world, DOMAIN_INFO, { uid: 1000 })).to.deep.equal([0, 3, 3, 0, 1, 0, 0]);
    expect(ask(world, DOMAIN_NODES, { option: 2, data: 1 })).to.deep.equal([-7, 1, 1, 0, 0, 0, 0, 0, 0]);
    const { sockets } = world.machine(2);
    expect(sockets.isListening(FIFO)).to.equal(false);
    world.behaviour = () => 'fails';
    world.freeze(3);
    await world.until(() => sockets.isListening(FIFO), 'the FIFO');
    expect(ask(world, DOMAIN_INFO)).to.deep.equal([0, 3, 2, 1, 1, 3, 3]);
    expect(ask(world, DOMAIN_NODES, { option: 3, data: 9 })).to.deep.equal([1, 3, 0, 1, 0, 0, 0, 0, 0]);
    sockets.connect(FIFO).write(Buffer.from('n1\nnobody\nN3\n'));
    await world.until(() => world.engine(1).stateOf(3) === 'fenced' && !sockets.isListening(FIFO), 'the override');
    const seconds = Math.floor(world.engine(1).status.nodes[2]!.lastFence!.timeMs / 1000);
    expect(ask(world, NODE_INFO, { data: 3 })).to.deep.equal([0, 3, 0, 0, 2, 3, 0, seconds, 0]);
    expect(world.engine(1).stateOf(1)).to.equal('member');
    expect(call(world, DUMP).toString('latin1', 32)).to.contain('node 3 fenced: acknowledged by fence_ack_manual');
  });

  it('does not fence again after fence_node, if root has run that', async () => {
    const world = await FenceCluster.started({ nodes: 5 });
    for (const id of [4, 5]) world.freeze(id);
    call(world, EXTERNAL, { name: 'n4.example.org' });
    call(world, EXTERNAL, { name: 'n5', uid: 1000 });
    await world.cluster.run(30_000);
    expect(world.switches.map(({ target }) => target)).to.deep.equal([5]);
    expect(ask(world, NODE_INFO, { data: 4 })[5]).to.equal(4);
  });

  it('leaves and joins the domain, and reports a clean rejoin as fenced does', async () => {
    const world = await FenceCluster.started({ daemon: { post_fail_delay: '60' } });
    call(world, LEAVE, { on: 3 });
    await world.until(() => world.engine(3).stateOf(3) === 'outside', 'the leave');
    expect(ask(world, NODE_INFO, { on: 3 })[0]).to.equal(-2);
    call(world, JOIN, { on: 3 });
    await world.until(() => world.engine(3).mayStartWork, 'the join');
    world.powerOff(3);
    await world.cluster.run(15_000);
    world.start(3);
    await world.until(() => world.engine(3).mayStartWork, 'the restart');
    expect(ask(world, NODE_INFO, { data: 3 }).slice(0, 6)).to.deep.equal([0, 3, 1, 0, 1, 2]);
  });
});

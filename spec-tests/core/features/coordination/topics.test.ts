import { connect, type Cluster, type ClusterError, type Message, type Subscription } from 'chorale';
import { SimulatedCluster } from 'chorale/testing';
import { expect } from 'chai';
import { WINDOW_CALLS } from '../../../../core/client/protocol/sessions.js';
import { BroadcastPieces } from '../../../../core/replication/sessions/broadcasts.js';
import { maxMessageBytes } from '../../../../core/totem/pg/packet.js';
import { onlyWhereAllIsRun } from '../../../support/effort.js';

/** Reads a stream in the background. */
function collect<T>(stream: AsyncIterable<T>): { seen: T[]; ended: Promise<unknown> } {
  const seen: T[] = [];
  const read = async (): Promise<void> => {
    for await (const item of stream) seen.push(item);
  };
  return { seen, ended: read().catch((error: unknown) => error) };
}

describe('topics and members', () => {
  let simulated: SimulatedCluster;
  let clients: Cluster[];
  const subscribed = async (client: Cluster, topic = 'news'): Promise<Subscription> => {
    const subscription = client.topic(topic).subscribe();
    await simulated.settled(subscription.ready);
    return subscription;
  };
  const texts = (messages: readonly Message[]): unknown[] => messages.map(({ data }) => data);

  beforeEach(async () => {
    simulated = new SimulatedCluster({ nodes: [1, 2, 3] });
    simulated.start();
    await simulated.formed(1, 2, 3);
    clients = await simulated.settled(Promise.all([1, 2, 3].map((id) => connect(simulated.program(id)))));
  });
  afterEach(() => simulated.close());

  for (const [reads, bytes] of [
    [8, 500_000],
    [2 * WINDOW_CALLS + 1, 200],
  ] as const) {
    it(`a subscription gets its client's next message while ${reads} reads are under way`, async () => {
      const [{ map }, topic] = [clients[0]!, clients[0]!.topic('news')];
      await simulated.settled(map.set('key', 'x'.repeat(bytes)));
      const read = Promise.all(Array.from({ length: reads }, () => map.get('key', { stale: true })));
      await topic.subscribe().return!();
      const { seen } = collect(topic.subscribe());
      await simulated.settled(Promise.all([topic.publish('first'), read]));
      await simulated.settled(topic.publish('second'));
      expect(texts(seen)).to.deep.equal(['first', 'second']);
    });
  }

  it('all subscribers get all messages of their topic in one order, that of each publisher included', async () => {
    const readers = [];
    for (const client of [...clients, clients[0]!]) readers.push(collect(await subscribed(client)));
    const other = collect(await subscribed(clients[1]!, 'sport'));
    simulated.lose(0.05);
    const publish = async (client: Cluster): Promise<void> => {
      for (let i = 0; i < 20; i += 2) await Promise.all([i, i + 1].map((n) => client.topic('news').publish(n)));
    };
    await simulated.settled(Promise.all(clients.map(publish)));
    for (const { seen } of readers) await simulated.until(() => seen.length === 60, 'all messages');
    for (const { seen } of readers) expect(seen).to.deep.equal(readers[0]!.seen);
    for (const id of [1, 2, 3]) {
      expect(texts(readers[0]!.seen.filter(({ nodeId }) => nodeId === id))).to.deep.equal([...Array(20).keys()]);
    }
    expect(other.seen).to.deep.equal([]);
  });

  it('a message may have 1 MiB', async () => {
    const subscription = await subscribed(clients[1]!, 't'.repeat(255));
    const topic = clients[0]!.topic('t'.repeat(255));
    const large = 'é'.repeat(1 << 19);
    await simulated.settled(Promise.all([topic.publish('a'), topic.publish(large), topic.publish('b')]));
    for (const expected of ['a', large, 'b']) {
      expect((await simulated.settled(subscription.next())).value.data === expected).to.equal(true);
    }
    expect(await topic.publish(`${large}x`).catch(({ code }: ClusterError) => code)).to.equal('LIMIT_EXCEEDED');
  });

  it('a subscription resumes after a restart, and works without quorum', async () => {
    const { seen } = collect(await subscribed(clients[0]!));
    simulated.crash(1);
    simulated.partition([1], [2, 3]);
    simulated.start(1);
    await simulated.settled(clients[0]!.topic('news').publish('alone'));
    await simulated.until(() => seen.length > 0, 'the message');
    expect([clients[0]!.available, texts(seen)]).to.deep.equal([false, ['alone']]);
  });

  it('a message whose daemon dies is not sent again', async () => {
    const { seen } = collect(await subscribed(clients[1]!));
    const published = clients[0]!
      .topic('news')
      .publish('once')
      .catch(({ code }: ClusterError) => code);
    await simulated.run(0);
    simulated.crash(1);
    simulated.start(1);
    expect(await simulated.settled(published)).to.equal('OUTCOME_UNKNOWN');
    await simulated.formed(1, 2, 3);
    await simulated.settled(clients[0]!.topic('news').publish('next'));
    await simulated.until(() => texts(seen).includes('next'), 'the next message');
    expect(texts(seen)).to.deep.equal(['next']);
  });

  it('a subscriber that does not read gets what was kept, and then OVERFLOW', async function () {
    onlyWhereAllIsRun(this);
    simulated.partition([1], [2, 3]);
    await simulated.formed(1);
    const subscription = await subscribed(clients[0]!);
    for (let i = 0; i < 34; i++) await simulated.settled(clients[0]!.topic('news').publish(new Uint8Array(1 << 20)));
    const { seen, ended } = collect(subscription);
    expect(await simulated.settled(ended)).to.include({ code: 'OVERFLOW' });
    expect(seen).to.have.length(32);
  });

  it('members.watch begins with the present members, and follows partitions and restarts', async () => {
    const { seen } = collect(clients[0]!.members.watch());
    const sees = (ids: string): Promise<void> =>
      simulated.until(
        () =>
          seen
            .at(-1)
            ?.map(({ nodeId }) => nodeId)
            .join() === ids,
        `members ${ids}`,
      );
    await sees('1,2,3');
    expect(seen[0]![1]).to.deep.equal({ nodeId: 2, name: 'n2', address: '10.0.0.2' });
    simulated.partition([1], [2, 3]);
    await sees('1');
    simulated.crash(1);
    simulated.partition([1, 2], [3]);
    simulated.start(1);
    await sees('1,2');
    expect(await simulated.settled(clients[0]!.members.get())).to.deep.equal(seen.at(-1));
  });

  it('loops end without an error when their signal aborts, they are disposed of, or the client is closed', async () => {
    const [client] = clients as [Cluster];
    const open = (signal?: AbortSignal) => [
      client.members.watch({ signal }),
      client.topic('news').subscribe({ signal }),
    ];
    const stop = new AbortController();
    const [aborted, disposed, closed] = [open(stop.signal), open(), open()];
    const ends = [aborted, disposed, closed].map((streams) => streams.map((one) => collect<unknown>(one).ended));
    await simulated.run(10);
    stop.abort();
    expect(await Promise.all(ends[0]!)).to.deep.equal([undefined, undefined]);
    for (const stream of disposed) await stream[Symbol.asyncDispose]();
    expect(await Promise.all(ends[1]!)).to.deep.equal([undefined, undefined]);
    await simulated.settled(client.close());
    expect(await Promise.all(ends[2]!)).to.deep.equal([undefined, undefined]);
  });
});

describe('a large broadcast', () => {
  const batches = [1, 2].map((fill) => new Uint8Array((1 << 20) + 400).fill(fill));
  const sender = new BroadcastPieces();
  const [first, second] = batches.map((batch) => sender.split('1.a.1', batch));

  it('fits the messages of a ring with the largest frames', () => {
    for (const { bytes } of first!) expect(bytes.length + 1000).to.be.below(maxMessageBytes(65507));
  });

  it('is dropped whole by a node that has missed a piece', () => {
    const receiver = new BroadcastPieces();
    for (const piece of [first![0]!, ...second!.slice(1)]) expect(receiver.join(piece, 1)).to.equal(undefined);
    expect(Buffer.compare(second!.map((piece) => receiver.join(piece, 1)).at(-1)!, batches[1]!)).to.equal(0);
  });
});

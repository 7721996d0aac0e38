import { expect } from 'chai';
import { SA_TIME_END } from 'chorale/sdk';
import { Random } from '../../../core/sdk/testing/random.js';
import { ownerId } from '../../../core/replication/owner.js';
import { finishSteps } from '../../../core/base/turns.js';
import { mergeSpaces } from '../../../plugins/msg/merge.js';
import { Queue } from '../../../plugins/msg/queue.js';
import { MsgSpace } from '../../../plugins/msg/space.js';
import type { MsgQueue } from '../../../plugins/msg/index.js';
import type { MessageGetResult } from '../../../plugins/msg/message-get.js';
import { outcomeName } from '../ais/cluster.js';
import { MsgCluster, PERSISTENT, bytes, ms, text, textOf } from './cluster.js';
import { freshSeeds } from '../../support/effort.js';

const SEEDS = [1, 2, 3, ...freshSeeds(3)];
const ROOM = { creationFlags: PERSISTENT, size: [1e6, 1e6, 1e6, 64e6] };

describe('MSG when nodes join and partitions meet', () => {
  it('gives a queue with two owners to the larger side, and has the messages of both', async () => {
    const all = await MsgCluster.of([1, 2, 3]);
    const { cluster } = all.ais;
    const [a, b, c] = [await all.process(1), await all.process(2), await all.process(3)];
    const theirs = await c.open('Q', ROOM);
    for (const one of ['1', '2']) await a.send('Q', one);
    cluster.partition([1, 2], [3]);
    await cluster.formed(1, 2);
    await cluster.formed(3);
    const mine = await b.open('Q', null);
    expect(await b.send('Q', '3')).to.equal('OK');
    expect(await c.send('Q', '4')).to.equal('OK');
    const first = await all.ais.settled(mine.messageGet(ms(1000)));
    expect(Buffer.from(first.message.data).toString()).to.equal('1');
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await all.ais.quiet();
    expect(await all.ais.outcome(() => theirs.messageGet(0n))).to.equal('BAD_HANDLE');
    expect((await b.drain(mine)).sort(), 'but for what one side has read').to.deep.equal(['2', '3', '4']);
    const [first1, ...others] = all.states(1, 2, 3);
    for (const other of others) expect(other).to.deep.equal(first1);
  });

  it('ends a call that waits on a handle that is lost', async () => {
    const all = await MsgCluster.of([1, 2, 3]);
    const { cluster } = all.ais;
    const [b, c] = [await all.process(2), await all.process(3)];
    const waiting = await all.waiting((await c.open('Q', ROOM)).messageGet(SA_TIME_END));
    cluster.partition([1, 2], [3]);
    await cluster.formed(1, 2);
    await b.open('Q', null);
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await all.ais.quiet();
    expect(waiting.outcome).to.equal('BAD_HANDLE');
  });

  it('unites groups, and tells who follows them', async () => {
    const all = await MsgCluster.of([1, 2, 3]);
    const { cluster } = all.ais;
    const [a, c] = [await all.process(1), await all.process(3)];
    await a.group('G', ['P']);
    await all.ais.settled(a.msg.queueGroupTrack('G', 2));
    cluster.partition([1, 2], [3]);
    await cluster.formed(1, 2);
    await cluster.formed(3);
    await c.open('Q', ROOM);
    await all.ais.settled(c.msg.queueGroupInsert('G', 'Q'));
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await all.ais.quiet();
    expect(a.tracked).to.deep.equal([{ group: 'G', items: ['P NO_CHANGE', 'Q ADDED'], members: 2 }]);
  });

  it('answers a request across a partition that has ended', async () => {
    const all = await MsgCluster.of([1, 2, 3]);
    const { cluster } = all.ais;
    const [a, c] = [await all.process(1), await all.process(3)];
    const queue = await a.open('Q', ROOM);
    const asked = await all.waiting(c.msg.messageSendReceive('Q', text('ask'), SA_TIME_END));
    const { senderId } = await all.ais.settled(queue.messageGet(ms(1000)));
    cluster.partition([1, 2], [3]);
    await cluster.formed(1, 2);
    cluster.partition();
    await cluster.formed(1, 2, 3);
    expect(await all.ais.outcome(() => a.msg.messageReply(text('answer'), senderId, ms(1000)))).to.equal('OK');
    await all.ais.quiet();
    expect(asked.outcome).to.equal('OK');
  });

  it('gives a node that joins all messages, many and large ones, and the time that queues have left', async () => {
    const all = await MsgCluster.of([1, 2], { start: [1] });
    const { cluster } = all.ais;
    const a = await all.process(1);
    await a.open('Q', ROOM);
    for (let i = 0; i < 40; i++) expect(await a.send('Q', bytes(200_000))).to.equal('OK');
    for (let i = 0; i < 500; i++) a.msg.messageSendAsync(1n, 'Q', text(`${i}`, 0), 0);
    await all.ais.settled((await a.open('short', { retentionTime: ms(10_000) })).close());
    cluster.start(2);
    await cluster.formed(1, 2);
    await all.ais.quiet(500);
    cluster.crash(1);
    await cluster.formed(2);
    const b = await all.process(2);
    expect(await b.status('short')).to.equal('OK');
    const queue = await b.open('Q', null);
    expect(await b.counts('Q')).to.deep.equal([500, 0, 0, 40]);
    expect((await b.drain(queue)).slice(0, 500)).to.deep.equal(Array.from({ length: 500 }, (_, i) => `${i}`));
    await all.ais.quiet(8000);
    expect(await b.status('short')).to.equal('NOT_EXIST');
  });
});

describe('MSG: a message that was taken and that nobody got', () => {
  /** A reader on node 3 whose call timed out while the message that it has now was taken everywhere. */
  const taken = async () => {
    const all = await MsgCluster.of([1, 2, 3]);
    const [a, c] = [await all.process(1), await all.process(3)];
    const queue = await c.open('Q', ROOM);
    for (const one of ['1', '2']) await a.send('Q', one);
    expect(await all.ais.outcome(() => queue.messageGet(ms(1) / 10n))).to.equal('TIMEOUT');
    await all.ais.quiet();
    expect(await a.counts('Q')).to.deep.equal([0, 0, 0, 1]);
    return { all, a, c, queue };
  };
  const part = async (all: MsgCluster): Promise<void> => {
    all.ais.cluster.partition([1, 2], [3]);
    await all.ais.cluster.formed(1, 2);
    await all.ais.cluster.formed(3);
  };
  const meet = async (all: MsgCluster): Promise<void> => {
    all.ais.cluster.partition();
    await all.ais.cluster.formed(1, 2, 3);
    await all.ais.quiet();
    const [first, ...others] = all.states(1, 2, 3);
    for (const other of others) expect(other).to.deep.equal(first);
  };
  /** `TEXT`, or `TEXT again` where another reader may have got it. */
  const readAll = async (all: MsgCluster, queue: MsgQueue): Promise<string[]> => {
    const found: string[] = [];
    for (;;) {
      const next = await all.ais.settled(queue.messageGet(0n).catch(() => undefined));
      if (next === undefined) return found;
      found.push(`${textOf(next.message.data)}${next.redelivered === true ? ' again' : ''}`);
    }
  };

  it('is there after a partition in which its reader gave it back', async () => {
    const { all, a, queue } = await taken();
    await part(all);
    await all.ais.settled(queue.close());
    await meet(all);
    expect(await readAll(all, await a.open('Q', null))).to.deep.equal(['1', '2']);
  });

  it('is still its reader\u2019s after a partition', async () => {
    const { all, a, queue } = await taken();
    await part(all);
    await meet(all);
    expect(await readAll(all, queue)).to.deep.equal(['1', '2']);
    await all.ais.settled(queue.close());
    expect(await readAll(all, await a.open('Q', null))).to.deep.equal([]);
  });

  it('is there when its reader was killed', async () => {
    const { all, a, c } = await taken();
    c.program.kill();
    await all.ais.quiet();
    expect(await readAll(all, await a.open('Q', null))).to.deep.equal(['1 again', '2']);
  });

  it('is marked when its reader gets it while the sides meet, and loses the queue', async () => {
    const { all, a, queue } = await taken();
    await part(all);
    const other = await a.open('Q', null);
    const { cluster } = all.ais;
    // The confirmation has to wait for the synchronization, which takes the queue away.
    let got: Promise<MessageGetResult> | undefined;
    cluster.node(3).onConfiguration(() => void (got ??= queue.messageGet(0n)));
    await meet(all);
    expect(textOf((await got!).message.data)).to.equal('1');
    expect(await readAll(all, other)).to.deep.equal(['1 again', '2']);
  });

  it('never returns unmarked from a reader who reads until the merge', async () => {
    const all = await MsgCluster.of([1, 2, 3]);
    const [a, c] = [await all.process(1), await all.process(3)];
    const queue = await c.open('Q', ROOM);
    await part(all);
    const other = await a.open('Q', null);
    const got: string[] = [];
    const reading = (async () => {
      for (let number = 0; ; number++) {
        await c.msg.messageSend('Q', text(`${number}`), SA_TIME_END);
        got.push(textOf((await queue.messageGet(SA_TIME_END)).message.data));
        await new Promise<void>((resolve) => c.program.clock.timer(resolve).start(5));
      }
    })();
    const outcome = reading.catch(outcomeName);
    await meet(all);
    expect(await all.ais.settled(outcome)).to.equal('BAD_HANDLE');
    const returned = await readAll(all, other);
    expect(returned.filter((one) => got.includes(one))).to.deep.equal([]);
    expect(returned).to.include(`${got.at(-1)} again`);
  });

  it('is there when the node of its reader was lost, and the next one is told of all that may have been read', async () => {
    const { all, a } = await taken();
    all.ais.cluster.crash(3);
    await all.ais.cluster.formed(1, 2);
    const queue = await a.open('Q', null);
    await a.send('Q', '3');
    expect(await readAll(all, queue)).to.deep.equal(['1 again', '2 again', '3']);
  });

  it('does not come back when the other side has read it meanwhile', async () => {
    const { all, a, queue } = await taken();
    await part(all);
    const other = await a.open('Q', null);
    expect(await readAll(all, other)).to.deep.equal(['1 again', '2 again']);
    await all.ais.settled(other.close());
    await meet(all);
    await all.ais.settled(queue.close());
    expect(await readAll(all, await a.open('Q', null))).to.deep.equal([]);
  });

  it('is there for who keeps the queue when both sides had readers', async () => {
    const { all, a, queue } = await taken();
    await part(all);
    const other = await a.open('Q', null);
    await meet(all);
    expect(await all.ais.outcome(() => queue.messageGet(0n))).to.equal('BAD_HANDLE');
    expect((await readAll(all, other)).map((text) => text.replace(' again', ''))).to.deep.equal(['1', '2']);
  });

  it('can be read with another buffer when the first one was given away meanwhile', async () => {
    const all = await MsgCluster.of([1]);
    const a = await all.process(1);
    const queue = await a.open('Q', ROOM);
    const data = new Uint8Array(8);
    const call = all.ais.outcome(() =>
      queue.messageGet(SA_TIME_END, { data, size: data.length }).catch(() => undefined),
    );
    structuredClone(data.buffer, { transfer: [data.buffer] });
    await a.send('Q', '1');
    await call;
    expect(await readAll(all, queue)).to.deep.equal(['1']);
  });
});

describe('MSG: the node of a reader is cut off while he takes messages', () => {
  for (const seed of SEEDS) {
    it(`and each message is got once, by him or by the next one (seed ${seed})`, async () => {
      const all = await MsgCluster.of([1, 2, 3], { seed });
      const { cluster } = all.ais;
      const random = new Random(seed, 'cut');
      const [a, c] = [await all.process(1), await all.process(3)];
      const got: string[] = [];
      const sent: string[] = [];
      for (let round = 0; round < 12; round++) {
        const queue = await c.open('Q', ROOM);
        const read = async (): Promise<void> => {
          const { message } = await queue.messageGet(ms(random.between(1, 4)));
          got.push(textOf(message.data));
        };
        for (let i = 0; i < 6; i++) {
          sent.push(`${round}.${i}`);
          await a.send('Q', sent.at(-1)!);
        }
        for (let i = random.below(3); i > 0; i--) await all.ais.outcome(read);
        const last = all.ais.outcome(read);
        await cluster.run(random.fraction() * 4);
        cluster.partition([1, 2], [3]);
        await last;
        await cluster.formed(1, 2);
        await cluster.formed(3);
        if (random.chance(0.5)) await all.ais.outcome(read);
        if (random.chance(0.5)) await all.ais.settled(queue.close());
        cluster.partition();
        await cluster.formed(1, 2, 3);
        await all.ais.quiet();
        if (queue.isOpen) await all.ais.settled(queue.close());
      }
      got.push(...(await a.drain(await a.open('Q', null))));
      expect([...got].sort()).to.deep.equal([...sent].sort());
    });
  }
});

describe('MSG: a reply that is on its way when its asker is cut off', () => {
  for (const seed of SEEDS) {
    it(`is told to be delivered only if it is (seed ${seed})`, async () => {
      const all = await MsgCluster.of([1, 2, 3], { seed });
      const { cluster } = all.ais;
      const random = new Random(seed, 'reply');
      const [a, c] = [await all.process(1), await all.process(3)];
      const queue = await a.open('Q', ROOM);
      for (let round = 0; round < 10; round++) {
        const asked = await all.waiting(c.msg.messageSendReceive('Q', text('ask'), SA_TIME_END));
        const { senderId } = await all.ais.settled(queue.messageGet(ms(1000)));
        await cluster.run(random.fraction() * 10);
        const replied = all.ais.outcome(() => a.msg.messageReply(text('answer'), senderId, SA_TIME_END));
        if (random.chance(0.3)) await cluster.run(random.fraction());
        cluster.partition([1, 2], [3]);
        const outcome = await replied;
        cluster.partition();
        await cluster.formed(1, 2, 3);
        await all.ais.quiet();
        if (outcome === 'OK') expect(asked.outcome, `round ${round}`).to.equal('OK');
        else expect(outcome).to.be.oneOf(['TRY_AGAIN', 'NOT_EXIST']);
      }
    });
  }
});

describe('MSG: the merge of two sides that know one message by different places', () => {
  const owner = ownerId(1, 7, 1);
  const nothing = new Uint8Array(0);
  const side = (node: number, sent: Readonly<Record<number, number>>, taken = 0) => {
    const space = new MsgSpace();
    const queue = new Queue('1', 'Q', { flags: PERSISTENT, size: [100, 100, 100, 100], retention: 0n });
    for (const [call, sequence] of Object.entries(sent)) {
      const content = { type: 0, version: 0, priority: 1, senderName: nothing, data: nothing };
      queue.areas[1]!.push({
        content,
        owner,
        call: Number(call),
        sequence,
        time: 0n,
        senderId: 0n,
        redelivered: false,
      });
    }
    for (let i = 0; i < taken; i++) queue.take();
    space.add(queue);
    return { nodes: [node], quorate: true, state: space };
  };
  const calls = (...sides: ReturnType<typeof side>[]): number[] => {
    const [queue] = [...finishSteps(mergeSpaces(sides)).space.queues.values()];
    return [...queue!.areas[1]!].map(({ call }) => call);
  };

  it('keeps it once, before what its sender sent later', () => {
    expect(calls(side(1, { 5: 20 }), side(2, { 5: 12, 6: 15 }))).to.deep.equal([5, 6]);
    expect(calls(side(1, { 5: 12, 6: 15 }), side(2, { 5: 20 }))).to.deep.equal([5, 6]);
  });

  it('gives it to nobody again when one side has given it out', () => {
    expect(calls(side(1, { 5: 20 }), side(2, { 5: 12, 6: 15 }, 1))).to.deep.equal([6]);
    expect(calls(side(1, { 5: 20, 6: 21 }, 1), side(2, { 5: 30 }))).to.deep.equal([6]);
  });

  it('goes on where the numbers of calls begin again', () => {
    const last = 2 ** 30 - 1;
    expect(calls(side(1, { [last]: 20 }, 1), side(2, { [last]: 12, 1: 15 }))).to.deep.equal([1]);
  });
});

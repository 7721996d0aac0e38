import { expect } from 'chai';
import * as fc from 'fast-check';
import { Caller } from '../../../bench/turns/caller.js';
import type { Clock } from '../../../core/base/clock.js';
import { jsonInSteps } from '../../../core/base/json-in-steps.js';
import { jsonReplacer } from '../../../core/base/plain-json.js';
import { MessageView } from '../../../core/base/message-view.js';
import { sortInSteps } from '../../../core/base/sort-in-steps.js';
import { finishSteps } from '../../../core/base/turns.js';
import { TURN_MS } from '../../../core/host/turns/time-slice.js';
import { Inbox, MAX_INBOX_BYTES } from '../../../core/host/turns/inbox.js';
import { ServiceTurns, TurnScheduler } from '../../../core/host/turns/scheduler.js';
import { SaErrorCode } from '../../../core/client/protocol/ais/error.js';
import { MAX_CLIENT_MESSAGE_BYTES } from '../../../core/client/protocol/client-message.js';
import { EventReader, MAX_REPLY_BYTES, RequestWriter, decodeEvent } from '../../../core/client/protocol/operations.js';
import { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Expiries, MAX_ANNOUNCED } from '../../../core/replication/expiries.js';
import { RecordedCluster, replayed, stateOf } from '../daemon/recorder/recorded-cluster.js';
import { runTurns } from './turns-run.js';
import { seeds } from '../../support/effort.js';
import { FakeClock } from '../../support/fake-clock.js';
import { slowTurns } from './slow-turns.js';
import { Tally, tallyPlugin, type TallyEngine } from './tally.js';

/** An event loop on which only work takes time. */
class Loop implements Clock {
  /** The work of each turn, one letter for each millisecond. */
  readonly turns = [''];
  readonly scheduler = new TurnScheduler(this);
  private readonly timers = new FakeClock();

  now(): number {
    return this.turns.join('').length;
  }

  timer(onExpiry: () => void) {
    return this.timers.timer(() => {
      this.turns.push('');
      onExpiry();
    });
  }

  steps(letter: string, count: number): () => boolean {
    return () => {
      this.turns[this.turns.length - 1] += letter;
      return --count > 0;
    };
  }

  run(): string {
    this.timers.advance(0);
    return this.turns.join('');
  }
}

describe('the turns of the event loop', () => {
  it('take short work at once, and share one time slice among all services', () => {
    const loop = new Loop();
    for (const letter of 'abcd')
      new ServiceTurns(loop.scheduler).task(loop.steps(letter, letter === 'a' ? 1 : 20)).run();
    expect(loop.turns).to.deep.equal(['a' + 'b'.repeat(TURN_MS)]);
    expect(loop.run()).to.have.length(61);
    expect(Math.max(...loop.turns.map(({ length }) => length))).to.equal(TURN_MS + 1);
  });

  it('go to the services in rotation, however many tasks one has', () => {
    const loop = new Loop();
    const [busy, other] = [new ServiceTurns(loop.scheduler), new ServiceTurns(loop.scheduler)];
    for (let task = 0; task < 20; task++) busy.task(loop.steps('a', 10)).schedule();
    other.task(loop.steps('b', 1)).schedule();
    expect(loop.run().indexOf('b')).to.equal(TURN_MS + 1);
  });

  it('end for a cancelled task, and for a service that has ended', () => {
    const loop = new Loop();
    const ended = new ServiceTurns(loop.scheduler);
    const task = new ServiceTurns(loop.scheduler).task(loop.steps('a', 1));
    for (const one of [task, ended.task(loop.steps('b', 1))]) one.schedule();
    task.cancel();
    ended.close();
    expect(loop.run()).to.equal('');
  });

  it('keep a bounded number of messages waiting, as copies, and resume a client in its place among them', () => {
    const loop = new Loop();
    const order: number[] = [];
    const inbox = new Inbox(new ServiceTurns(loop.scheduler), (_fn, message) => order.push(message.u8(0)));
    const bytes = new Uint8Array(MAX_INBOX_BYTES / 4);
    for (bytes[0] = 1; bytes[0] <= 5; bytes[0]++) {
      inbox.defer(0, MessageView.over(bytes), 1);
      if (bytes[0] === 4) inbox.whenRoom(() => order.push(0));
    }
    expect(order).to.deep.equal([1, 2]);
    loop.run();
    expect(order).to.deep.equal([1, 2, 3, 4, 0, 5]);
  });

  it('sort as a single call does', async () => {
    const sorts = (length: number, factor: number): void => {
      const items = Array.from({ length }, (_, at) => at);
      const compare = (a: number, b: number): number => ((a * factor) % 997) - ((b * factor) % 997);
      expect(finishSteps(sortInSteps(items, compare)).join()).to.equal(items.toSorted(compare).join());
    };
    await fc.assert(fc.property(fc.nat(6000), fc.nat(996), sorts), { numRuns: 30 });
  });

  it('write JSON as a single call does', async () => {
    const item = fc.anything({ withBigInt: true, withMap: true, withSet: true, withDate: true, maxKeys: 3 });
    const writes = (one: unknown, length: number): void => {
      const list = Array.from({ length }, (_, at) => (at % 500 === 0 ? one : at));
      const value = { one, list, byKey: { ...list } };
      expect(finishSteps(jsonInSteps(value, jsonReplacer))).to.equal(JSON.stringify(value, jsonReplacer));
    };
    await fc.assert(fc.property(item, fc.nat(2500), writes), { numRuns: 50 });
  });

  it('let rings form beside a backlog, and synchronize after it', async () => {
    const undo = slowTurns(10);
    const plugins = () => [tallyPlugin(false)];
    const cluster = new SimulatedCluster({
      nodes: [1, 2, 3],
      plugins,
      stepsPerTurn: (node) => (node === 1 ? 4 : Infinity),
    });
    try {
      cluster.start();
      await cluster.formed(1, 2, 3);
      const [slow, quick] = [1, 2].map((node) => cluster.node(node).host.service('tally')!.engine as TallyEngine);
      const client = new Caller(cluster.node(2).connect('tally'));
      await cluster.settled(Promise.all([1, 2, 3].map(() => client.call(Tally.mix, { count: 2000 }))));
      const { hash } = quick!.dump();
      const rings = new Set([cluster.node(1).status.ringId]);
      for (const node of [2, 3]) {
        cluster.node(node).reform();
        await cluster.run(2000);
        rings.add(cluster.node(1).status.ringId);
        expect(cluster.node(2).dump()['sync']).to.deep.include({ state: 'build', awaited: [1] });
      }
      expect(rings.size).to.equal(3);
      await cluster.formed(1, 2, 3);
      expect([slow!.dump().hash, quick!.dump().hash, ...slow!.interruptions]).to.deep.equal([hash, hash]);
    } finally {
      undo();
      cluster.close();
    }
  });

  it('are replayed', async () => {
    const plugins = [{ plugin: tallyPlugin(false) }];
    const cluster = new RecordedCluster([1, 2], () => plugins);
    try {
      cluster.startAll();
      await cluster.formed(1, 2);
      const client = new Caller(cluster.node(1).connect('tally'));
      let answered = 0;
      for (let call = 0; call < 5; call++)
        void client
          .call(Tally.mix, { count: 2000 })
          .then(() => client.call(Tally.look))
          .then(() => answered++);
      await cluster.until(() => answered === 5, 'the answers');
      cluster.close();
      const { node, outcome } = await replayed(cluster.file(1), plugins);
      expect(outcome.difference).to.equal(undefined);
      expect(stateOf(node)).to.deep.equal(stateOf(cluster.node(1)));
    } finally {
      cluster.dispose();
    }
  });

  for (const seed of seeds(32))
    it(`are bounded, and change no result, with seed ${seed}`, async () => {
      expect((await runTurns(seed)).violations).to.deep.equal([]);
    });
});

describe('a long reply', () => {
  for (const length of [MAX_REPLY_BYTES, MAX_REPLY_BYTES + 1])
    it(`of ${length} bytes fits the connection, and ends the call of any library`, async () => {
      const cluster = new SimulatedCluster({ nodes: [1], plugins: () => [tallyPlugin(false)] });
      cluster.start();
      await cluster.formed(1);
      const connection = cluster.node(1).connect('tally');
      const events: Uint8Array[] = [];
      connection.onEvent((event) => events.push(event));
      connection.send(new RequestWriter().encode(Tally.digits, 7, { count: length - 2 }));
      await cluster.run(1);
      cluster.close();
      for (const event of events) expect(event.length).to.be.at.most(MAX_CLIENT_MESSAGE_BYTES);
      const error = length > MAX_REPLY_BYTES ? SaErrorCode.ERR_NO_RESOURCES : SaErrorCode.OK;
      expect(decodeEvent(events.at(-1)!)).to.include({ call: 7, error });
      const reader = new EventReader();
      const [reply] = events.flatMap((event) => reader.read(event) ?? []);
      expect(reply).to.include({ call: 7, error: SaErrorCode.OK });
      expect(Tally.digits.reply.decode(reply!.body) === ''.padEnd(length - 2, '0123456789')).to.equal(true);
    });
});

describe('many deadlines that pass together', () => {
  function passed(count: number, rank: number) {
    const node = { clock: new FakeClock(), announced: [] as string[], isQueued: true };
    const expiries = new Expiries({
      clock: node.clock,
      rank: () => rank,
      announce: (key) => {
        node.announced.push(key);
        node.isQueued = true;
      },
      isQueued: () => node.isQueued,
    });
    for (let key = 0; key < count; key++) expiries.start(`${key}`, 0, 1);
    return Object.assign(node, { expiries });
  }

  for (const count of [10, 3 * MAX_ANNOUNCED])
    it(`are not announced again while that is queued, but after it was lost: ${count}`, () => {
      const node = passed(count, 0);
      node.clock.advance(10_000);
      expect(node.announced).to.have.length(Math.min(count, MAX_ANNOUNCED));
      node.isQueued = false;
      node.announced.length = 0;
      node.clock.advance(2000);
      for (const key of node.announced) {
        node.expiries.take(key, 1);
        node.clock.advance(0);
      }
      expect([node.expiries.size, node.announced.length]).to.deep.equal([0, count]);
    });

  it('are announced again if later ones have arrived, though the queue is never empty', () => {
    const { clock, expiries, announced } = passed(3, 0);
    clock.advance(0);
    const [first, second] = announced.splice(0);
    expiries.take(second!, 1);
    clock.advance(2000);
    expect(announced).to.deep.equal([first]);
  });

  it('are announced again at once in a new membership', () => {
    const { clock, expiries, announced } = passed(3, 0);
    clock.advance(0);
    const dropped = announced.splice(0);
    expiries.participantsChanged();
    clock.advance(0);
    expect(announced).to.have.members(dropped).and.length(3);
  });

  it('are left to the first node while it makes progress', () => {
    const { clock, expiries, announced } = passed(30, 1);
    for (let key = 0; key < 20; key++) {
      clock.advance(500);
      expiries.take(`${key}`, 1);
    }
    expect(announced).to.deep.equal([]);
    clock.advance(2000);
    expect(announced).to.have.length(10);
  });
});

import { expect } from 'chai';
import fc from 'fast-check';
import { Caller } from '../../bench/turns/caller.js';
import type { Clock } from '../../core/base/clock.js';
import { MessageView } from '../../core/base/message-view.js';
import { sortInSteps } from '../../core/base/sort-in-steps.js';
import { finishSteps } from '../../core/base/turns.js';
import { TURN_MS } from '../../core/host/turns/budget.js';
import { Inbox, MAX_INBOX_BYTES } from '../../core/host/turns/inbox.js';
import { ServiceTurns, TurnScheduler } from '../../core/host/turns/scheduler.js';
import { Expiries, MAX_ANNOUNCED } from '../../core/replication/expiries.js';
import { RecordedCluster, replayed, stateOf } from '../recorder/recorded-cluster.js';
import { runTurns } from '../sim/mutations/turns-run.js';
import { seeds } from '../support/effort.js';
import { FakeClock } from '../support/fake-clock.js';
import { Tally, tallyPlugin } from './tally.js';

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
  it('take short work at once, and share one budget among all services', () => {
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

  it('sort as a single call does', () => {
    const sorts = (length: number, factor: number): void => {
      const items = Array.from({ length }, (_, at) => at);
      const compare = (a: number, b: number): number => ((a * factor) % 997) - ((b * factor) % 997);
      expect(finishSteps(sortInSteps(items, compare)).join()).to.equal(items.toSorted(compare).join());
    };
    fc.assert(fc.property(fc.nat(6000), fc.nat(996), sorts), { numRuns: 30 });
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

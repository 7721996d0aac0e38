import { expect } from 'chai';
import * as fc from 'fast-check';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { nodeClock } from '../../../core/platform/node-clock.js';
import { NodeEntropy } from '../../../core/platform/node-entropy.js';
import { ClockScope } from '../../../core/host/loading/clock-scope.js';
import { FakeClock } from '../../support/fake-clock.js';

describe('node clock', () => {
  /** Resolves with the time the timer took. */
  const expiry = (start: (timer: ReturnType<typeof nodeClock.timer>) => void): Promise<number> =>
    new Promise((resolve) => {
      const began = nodeClock.now();
      start(nodeClock.timer(() => resolve(nodeClock.now() - began)));
    });

  it('expires once, not before its time', async () => {
    let expiries = 0;
    const timer = nodeClock.timer(() => expiries++);
    timer.start(5);
    expect(timer.running).to.equal(true);
    expect(await expiry((other) => other.start(20))).to.be.at.least(20);
    expect(expiries).to.equal(1);
    expect(timer.running).to.equal(false);
  });

  it('is moved by each start, later and earlier', async () => {
    expect(await expiry((timer) => [10, 20, 40].forEach((ms) => timer.start(ms)))).to.be.at.least(40);
    expect(await expiry((timer) => [5000, 10].forEach((ms) => timer.start(ms)))).to.be.within(10, 4000);
    const later = await expiry((timer) => {
      timer.start(10);
      setTimeout(() => timer.start(30), 5);
    });
    expect(later).to.be.at.least(34);
  });

  it('does not expire once stopped, and can be started again', async () => {
    let expiries = 0;
    const timer = nodeClock.timer(() => expiries++);
    timer.start(5);
    timer.stop();
    timer.stop();
    await expiry((other) => other.start(20));
    expect(expiries).to.equal(0);
    timer.start(1);
    await expiry((other) => other.start(20));
    expect(expiries).to.equal(1);
  });

  it('expires on the next turn with a delay of 0, before any other timer', async () => {
    const order: string[] = [];
    const first = expiry((timer) => timer.start(0)).then(() => order.push('next turn'));
    const second = expiry((timer) => timer.start(5)).then(() => order.push('5 ms'));
    order.push('this turn');
    await Promise.all([first, second]);
    expect(order).to.deep.equal(['this turn', 'next turn', '5 ms']);
  });

  it('reads what came while the process did not run before it lets a timer expire', async () => {
    const socket = createSocket('udp4');
    socket.bind(0, '127.0.0.1');
    await once(socket, 'listening');
    const order: string[] = [];
    socket.on('message', () => order.push('message'));
    await new Promise((sent) => socket.send('token', socket.address().port, '127.0.0.1', sent));
    const expired = expiry((timer) => timer.start(5)).then(() => order.push('timer'));
    const began = nodeClock.now();
    while (nodeClock.now() - began < 100);
    await expired;
    socket.close();
    expect(order).to.deep.equal(['message', 'timer']);
  });

  it('does not forget the other timers when one throws', async () => {
    const mocha = process.rawListeners('uncaughtException') as NodeJS.UncaughtExceptionListener[];
    process.removeAllListeners('uncaughtException');
    try {
      const caught = once(process, 'uncaughtException');
      const others = Promise.all([5, 6, 20].map((ms) => expiry((timer) => timer.start(ms))));
      nodeClock.timer(() => expect.fail('of this test')).start(5);
      expect((await caught)[0]).to.have.property('message', 'of this test');
      await others;
    } finally {
      for (const listener of mocha) process.on('uncaughtException', listener);
    }
  });

  it('can start itself again when it expires', async () => {
    let left = 3;
    await new Promise<void>((resolve) => {
      const timer = nodeClock.timer(() => {
        if (--left === 0) resolve();
        else timer.start(1);
      });
      timer.start(1);
    });
    expect(left).to.equal(0);
  });
});

describe('node entropy', () => {
  it('stays below the limit and reaches all of a small range', async () => {
    const entropy = new NodeEntropy();
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 2 ** 32 }), (limit) => {
        const number = entropy.below(limit);
        return Number.isInteger(number) && number >= 0 && number < limit;
      }),
    );
    const seen = new Set(Array.from({ length: 1000 }, () => entropy.below(6)));
    expect([...seen].sort()).to.deep.equal([0, 1, 2, 3, 4, 5]);
  });

  it('refuses a limit that is none', () => {
    for (const limit of [0, -1, 1.5, NaN, 2 ** 32 + 1]) {
      expect(() => new NodeEntropy().below(limit)).to.throw(RangeError);
    }
  });
});

describe('clock scope', () => {
  it('ends all its timers at once, and none starts again', () => {
    const clock = new FakeClock();
    const scope = new ClockScope(clock);
    const expired: string[] = [];
    const running = scope.timer(() => expired.push('running'));
    const stopped = scope.timer(() => expired.push('stopped'));
    const again = scope.timer(() => expired.push('again'));
    running.start(10);
    stopped.start(10);
    stopped.stop();
    again.start(5);
    clock.advance(5);
    again.start(10);
    scope.close();
    running.start(1);
    clock.advance(100);
    expect(expired).to.deep.equal(['again']);
    expect([running, stopped, again].map((timer) => timer.running)).to.deep.equal([false, false, false]);
    expect(scope.now()).to.equal(105);
  });

  it('still ends a timer that started itself again when it expired', () => {
    const clock = new FakeClock();
    const scope = new ClockScope(clock);
    let expiries = 0;
    const timer = scope.timer(() => {
      expiries++;
      timer.start(1);
    });
    timer.start(1);
    clock.advance(3);
    scope.close();
    clock.advance(10);
    expect(expiries).to.equal(3);
  });
});

import { once } from 'node:events';
import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { expect } from 'chai';
import { loadNative } from '../../../core/platform/native.js';
import { NodeClock } from '../../../core/platform/node-clock.js';
import { spawnSync } from '../../support/commands.js';

const HOUR = 3_600_000;
const BUILT_CLOCK = new URL('../../../dist/core/platform/node-clock.js', import.meta.url).href;

/** A clock that counts how often it wakes the process. */
function countingClock() {
  const counted = { wakeups: 0 };
  const clock = new NodeClock((ring) => new (loadNative().Alarm)(() => (counted.wakeups++, ring())));
  const sleep = (ms: number) => new Promise<void>((resolve) => clock.timer(resolve).start(ms));
  return { clock, counted, sleep };
}

describe('the clock of an idle node', () => {
  it('is not woken for timers that were put off meanwhile', async () => {
    const { clock, counted, sleep } = countingClock();
    const moved = Array.from({ length: 10 }, () => clock.timer(() => undefined));
    moved.forEach((timer, i) => timer.start(20 + 3 * i));
    moved.forEach((timer) => timer.start(HOUR));
    await sleep(60);
    moved.forEach((timer) => timer.stop());
    expect(counted.wakeups).to.equal(1);
  });

  it('lets a timer expire early when it is woken for another, but no earlier than that may', async () => {
    const { clock, counted, sleep } = countingClock();
    const expired: string[] = [];
    const [soon, later] = ['soon', 'later'].map((name) => clock.timer(() => expired.push(name)));
    soon!.start(HOUR, HOUR - 20);
    later!.start(HOUR, HOUR / 2);
    await sleep(40);
    later!.stop();
    expect([expired, counted.wakeups]).to.deep.equal([['soon'], 1]);
  });

  it('lets it expire when something else has woken the node, and not in the middle of that', async () => {
    const { clock, counted } = countingClock();
    let expiries = 0;
    clock.timer(() => expiries++).start(HOUR, HOUR - 20);
    await delay(40);
    const token = clock.timer(() => undefined);
    token.start(HOUR);
    expect(expiries).to.equal(0);
    await nextTurn();
    token.stop();
    expect([expiries, counted.wakeups]).to.deep.equal([1, 0]);
  });

  it('wakes the node for it at its time if nothing else does', async () => {
    const { clock } = countingClock();
    const began = clock.now();
    await new Promise<void>((resolve) => clock.timer(resolve).start(40, 20));
    expect(clock.now() - began).to.be.at.least(40);
  });

  it('lets no timeout expire with it: after a pause the sockets are read first', async () => {
    const { clock } = countingClock();
    const expired: string[] = [];
    const timedOut = new Promise<void>((resolve) => clock.timer(resolve).start(5)).then(() => expired.push('timeout'));
    for (const began = clock.now(); clock.now() - began < 50;);
    clock.timer(() => expired.push('routine')).start(HOUR, HOUR);
    await new Promise((resolve) => process.nextTick(resolve));
    expect(expired).to.deep.equal(['routine']);
    await timedOut;
  });

  it('keeps a process alive while a timer runs, and no longer', () => {
    const program = `import { nodeClock } from '${BUILT_CLOCK}';
      const long = nodeClock.timer(() => undefined);
      long.start(${HOUR});
      nodeClock.timer(() => setImmediate(() => (long.stop(), console.log('stopped')))).start(30);`;
    const { stdout, status } = spawnSync(process.execPath, ['--input-type=module', '-e', program], {
      encoding: 'utf8',
    });
    expect([stdout, status]).to.deep.equal(['stopped\n', 0]);
  });

  it('ends with a thread that is ended while a timer runs', async () => {
    const program = `import('${BUILT_CLOCK}').then(({ nodeClock }) => {
      const timer = nodeClock.timer(() => (timer.start(1), require('node:worker_threads').parentPort.postMessage(0)));
      timer.start(1);
    })`;
    const worker = new Worker(program, { eval: true, execArgv: [] });
    await once(worker, 'message');
    expect(await worker.terminate()).to.equal(1);
  });
});

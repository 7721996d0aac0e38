// @needs root
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { inCheckout } from '../../../../bench/checkout.js';
import { spawnSync } from '../../../support/commands.js';
import { PATIENCE_MS } from '../../../support/wait.js';

const FILES = ['spec-tests/core/daemon/priority/scenarios.cjs', 'native/build/Release/chorale.node'].map((file) =>
  inCheckout(file),
);

const CPU = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))![1]!;
const ON_ONE_CPU = ['taskset', '-c', CPU];

async function run(scenario: string, env: NodeJS.ProcessEnv = {}, wrapper: readonly string[] = []): Promise<unknown> {
  const [program, ...words] = [...wrapper, process.execPath, ...FILES, scenario];
  const { stdout } = await promisify(execFile)(program!, words, { env, timeout: PATIENCE_MS });
  return JSON.parse(stdout);
}

describe("the priority of a daemon's threads, with the ring at SCHED_RR 10", function () {
  this.timeout(2 * PATIENCE_MS);
  before(function () {
    if (spawnSync('chrt', ['--rr', '10', 'true']).status !== 0) this.skip();
  });

  it("is real-time only for the event loop and the addon's threads", async () => {
    expect(await run('idle')).to.equal(3);
  });

  it("passes to the addon's later threads, but to no worker or process that a plugin starts", async () => {
    expect(await run('later')).to.deep.equal({ job: -5, child: 0 });
  });

  it("is lent to V8 while the event loop is overloaded, but not to libuv's pool", async () => {
    expect(await run('overloaded', { UV_THREADPOOL_SIZE: '7' })).to.deep.equal({ ordinary: 7 });
  });

  it('lets V8 run while the event loop spins on the only CPU', async () => {
    expect(await run('spinning', {}, ON_ONE_CPU)).to.be.below(200);
  });

  it('lets V8 run while three event loops spin on the only CPU', async () => {
    expect(await run('spinningTogether', {}, ON_ONE_CPU)).to.be.below(200);
  });

  it('is lent to V8 during a flood on a busy host', async () => {
    expect(await run('flooded', {}, ON_ONE_CPU)).to.be.below(150);
  });

  it('leaves V8 only spare CPU time while that has work', async () => {
    expect(await run('spare')).to.deep.equal([]);
  });

  it('returns V8 to ordinary priority when the host has no spare CPU time', async () => {
    // Without work, V8's threads would return after 1000 ms.
    expect(await run('starved', {}, ON_ONE_CPU)).to.be.below(600);
  });

  it('is lent to V8 again and again if it is only a nice value', async () => {
    expect(await run('niceLoans')).to.deep.equal([true, true]);
  });

  for (const signal of ['SIGKILL', 'SIGABRT', 'SIGSEGV', 'SIGBUS']) {
    it(`is given to all threads after ${signal}, because the sockets close only with the last`, async () => {
      expect(await run('killed', { SIGNAL: signal }, ON_ONE_CPU)).to.deep.equal({ remaining: [], signal });
    });
  }

  it('needs a child process for that, which does not outlive an orderly exit', async () => {
    expect(await run('stopped')).to.deep.equal({ before: true, after: false });
  });

  it('is lent to a worker while the event loop is blocked', async () => {
    expect(await run('blocked')).to.equal(9);
  });

  it('is given to the lease thread, and lent while that is blocked', async () => {
    expect(await run('secondLoop')).to.deep.equal({ own: 10, lent: 9 });
  });
});

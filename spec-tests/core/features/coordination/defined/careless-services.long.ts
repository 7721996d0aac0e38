// @needs root cc
import { rejects } from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { connect, type Cluster } from 'chorale';
import { CHORALE, run } from '../../../cli/processes.js';
import careless, { type Mistake } from '../defined/careless.js';
import { Lab, needsLab, type Client, type Daemon } from '../../../../system/interop/lab.js';
import { spawnSync } from '../../../../support/commands.js';
import { range } from '../../../../support/effort.js';
import { eventually } from '../../../../support/wait.js';

const BUILT = new URL('../../../../../dist/spec-tests/core/features/coordination/defined/careless.js', import.meta.url);
const SOURCE = readFileSync(BUILT, 'utf8');
const HOST_TIMEOUT_MS = 500;
const FAILS = { code: 'HANDLER_FAILED' };

let lab: Lab;
let clients: Cluster[] = [];

const service = (node: number) => clients[node - 1]!.service(careless);
const command = (node: number, ...args: string[]) => run(CHORALE, ['-s', lab.daemons[node - 1]!.socket, ...args]);
const logged = (text: string): number =>
  lab.daemons
    .map(({ output }) => output.text)
    .join()
    .split(text).length - 1;
const residentMb = ({ pid }: Daemon): number =>
  Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024;
/** Without its id, the service has a second thread for reads. */
const install = (expression: string): void =>
  writeFileSync(
    lab.file('careless.mjs'),
    SOURCE.replace('id: 57,', '').replace('default careless()', `default ${expression}`),
  );
const shown = (node: number, text: RegExp) =>
  eventually(`${text} in the status`, async () => text.test((await command(node, 'status', '--json')).stdout));

/** Three daemons at their default priority, with clients on nodes 1 and 2. */
async function start(settings: string, prepare: (daemons: Daemon[]) => void): Promise<void> {
  lab = new Lab({
    nodes: 3,
    transport: 'knet',
    token: 'default',
    system: [],
    clientsOutside: true,
    totem: [`host_timeout: ${HOST_TIMEOUT_MS}`],
    sections: [`service {\nname: ./careless.mjs\n${settings}\n}`],
  });
  install('careless()');
  const daemons = [1, 2, 3].map((host) => lab.daemon(host, 'chorale'));
  prepare(daemons);
  for (const daemon of daemons) daemon.start();
  await lab.oneRing();
  clients = await Promise.all(daemons.slice(0, 2).map(({ socket }) => connect({ path: socket, timeoutMs: 60_000 })));
  await service(1).add();
}

async function close(): Promise<void> {
  await Promise.all(clients.splice(0).map((client) => client.close()));
  await lab.close();
}

describe("the mistakes of a defined service's author @alone", function () {
  needsLab(this);
  let member: Client;
  before(async () => {
    // libcpg finds only a daemon with the default run directory.
    await start('handler_timeout: 7000', (daemons) =>
      Object.defineProperty(daemons[2], 'runName', { value: 'chorale' }),
    );
    member = await lab.daemons[2]!.client('ping', 'corosync');
  });
  after(close);

  /** `work` costs no lock and no call, delays no CPG message, and forms no ring unless it restarts a plugin. */
  async function unnoticed(work: () => Promise<unknown>, restartsPlugin = false): Promise<void> {
    const [ring, changes, first] = [await lab.oneRing(), member.changes().length, await service(1).add()];
    const locks = await Promise.all(clients.map((client) => client.lock(`${client.nodeId} ${first}`)));
    const values: number[] = [];
    let [isWorking, slowestMs] = [true, 0];
    const repeat = async (step: () => Promise<unknown>): Promise<void> => {
      for (; isWorking; await sleep(100)) await step();
    };
    const ping = async (): Promise<void> => {
      const [began, count] = [performance.now(), member.deliveries().length];
      member.send(64);
      await member.delivered(count + 1);
      slowestMs = Math.max(slowestMs, performance.now() - began);
    };
    const adders = [1, 2].map((node) => repeat(async () => values.push(await service(node).add())));
    await Promise.all([work().finally(() => (isWorking = false)), repeat(ping), ...adders]);
    expect(values.sort((a, b) => a - b)).to.deep.equal(values.map((_, at) => first + 1 + at));
    expect(
      locks.map(({ signal }) => signal.aborted),
      'lost locks',
    ).to.deep.equal([false, false]);
    expect(member.changes()).to.have.length(changes);
    if (restartsPlugin) return;
    expect(await lab.oneRing()).to.equal(ring);
    expect(slowestMs, 'the slowest ping').to.be.below(HOST_TIMEOUT_MS);
  }

  async function upgrade(expression: string): Promise<void> {
    install(expression);
    for (const node of [1, 2, 3]) await command(node, 'plugin', 'restart', 'careless', '--fresh');
  }

  it('runs handlers at ordinary priority', async () => {
    expect(await service(2).scheduling()).to.deep.equal({ nice: 0, policy: 0 });
  });

  const CAUSES: [Mistake, RegExp][] = [
    ['loop', /careless.change has not returned within 7000 ms/],
    ['exit', /careless.change has called process.exit/],
    ['objects', /careless.change has (exceeded the memory limit|not returned)/],
    ['array', /careless.change has exceeded the memory limit/],
    ['buffers', /careless.change has (exceeded the memory limit|not returned)/],
  ];
  for (const [mistake, message] of CAUSES) {
    it(`fails only a change with the mistake "${mistake}", which no node repeats`, () =>
      unnoticed(async () => {
        const deaths = (): number => logged('careless.change has') - logged('careless.change has run for');
        const before = deaths();
        await rejects(service(2).change(mistake), { ...FAILS, message });
        await shown(3, message);
        expect(deaths() - before).to.equal(1);
        await eventually('the return of the memory', () => lab.daemons.every((one) => residentMb(one) < 300));
      }));
  }

  it('completes five seconds of work once', () =>
    unnoticed(async () => {
      const before = logged('careless.change has run for');
      await Promise.all([service(2).change('slow'), shown(3, /careless.change has run for/)]);
      expect(logged('careless.change has run for') - before).to.equal(1);
    }));

  it('contains reads, watches and validators', () =>
    unnoticed(async () => {
      await rejects(service(2).read('pattern'), FAILS);
      await rejects(service(2).read.watch('exit').next(), FAILS);
      await rejects(service(2).validated('exit'), FAILS);
      await shown(3, /careless.read has called.*careless.validated has called/s);
    }));

  it('contains work that a handler leaves running', () =>
    unnoticed(async () => {
      await service(2).later('throw');
      await shown(3, /begun by careless.later, has thrown Error: far down/);
      await service(2).later('exit');
      await shown(3, /outside its handlers.* has called process.exit/);
      await service(2).later('loop');
      await eventually('the end of the loop', () => logged(', has not returned') > 0);
    }));

  it('sets a timer that hangs aside', () =>
    unnoticed(async () => {
      await service(2).start('loop');
      await eventually('its failure', async () => (await clients[1]!.failedTimers('careless').list()).length > 0);
      await shown(3, /1 timer failed, such as one of careless.timer/);
    }));

  it('makes only the readers wait for 300 long or large reads', async () => {
    for (const thousand of range(1, 99)) await service(1).fill(thousand);
    await unnoticed(async () => {
      const { filled, large } = service(2);
      expect(new Set(await Promise.all(range(1, 300).map(() => filled(20_000))))).to.deep.equal(new Set([20_000]));
      await Promise.all(range(1, 300).map(async () => expect(await large()).to.have.length(1_000_000)));
      expect(logged('is disconnected')).to.equal(0);
    });
  });

  it('keeps the old code when an import hangs', () =>
    unnoticed(async () => {
      install('await new Promise(() => undefined)');
      const { stderr } = await command(1, 'plugin', 'restart', 'careless', '--fresh');
      expect(stderr).to.include('has not finished its import');
    }));

  it('serves the old version after a migration that exits, and then migrates 99,000 keys', () =>
    unnoticed(async () => {
      await upgrade("careless(2, 'exit')");
      await shown(1, /migration of service careless .* careless.migrate has called/);
      expect(await service(2).version()).to.equal(1);
      await upgrade('careless(2)');
      expect(await service(2).version()).to.equal(2);
    }, true));

  it('restarts, unloads, drains and stops while handlers hang', async () => {
    const hanging = async (): Promise<void> => {
      const before = logged('has run for');
      const { change, read } = clients[0]!.service(careless, { timeoutMs: 5000 });
      void Promise.allSettled([change('loop'), read('loop')]);
      await eventually('the loop', () => logged('has run for') > before);
    };
    const succeeds = async (...args: string[]) => expect(await command(1, ...args)).to.include({ code: 0 });
    await hanging();
    await succeeds('plugin', 'restart', 'careless');
    await hanging();
    await succeeds('plugin', 'unload', 'careless', '--force');
    await succeeds('plugin', 'load', lab.file('careless.mjs'));
    await hanging();
    await succeeds('node', 'drain', '1');
    expect(await lab.daemons[0]!.stop()).to.equal(0);
    await service(2).add();
  });
});

describe("a fatal error of V8 in a service's handler @alone", function () {
  needsLab(this);

  it('fails one call, and the daemons go on and can be stopped', async () => {
    try {
      await start('', () => undefined);
      await rejects(service(2).change('fatal'), { ...FAILS, message: /careless.change has caused a fatal error/ });
      expect(await service(2).add()).to.equal(2);
      expect(logged('has caused a fatal error')).to.equal(1);
      await lab.oneRing();
      await lab.daemons[0]!.stop();
      expect(await service(2).add()).to.equal(3);
    } finally {
      await close();
    }
  });

  it("makes an embedded node's close() fail instead of waiting", () => {
    const program = `import { startNode } from 'chorale'; import careless from '${BUILT}';
      const cluster = await startNode({ services: [new URL('${BUILT}')] });
      console.log(await cluster.service(careless).change('fatal').catch(({ code }) => code));
      const end = await cluster.close().then(() => 'closed', ({ code }) => code);
      process.stdout.write(end, () => process.kill(process.pid));`;
    const options = { encoding: 'utf8', timeout: 120_000 } as const;
    const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], options);
    expect(stdout, stderr).to.equal('HANDLER_FAILED\nSTOP_FAILED');
  });
});

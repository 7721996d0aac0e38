import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { connect, type Cluster, type ConnectOptions } from 'chorale';
import { expect } from 'chai';
import { sessionBindings } from '../../../../core/client/session/daemon-bindings.js';
import { SessionClient } from '../../../../core/client/session/session-client.js';
import { LockOperations } from '../../../../core/features/coordination/protocol/locks.js';
import { Lines } from '../../cli/lines.js';
import { CHORALE, TestCluster, type TestDaemon } from '../../cli/processes.js';
import { execFileSync } from '../../../support/commands.js';
import { programFile } from '../../../support/program-file.js';
import { SATELLITE, configureSatellite, socketIn, startSatellite } from './satellite-daemon.js';

const ROOT = resolve(import.meta.dirname, '../../../..');
const PATIENT = { timeoutMs: 120_000, sessionTimeoutMs: 120_000 };

function programsOf(page: string): string[] {
  return [...readFileSync(join(ROOT, page), 'utf8').matchAll(/```js\n([^]*?)```/g)].map((block) => block[1]!);
}

const nextEvent = (client: Cluster, event: 'available' | 'disconnected'): Promise<unknown> =>
  new Promise((resolve) => client.once(event, resolve as () => void));

describe('connect() on real daemons', () => {
  let cluster: TestCluster;
  const daemons = new Map<number, TestDaemon>();
  const cleanUps: (() => unknown)[] = [];
  const socketOf = (node: number): string => socketIn(cluster, node);

  async function client(node: number, options: ConnectOptions = {}): Promise<Cluster> {
    const opened = await connect({ path: socketOf(node), ...PATIENT, ...options });
    cleanUps.push(() => opened.close());
    return opened;
  }

  /** Runs plain JavaScript on a node. */
  function program(node: number, code: string) {
    const child = spawn(process.execPath, [...programFile(CHORALE).slice(0, -1), '--input-type=module', '-e', code], {
      cwd: ROOT,
      env: { ...process.env, CHORALE_SOCKET: socketOf(node) },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const closed = once(child, 'close').then(([exitCode]) => exitCode as number | null);
    cleanUps.push(() => (child.kill('SIGKILL'), closed));
    return { child, closed, lines: new Lines(child.stdout) };
  }

  async function restart(node: number, signal: NodeJS.Signals): Promise<void> {
    daemons.get(node)!.child.kill(signal);
    await daemons.get(node)!.ended();
    daemons.set(node, cluster.start(node));
    await daemons.get(node)!.synchronized();
  }

  async function deleted(reader: Cluster, key: string): Promise<void> {
    for await (const { value } of reader.map.watch(key)) if (value === undefined) return;
  }

  before(async () => {
    cluster = await TestCluster.make({ nodes: 3, quorum: ['provider: corosync_votequorum'] });
    await configureSatellite(cluster, [1, 2, 3]);
    for (const daemon of await cluster.formed()) daemons.set(daemon.id, daemon);
    await startSatellite(cluster);
  });
  afterEach(() => Promise.all(cleanUps.splice(0).map((cleanUp) => cleanUp())));
  after(() => cluster.close());

  it('sends the calls of an async loop together, if it does not wait for their results', async () => {
    const { map } = await client(1);
    const logEntries = (): number => {
      const status = execFileSync(process.execPath, [...programFile(CHORALE), '--socket', socketOf(1), 'status']);
      return Number(/durable +revision (\d+)/.exec(String(status))![1]);
    };
    await map.set('batched', 0);
    const before = logEntries();
    const writes: Promise<unknown>[] = [];
    for await (const value of Readable.from(Array(200).keys())) writes.push(map.set('batched', value));
    await Promise.all(writes);
    await map.delete('batched');
    expect(logEntries() - before).to.be.below(50);
  });

  it('renews a lease without a turn of the event loop', async () => {
    const link = new SessionClient('coordination', sessionBindings({ path: socketOf(1) }), PATIENT);
    await link.open();
    try {
      let isAnswered = false;
      void link.call(LockOperations.renew, {}, { arrived: () => void (isAnswered = true) }).catch(() => undefined);
      link.exchangeWhile(() => !isAnswered, 10_000);
      expect(isAnswered).to.equal(true);
    } finally {
      await link.close();
    }
  });

  it('finishes a job and resigns at SIGTERM, and closes from within a loop', async () => {
    const queue = (await client(2)).queue('closing', { maxAttempts: 1 });
    for (const data of [1, 2]) await queue.add(data);
    const start = `import { once } from 'node:events'; import { connect } from 'chorale';
      const cluster = await connect(${JSON.stringify(PATIENT)}), close = () => cluster.close({ graceMs: Infinity });`;
    const first = program(
      SATELLITE,
      `${start}
      process.once('SIGTERM', close);
      for await (const job of cluster.queue('closing').take()) {
        await cluster.lead('closing', ({ signal }) => (process.kill(process.pid), once(signal, 'abort')));
        await job.done();
      }`,
    );
    expect(await first.closed).to.equal(0);
    expect(await queue.stats()).to.include({ ready: 1, active: 0, failed: 0 });
    const second = program(1, `${start} for await (const job of cluster.queue('closing').take()) await close();`);
    expect(await second.closed).to.equal(0);
    await queue.clear();
  });

  it("runs the manual's tour as written", async () => {
    const given = `
      const signal = AbortSignal.timeout(120_000), say = (...words) => console.log(JSON.stringify(words));
      const schedule = (token) => say('leads', token > 0), write = (token) => say('locks', token > 0);
      const use = say, work = say, show = (members) => (say(members.map(({ name }) => name)), process.exit());`;
    // The loops are endless, so each is left after its first round.
    const tour = programsOf('docs/reference/client/overview.md')[1]!
      .replace('use(change.value);', '{ use(change.value); break; }')
      .replace('job.done();', 'job.done(); break;');
    const { lines, closed } = program(SATELLITE, given + tour);
    expect(await closed).to.equal(0);
    expect(lines.all.join('')).to.equal('["leads",true]["locks",true]["red"][{"paint":"fence"}][["n1","n2","n3"]]');
  });

  it('lets a program exit that waits for nothing, and deletes its session keys', async () => {
    const reader = await client(2);
    const topics = programsOf('docs/reference/client/connection.md')[1]!;
    for (const node of [1, SATELLITE]) {
      const { lines, closed } = program(
        node,
        `${topics}await cluster.map.set('here', 1, { session: true });`.replace(
          'connect()',
          `connect(${JSON.stringify(PATIENT)})`,
        ),
      );
      expect([await closed, lines.all]).to.deep.equal([0, [`node ${node} says hello`]]);
      await reader.map.get('here');
      await deleted(reader, 'here');
    }
  });

  it("runs the manual's program that follows a key, and closes it with SIGTERM", async () => {
    const writer = await client(2);
    await writer.map.set('color', 'red');
    const { child, lines, closed } = program(1, programsOf('docs/reference/client/connection.md')[0]!);
    await lines.find(/the color is red/);
    child.kill('SIGTERM');
    expect([await closed, lines.all]).to.deep.equal([0, ['connected to node 1', 'the color is red', 'closed']]);
    await writer.map.delete('color');
  });

  it('does not time out a call whose result came while the program was busy', async () => {
    const one = await client(1);
    await one.map.set('busy', 1);
    const read = one.map.get('busy', { timeoutMs: 100 });
    await new Promise(setImmediate);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1500);
    expect((await read).value).to.equal(1);
  });

  it("keeps the manual's application running while each daemon is restarted or killed", async () => {
    const [application] = programsOf('docs/reference/client/overview.md');
    const copies = [1, SATELLITE].map((node) => program(node, application!));
    await Promise.all(copies.map(({ lines }) => lines.find(/painting it/)));
    const [onRing, onSatellite] = [await client(1), await client(SATELLITE)];
    const events: string[] = [];
    for (const one of [onRing, onSatellite]) {
      await one.map.set(`at/${one.nodeId}`, true, { session: true });
      one.on('expired', () => events.push('expired'));
    }
    // Each addition must count once, whichever moment the daemon ends in.
    let isRunning = true;
    const add = async (one: Cluster): Promise<number> => {
      let count = 0;
      for (; isRunning; count += 8) await Promise.all(Array.from({ length: 8 }, () => one.queue('counted').add(count)));
      return count;
    };
    const added = Promise.all([add(onRing), add(onSatellite)]);
    await Promise.all([nextEvent(onRing, 'disconnected'), restart(1, 'SIGTERM')]);
    await restart(2, 'SIGKILL');
    await restart(3, 'SIGKILL');
    await Promise.all([nextEvent(onRing, 'available'), restart(1, 'SIGKILL')]);
    isRunning = false;
    const [one, other] = await added;
    expect((await onRing.queue('counted').stats()).ready).to.equal(one + other);
    expect([events, (await onSatellite.map.list('at/')).length]).to.deep.equal([[], 2]);
    await onRing.map.set('color', 'blue');
    await Promise.any(copies.map(({ lines }) => lines.find(/painting it blue/)));
    expect(copies.map(({ child }) => child.exitCode)).to.deep.equal([null, null]);
  });
});

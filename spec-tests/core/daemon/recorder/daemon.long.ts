import { expect } from 'chai';
import { appendFileSync, existsSync, mkdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CHORALE, TestCluster, run, type Finished } from '../../cli/processes.js';

/** A service engine of nobody's; it needs nothing but the host. */
const PLAIN = `export default {
  name: 'plain', version: '1.0.0', sdk: 1, service: { id: 50, name: 'plain' },
  create: () => ({ id: 50, name: 'plain', priority: 1, version: 0, messages: [], dump: () => 'plain as ever' }),
};`;

/** One that has a program and a socket outside, and logs what it is told of them. */
const OUTWARD = `export default {
  name: 'outward', version: '1.0.0', sdk: 1, service: { id: 51, name: 'outward' }, requires: ['processes', 'sockets'],
  create: ({ capability, log, settings }) => {
    const text = (bytes) => bytes && new TextDecoder().decode(bytes).trim();
    const told = ({ kind, bytes, exitCode }) => log.log('notice', ['outside', kind, text(bytes), exitCode].join(' '));
    return {
      id: 51, name: 'outward', priority: 1, version: 0, messages: [],
      start: () => {
        const socket = capability('sockets').listen({ path: settings.socket }, (event) => {
          told(event);
          if (event.kind === 'listening') {
            const script = 'require("net").connect(process.argv[1]).on("data", (d) => console.log("got " + d)).end("hello")';
            const words = ['-e', script, settings.socket];
            capability('processes').start({ program: settings.node, arguments: words, output: true }, told);
          }
          if (event.kind === 'received') socket.write(event.connection, new TextEncoder().encode('welcome'));
        });
      },
    };
  },
};`;

interface Event {
  readonly kind: string;
  readonly [field: string]: unknown;
}

describe('the flight recorder of choraled', function () {
  this.timeout(180_000);
  let cluster: TestCluster;
  const file = (id: number): string => join(cluster.stateDirectory(id), 'flight-recorder');
  const record = (id: number): void =>
    appendFileSync(cluster.configFile(id), 'system {\nflight_recorder: yes\n}\nlogging {\ndebug: on\n}\n');
  const replay = (id: number, ...options: string[]): Promise<Finished> =>
    run(CHORALE, ['replay', file(id), '--verify', ...options], cluster.env);
  const eventsOf = ({ stdout }: Finished): Event[] =>
    stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Event);
  const well = ({ code, stderr }: Finished): void => {
    expect({ code, stderr }).to.deep.equal({ code: 0, stderr: '' });
  };

  beforeEach(async () => {
    cluster = await TestCluster.make({ nodes: 3 });
    for (const id of [1, 2, 3]) record(id);
  });
  afterEach(() => cluster.close());

  it('lets every node be replayed: the same outputs, log and membership, and merges their logs', async () => {
    const daemons = await cluster.formed();
    const texts = Array.from({ length: 200 }, (_, i) => `message ${i} ${'x'.repeat(i * 20)}`);
    const sent = await Promise.all([1, 2, 3].map((id) => cluster.command(id, 'cpg', 'send', 'group', ...texts)));
    sent.forEach(well);
    well(await cluster.command(2, 'cpg', 'groups'));
    well(await cluster.command(1, 'reload'));
    const [one, two, three] = daemons;
    two!.child.kill('SIGTERM');
    expect(await two!.ended()).to.equal(0);
    await one!.isWith(cluster, [1, 3]);
    // Without a word: its recording has no end, but for what the last second may have lost.
    await three!.kill();
    await one!.isWith(cluster, [1]);
    well(await cluster.command(1, 'leave'));
    await one!.ended();

    for (const id of [1, 2, 3]) {
      expect(statSync(file(id)).mode & 0o777).to.equal(0o600);
      const replayed = await replay(id, '--json');
      well(replayed);
      const events = eventsOf(replayed);
      const end = events.at(-1)!;
      expect(end).to.include({ kind: 'end', verified: true, stop: id === 3 ? 'cut off' : 'closed' });
      // How many there are depends on how the node was scheduled; none would compare nothing.
      expect(end['compared']).to.be.greaterThan(0);
      expect(
        events.filter(({ kind, type }) => kind === 'configuration' && type === 'regular').map((one) => one['members']),
      ).to.deep.include([1, 2, 3]);
      const log = daemons[id - 1]!.log.all.filter((line) => /\[(TOTEM|CPG|SYNC) *\]/.test(line));
      const again = events
        .filter((event) => event.kind === 'log' && ['TOTEM', 'CPG', 'SYNC'].includes(event['subsystem'] as string))
        .map((event) => event['text'] as string);
      // The end of a node that was killed may be missing.
      const seen = log.slice(0, id === 3 ? again.length : undefined).map((line) => line.replace(/^.*?\] /, ''));
      expect(again.join('\n')).to.match(/A new membership \(1\.[0-9a-f]+\) was formed/);
      expect(again).to.deep.equal(seen);
    }

    const merged = await run(CHORALE, ['log', ...[1, 2, 3].map(file), '--json'], cluster.env);
    expect(merged.code).to.equal(0);
    expect(merged.stderr).to.match(/flight-recorder: the recording is cut off/);
    const lines = eventsOf(merged);
    const common = lines.find(({ members }) => String(members) === '1,2,3')!['ring'];
    const sequences = lines.filter(({ ring }) => ring === common).map(({ sequence }) => sequence as number);
    expect(sequences).to.deep.equal([...sequences].sort((a, b) => a - b));
    expect(new Set(lines.map(({ nodeId }) => nodeId))).to.deep.equal(new Set([1, 2, 3]));
  });

  it('records plugins that are loaded; a replay runs them only if it is told to', async () => {
    // The timer must not keep the replay from exiting.
    writeFileSync(join(cluster.directory, 'plain.mjs'), `${PLAIN}\nsetInterval(() => {}, 60_000);`);
    const daemon = cluster.start(1);
    await daemon.isWith(cluster, [1]);
    const mark = daemon.log.all.length;
    well(await cluster.command(1, 'plugin', 'load', './plain.mjs'));
    await daemon.log.find(/service synchronization, ready/, mark);
    well(await cluster.command(1, 'plugin', 'restart', 'cpg'));
    well(await cluster.command(1, 'leave'));
    await daemon.ended();
    const refused = await replay(1);
    expect(refused.code).to.equal(1);
    expect(refused.stderr).to.contain('replay it with --plugins');
    const replayed = await replay(1, '--plugins');
    well(replayed);
    expect(replayed.stdout).to.contain('service plain (id 50) loaded').and.contain('outputs equal at all of');
  });

  it('replays each version of a plugin and of its packages after their files are gone', async () => {
    const at = (path: string): string => join(cluster.directory, 'code', path);
    for (const folder of ['node_modules', 'word']) mkdirSync(at(folder), { recursive: true });
    symlinkSync(at('word'), at('node_modules/word'));
    writeFileSync(at('word/package.json'), '{ "main": "main.js" }');
    const write = (word: string): void => writeFileSync(at('word/main.js'), `module.exports = '${word}';`);
    const source = (id: number): string => `import word from 'word'; import 'chorale/sdk';
      const service = { id: ${id}, name: 'plain${id}' };
      export default { name: service.name, version: '1.0.0', sdk: 1, service, create: ({ log }) =>
        ({ ...service, priority: 1, version: 0, messages: [], start: () => log.log('notice', 'says ${id} ' + word) }) };`;
    const configure = (id: number): void =>
      appendFileSync(cluster.configFile(1), `service {\nname: ./code/${id}.mjs\nver: 0\n}\n`);
    for (const id of [50, 51, 52]) writeFileSync(at(`${id}.mjs`), source(id));
    write('first');
    configure(50);
    const example = join(import.meta.dirname, '../../../../dist/examples/counter/index.js');
    appendFileSync(cluster.configFile(1), `service {\nname: ${example}\nver: 0\n}\n`);
    const daemon = cluster.start(1);
    await daemon.isWith(cluster, [1]);
    write('second');
    well(await cluster.command(1, 'plugin', 'restart', 'plain50', '--fresh'));
    well(await cluster.command(1, 'plugin', 'load', at('51.mjs')));
    write('third');
    configure(52);
    well(await cluster.command(1, 'reload'));
    daemon.child.kill('SIGTERM');
    await daemon.ended();
    rmSync(at(''), { recursive: true });
    const replayed = await replay(1, '--plugins');
    well(replayed);
    const said = ['says 50 first', 'says 50 second', 'says 51 second', 'says 52 third'];
    expect(replayed.stdout.match(/says \d+ \w+/g)).to.deep.equal(said);
  });

  it('has what happened to programs and sockets of plugins', async () => {
    writeFileSync(join(cluster.directory, 'outward.mjs'), OUTWARD);
    const socket = join(cluster.directory, 'outward.sock');
    appendFileSync(
      cluster.configFile(1),
      `service {\nname: ./outward.mjs\nver: 0\nsocket: ${socket}\nnode: ${process.execPath}\n}\n`,
    );
    const daemon = cluster.start(1);
    await daemon.log.find(/outside output got welcome/);
    await daemon.log.find(/outside ended +0/);
    well(await cluster.command(1, 'leave'));
    await daemon.ended();
    const replayed = await replay(1, '--plugins', '--json');
    well(replayed);
    const outside = (lines: string[]): string[] => lines.flatMap((line) => /outside .*/.exec(line)?.[0] ?? []);
    const again = outside(eventsOf(replayed).map((event) => String(event['text'])));
    expect(again).to.include('outside output got welcome ').and.to.deep.equal(outside(daemon.log.all));
  });

  it('replays a node that read its durable state from disk, changed it, and was backed up', async () => {
    const [daemon] = await cluster.formed();
    well(await cluster.command(1, 'map', 'set', 'before', 'read from disk'));
    await daemon!.kill();
    const restarted = cluster.start(1);
    await restarted.isWith(cluster, [1, 2, 3]);
    well(await cluster.command(1, 'backup', join(cluster.directory, 'backup')));
    well(await cluster.command(1, 'map', 'set', 'after', 'written'));
    const writtenMs = Date.now();
    well(await cluster.command(1, 'map', 'get', 'after'));
    restarted.child.kill('SIGTERM');
    await restarted.ended();
    const replayed = await replay(1, '--json');
    well(replayed);
    // A node that has left has no services to show.
    const seconds = (writtenMs - (eventsOf(replayed)[0]!['timeMs'] as number)) / 1000;
    expect(JSON.stringify(eventsOf(await replay(1, '--json', '--until', `${seconds}`)).at(-2))).to.include(
      '"map":{"keys":2,',
    );
  });

  it('has the last log lines and requests of a full recording', async () => {
    appendFileSync(cluster.configFile(1), 'system {\nflight_recorder_limit: 1048576\n}\n');
    const daemon = cluster.start(1);
    await daemon.isWith(cluster, [1]);
    const texts = Array.from({ length: 100 }, () => 'x'.repeat(8000));
    for (const last of ['early', 'middle', 'the last words'])
      well(await cluster.command(1, 'cpg', 'send', 'group', ...texts, last));
    daemon.child.kill('SIGTERM');
    await daemon.ended();
    expect(statSync(file(1)).size).to.be.at.most(1048576);
    const replayed = await replay(1);
    well(replayed);
    expect(replayed.stdout).to.match(/were overwritten[^]*Command: plannedStop[^]*outputs equal/);
    const log = await run(CHORALE, ['log', file(1)], cluster.env);
    expect(log.stderr).to.contain('were overwritten');
    expect(log.stdout).to.match(/A new membership[^]*SIGTERM/);
    const inputs = eventsOf(await run(CHORALE, ['replay', file(1), '--inputs', '--json'], cluster.env));
    const contents = inputs.map(({ base64 = '' }) => Buffer.from(base64 as string, 'base64').toString()).join();
    expect(contents.includes('the last words') && !contents.includes('early')).to.equal(true);
  });

  it('keeps the recording before it, stops where it is told to, and shows the state there', async () => {
    for (let life = 0; life < 2; life++) {
      const daemon = cluster.start(1);
      await daemon.isWith(cluster, [1]);
      daemon.child.kill('SIGTERM');
      await daemon.ended();
    }
    expect(existsSync(`${file(1)}.1`)).to.equal(true);
    const whole = eventsOf(await replay(1, '--json'));
    expect(whole.at(-2)).to.have.nested.property('dump.status.state', 'left');
    // Not the moment before the ring is formed: time passes within an input too, and a replay ends between two.
    const gathering = whole.find(({ text }) => String(text).startsWith('Entering GATHER'))!;
    const seconds = ((gathering['timeMs'] as number) - (whole[0]!['timeMs'] as number)) / 1000;
    const early = eventsOf(await replay(1, '--json', '--until', `${seconds}`));
    expect(early.at(-2)).to.have.nested.property('dump.status.members').that.is.deep.equal([]);
    for (const until of ['tomorrow', '-5']) {
      const wrong = await replay(1, `--until=${until}`);
      expect(wrong.code).to.equal(2);
      expect(wrong.stderr).to.contain('give seconds since the start');
    }
  });
});

import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { checkConfiguration, type CheckResult } from '../../../core/roles/check.js';
import { endOf } from '../../support/end-process.js';
import { TestCluster } from './processes.js';

const PLUGIN = `export default {
  name: 'own', version: '1.0.0', sdk: 1, service: { id: 40, name: 'own' },
  create: () => ({ name: 'own', id: 40, priority: 40, version: 3, messages: [] }),
};`;

describe('choraled -t: what a start would need', () => {
  let cluster: TestCluster;
  let before: string | undefined;
  beforeEach(async () => {
    cluster = await TestCluster.make({ nodes: 3 });
    before = process.env['CHORALE_RUN_DIR'];
    process.env['CHORALE_RUN_DIR'] = cluster.runDirectory;
  });
  afterEach(async () => {
    if (before === undefined) delete process.env['CHORALE_RUN_DIR'];
    else process.env['CHORALE_RUN_DIR'] = before;
    await cluster.close();
  });

  const add = (text: string): void =>
    writeFileSync(cluster.configFile(1), `${readFileSync(cluster.configFile(1), 'utf8')}${text}\n`);
  const ownPort = (): number => Number(/mcastport: (\d+)/.exec(readFileSync(cluster.configFile(1), 'utf8'))![1]);
  const check = (instance: string | undefined = 'n1'): Promise<CheckResult> =>
    checkConfiguration(cluster.configFile(1), instance);
  const fails = async (exitCode: number, ...texts: RegExp[]): Promise<void> => {
    const { exitCode: found, lines } = await check();
    expect(found, lines.join('\n')).to.equal(exitCode);
    expect(lines).to.have.length(texts.length);
    for (const [i, text] of texts.entries()) expect(lines[i]).to.match(text);
  };

  it('makes nothing, and finds good what starts', async () => {
    writeFileSync(join(cluster.directory, 'own.js'), PLUGIN);
    add('service {\nname: ./own.js\nver: 3\n}\nquorum {\nprovider: corosync_votequorum\nexpected_votes_tracking: 1\n}');
    const files = readdirSync(cluster.directory, { recursive: true });
    const { exitCode, lines } = await check();
    expect(lines).to.have.length(1);
    expect({ exitCode, line: lines[0] }).to.deep.equal({
      exitCode: 0,
      line: `${cluster.configFile(1)}: good: 3 nodes over udpu; this is node 1 (127.0.0.1)`,
    });
    expect(readdirSync(cluster.directory, { recursive: true })).to.deep.equal(files);
  });

  it('warns of nodes on several machines without a quorum provider', async () => {
    writeFileSync(cluster.configFile(1), readFileSync(cluster.configFile(1), 'utf8').replace('127.0.0.3', '192.0.2.3'));
    expect((await check()).lines.join('\n')).to.match(/warning: there is no quorum provider/);
    add('quorum {\nprovider: corosync_votequorum\n}');
    expect((await check()).lines.join('\n')).to.not.match(/quorum provider/);
  });

  it('warns of nodes on several machines that rely on the default of secauth', async () => {
    const text = readFileSync(cluster.configFile(1), 'utf8').replace('127.0.0.3', '192.0.2.3');
    writeFileSync(cluster.configFile(1), text);
    expect((await check()).lines.join('\n')).to.match(/warning: .*totem.secauth is not set/);
    writeFileSync(cluster.configFile(1), text.replace('totem {', 'totem {\nsecauth: off'));
    expect((await check()).lines.join('\n')).to.not.match(/secauth/);
  });

  it('what is wrong with a file of a plugin, with which the node starts all the same', async () => {
    writeFileSync(join(cluster.directory, 'amf.json'), '{\n  "applications": { "shop": { "colour": "red" } }\n}\n');
    add('service {\nname: chorale/amf\n}');
    const { exitCode, lines } = await check();
    expect(exitCode, lines.join('\n')).to.equal(0);
    expect(lines[0]).to.match(/^warning: service amf: amf\.json:2: .*colour/);
  });

  it('a log file whose folder is missing, also of a subsystem, and one that is a folder', async () => {
    add('logging {\nto_logfile: yes\nlogfile: /nowhere/a.log\nlogger_subsys {\nsubsys: TOTEM\nlogfile: /tmp\n}\n}');
    await fails(
      7,
      /log file \/nowhere\/a\.log cannot be written: .*ENOENT/,
      /log file \/tmp cannot be written: .*directory/,
    );
  });

  it('a key file that is missing, once, and what else is wrong', async () => {
    add('totem {\ncrypto_cipher: aes256-gcm\nkeyfile: /nowhere/key\n}');
    await fails(8, /key file \/nowhere\/key cannot be read: .*ENOENT/);
    const other = createSocket('udp4').bind(ownPort(), '127.0.0.1');
    await once(other, 'listening');
    try {
      await fails(8, /key file/, new RegExp(`${ownPort()}`));
    } finally {
      other.close();
    }
  });

  it('a state directory that is missing, or no directory', async () => {
    rmSync(cluster.stateDirectory(1), { recursive: true });
    await fails(16, /state directory .*state-1 cannot be used: .*ENOENT/);
    writeFileSync(cluster.stateDirectory(1), '');
    await fails(16, /state directory .*state-1 cannot be used: .*not a directory/);
  });

  it('a run directory that is none', async () => {
    writeFileSync(cluster.runDirectory, '');
    await fails(17, /pid file .* cannot be locked: .*CHORALE_RUN_DIR/);
  });

  it('a plugin that is missing, and one of another version', async () => {
    add('service {\nname: ./own.js\nver: 7\n}');
    await fails(20, /there is no plugin at .*own\.js/);
    writeFileSync(join(cluster.directory, 'own.js'), PLUGIN);
    await fails(20, /asks for version 7 of service own, plugin own has version 3/);
  });

  it('two plugins that cannot be together', async () => {
    for (const name of ['a', 'b']) writeFileSync(join(cluster.directory, `${name}.js`), PLUGIN);
    add('service {\nname: ./a.js\n}\nservice {\nname: ./b.js\n}');
    await fails(20, /service id 40 of plugin own is already used by plugin own/);
  });

  it('a port that is taken', async () => {
    const port = ownPort();
    const taker = createSocket('udp4').bind(port, '127.0.0.1');
    await once(taker, 'listening');
    await fails(1, new RegExp(`${port}`));
    taker.close();
  });

  it('nothing that the running daemon of this name has', async () => {
    mkdirSync(cluster.runDirectory, { mode: 0o700 });
    const addon = fileURLToPath(new URL('../../../native/build/Release/chorale.node', import.meta.url));
    const script = `console.log(require(${JSON.stringify(addon)}).lockPidFile(${JSON.stringify(cluster.pidFile(1))}).locked);
      process.stdin.resume();`;
    const daemon = spawn(process.execPath, ['-e', script], { stdio: ['pipe', 'pipe', 'inherit'] });
    await once(daemon.stdout, 'data');
    const port = ownPort();
    const taker = createSocket('udp4').bind(port, '127.0.0.1');
    await once(taker, 'listening');
    const { exitCode, lines } = await check();
    taker.close();
    daemon.stdin.end();
    await endOf(daemon);
    expect(exitCode, lines.join('\n')).to.equal(0);
    expect(lines[0]).to.match(new RegExp(`: good: .*, which runs with pid ${daemon.pid}$`));
    expect((await check()).lines[0]).to.match(/: good: .*\(127\.0\.0\.1\)$/);
  });

  it('a name that no node has', async () => {
    const { exitCode, lines } = await check('n9');
    expect(exitCode).to.equal(8);
    expect(lines).to.have.length(1);
    expect(lines[0]).to.match(/no node of the nodelist has the name "n9" that -i gives \(n1, n2, n3\)/);
  });

  it('doubts what the start would go on without', async () => {
    add('system {\ninstance: n9\nflight_recorder: /nowhere/recording\n}');
    const { exitCode, lines } = await checkConfiguration(cluster.configFile(1), undefined);
    expect(exitCode).to.equal(0);
    expect(lines[1]).to.match(/^warning: the flight recorder cannot write \/nowhere\/recording: .*ENOENT/);
    expect(lines[0]).to.match(/^warning: .*system\.instance: no node .* has the name "n9" .*, so this is node 1/);
  });

  it('all of it at once, and the name of a service that another daemon has', async () => {
    mkdirSync(cluster.runDirectory, { mode: 0o700 });
    const taker = createServer().listen(join(cluster.runDirectory, 'choraled-n1.cpg'));
    await once(taker, 'listening');
    rmSync(cluster.stateDirectory(1), { recursive: true });
    await fails(16, /state directory/, /clients of service cpg cannot be served at .*: corosync or another choraled/);
    taker.close();
  });
});

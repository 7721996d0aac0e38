import { mkdirSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { needsLab } from '../interop/lab.js';
import { eventually } from '../../support/wait.js';
import { CHORALE, Host, PROJECT, ROOT } from './host.js';

const NODES = [1, 2];
const SECRET = 'tulip-7';
const SETTINGS = `service_settings {\norders {\npin: ${SECRET}\n}\n}\n`;
const SERVICE = join(PROJECT, 'dist/spec-tests/core/features/coordination/defined/counter.js');
const REMEDY = '"secauth: off"';

describe('a ring on a network without a key', function () {
  needsLab(this);
  this.timeout(120_000);
  let host: Host;
  const fileOf = (node: number): string => join(host.directory, `n${node}/corosync.conf`);
  const textOf = (node: number): string => readFileSync(fileOf(node), 'utf8');
  const edit = (node: number, from: string | RegExp, to: string) =>
    host.write(`n${node}/corosync.conf`, textOf(node).replace(from, to));
  const run = (node: number, ...words: string[]) => host.run(ROOT, [...CHORALE, '-i', `n${node}`, ...words]);
  const must = (node: number, ...words: string[]) => host.chorale('-i', `n${node}`, ...words);
  const push = (text: string, ...more: string[]) => run(1, 'config', 'push', host.write('new.conf', text), ...more);
  const status = async (node: number) => (await run(node, 'status')).text;
  const start = () => Promise.all(NODES.map((node) => host.daemon(fileOf(node))));
  const refused = async (command: ReturnType<typeof run>, cause: string): Promise<void> => {
    const { code, text } = await command;
    expect(code, text).to.not.equal(0);
    expect(text).to.include(cause).and.include(REMEDY).and.not.include(SECRET);
  };

  before(async () => {
    await (host = new Host()).boot();
    const nodes = NODES.map((id) => `node {\nnodeid: ${id}\nname: n${id}\nring0_addr: 192.0.2.${id}\n}\n`).join('');
    for (const id of NODES) {
      await host.run(ROOT, ['ip', 'address', 'add', `192.0.2.${id}/32`, 'dev', 'lo']);
      mkdirSync(join(host.directory, `n${id}/state`), { recursive: true });
      host.write(
        `n${id}/corosync.conf`,
        `totem {\nversion: 2\ncluster_name: test\nconfig_version: 1\ntoken: 10000\n}\nnodelist {\n${nodes}}
quorum {\nprovider: corosync_votequorum\n}\nlogging {\nto_stderr: yes\nto_syslog: no\n}\nservice {\nname: chorale/amf\n}
system {\ninstance: n${id}\nstate_dir: ${host.directory}/n${id}/state\nsched_rr: no\nrehearsal: no\nmanage_config: yes\n}\n`,
      );
    }
    await start();
  });
  after(() => host?.close());

  it('serves the map, and takes a harmless push', async () => {
    await must(1, 'map', 'set', 'a', '1');
    const { code, text } = await push(textOf(1).replace('token: 10000', 'token: 11000'));
    expect(code, text).to.equal(0);
    expect(textOf(2)).to.include('token: 11000');
  });

  it('runs AMF, and refuses a command that would carry a definition', async () => {
    expect(await status(1)).to.not.include('runs without');
    await refused(run(1, 'amf', 'add', 'shop', 'ocf:heartbeat:Dummy', `pin=${SECRET}`), 'not encrypted');
  });

  it('sends no secret and no code, not even with --force', async () => {
    await refused(push(textOf(1) + SETTINGS, '--force'), 'service_settings');
    await refused(push(`${textOf(1)}service {\nname: ${SERVICE}\n}\n`, '--force'), 'service.name');
    await refused(run(1, 'service', 'deploy', SERVICE), 'not encrypted');
  });

  it('stores none from a member that trusts the network', async () => {
    edit(1, 'version: 2\n', 'version: 2\nsecauth: off\n');
    await must(1, 'reload');
    await refused(push(textOf(1) + SETTINGS, '--force'), 'service_settings');
    await refused(push(textOf(1), '--force'), 'totem.secauth');
    const directory = join(host.directory, 'n2');
    for (const name of readdirSync(directory).filter((one) => one !== 'state'))
      expect(readFileSync(join(directory, name), 'utf8')).to.not.include(SECRET);
  });

  it('carries all that once each node has "secauth: off", and keeps that line while it needs it', async () => {
    edit(2, 'version: 2\n', 'version: 2\nsecauth: off\n');
    await must(2, 'reload');
    await must(1, 'service', 'deploy', SERVICE);
    await must(1, 'service', 'call', 'counter', 'add');
    const { code, text } = await push(textOf(1) + SETTINGS);
    expect(code, text).to.equal(0);
    for (const node of NODES) edit(node, 'secauth: off\n', '');
    await refused(run(1, 'reload'), 'could not go on');
  });

  it('runs a stored deployment, and takes another when all members have a key', async () => {
    await Promise.all(NODES.map((node) => must(node, 'leave')));
    await start();
    await must(1, 'service', 'call', 'counter', 'add');
    const key = join(host.directory, 'key');
    await host.chorale('keygen', '-k', key);
    edit(1, 'version: 2\n', `version: 2\nsecauth: on\nkeyfile: ${key}\n`);
    await must(1, 'reload');
    expect((await run(1, 'service', 'deploy', SERVICE)).text).to.include('until all members have loaded the key');
    edit(2, 'version: 2\n', `version: 2\nsecauth: on\nkeyfile: ${key}\n`);
    await must(2, 'reload');
    await eventually('the counter', async () => (await run(1, 'service', 'deploy', SERVICE)).code === 0, 30_000);
  });

  it('stays encrypted after a refused reload without the key', async () => {
    for (const node of NODES) edit(node, /secauth: on\nkeyfile.*\n/, '');
    for (const node of NODES) await refused(run(node, 'reload'), 'could not go on');
    for (const node of NODES) expect(await status(node)).to.match(/encryption +aes256\/sha256, key \w+\n/);
  });
});

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { CommandError } from '../../../core/client/command/context.js';
import { testProgram, type TestProgram } from './program.js';

const NODES = ['127.0.0.1', '127.0.0.2', '127.0.0.3'].map(
  (address, index) => `node {\nring0_addr: ${address}\nnodeid: ${index + 1}\nname: n${index + 1}\n}\n`,
);
const text = (totem = '', nodes = NODES, rest = ''): string =>
  `totem {\nversion: 2\ntransport: udpu\n${totem}\n}\nnodelist {\n${nodes.join('')}}\nquorum {\nprovider: corosync_votequorum\n}\n${rest}`;

describe('cli: chorale config', () => {
  let directory: string;
  before(() => (directory = mkdtempSync(join(tmpdir(), 'chorale-config-'))));
  after(() => rmSync(directory, { recursive: true }));

  /** Writes each text to a file and runs the command on them. */
  const config = async (texts: readonly string[], ...options: string[]): Promise<TestProgram> => {
    const program = testProgram();
    const files = texts.map((content, index) => {
      const file = join(directory, `${index}.conf`);
      writeFileSync(file, content);
      return file;
    });
    await program.run('config', ...options, ...files);
    return program;
  };
  const refusal = (texts: readonly string[]): Promise<CommandError> =>
    config(texts).then(
      () => expect.fail('it was taken'),
      (error: unknown) => error as CommandError,
    );

  it('prints what is in effect, computed values and defaults included', async () => {
    const { out, err, exitCodes } = await config([text('tokn: 5')]);
    expect(out).to.include.members([
      'totem.token = 3650',
      'totem.consensus = 4380',
      'totem.tokn = 5',
      'nodelist.node(3).ring0_addr = 127.0.0.3',
      'quorum.expected_votes = 3',
      'logging.to_syslog = yes',
      'system.state_dir = /var/lib/chorale',
    ]);
    expect(err.join('\n')).to.contain('did you mean "totem.token"?');
    expect(exitCodes).to.deep.equal([]);
  });

  it('prints it for programs', async () => {
    const { out, err } = await config([text('config_version: 18446744073709551615\ncluster_name: shop')], '--json');
    const { nodeId, settings, warnings } = JSON.parse(out.join('')) as Record<string, Record<string, unknown>>;
    expect({ nodeId, warnings, err }).to.deep.equal({ nodeId: 1, warnings: [], err: [] });
    expect(settings).to.include({
      'totem.token': 3650,
      'totem.cluster_name': 'shop',
      'totem.config_version': '18446744073709551615',
    });
  });

  it('reads the file of another host, and shows no secret', async () => {
    const elsewhere = NODES.map((node) => node.replace('127.0.0', '198.51.100'));
    const { out, err } = await config([text('Key: hunter2\nkey: hunter2', elsewhere)]);
    expect(out).to.include('nodelist.node(1).ring0_addr = 198.51.100.1');
    expect(err.join('\n')).to.contain('no node is this host');
    expect([...out, ...err].join('\n')).to.not.contain('hunter2');
  });

  it('finds files alike that differ in comments, order and defaults written out', async () => {
    const [first, second, third] = NODES as [string, string, string];
    const other = `# by hand\n${text('token: 3000\nwindow_size: 50', [third, first, second], 'logging {\nto_syslog: on\n}\n')}`;
    const { out, exitCodes } = await config([text(), other]);
    expect(out).to.deep.equal([]);
    expect(exitCodes).to.deep.equal([]);
    expect(JSON.parse((await config([text(), other], '--json')).out.join(''))).to.include({ same: true });
  });

  it('prints what differs in effect, and ends as diff does', async () => {
    const texts = [text('window_size: 60'), text('window_size: 70\njoin: 50', NODES.slice(0, 2))];
    const { out, exitCodes } = await config(texts);
    expect(exitCodes).to.deep.equal([1]);
    expect(out.slice(0, 2)).to.deep.equal([`--- ${directory}/0.conf`, `+++ ${directory}/1.conf`]);
    expect(out).to.include.members(['-totem.window_size = 60', '+totem.window_size = 70', '-totem.token = 3650']);
    expect(out).to.include.members([
      '+totem.token = 3000',
      '-nodelist.node(3).name = n3',
      '-quorum.expected_votes = 3',
    ]);
    expect(out.join('\n')).to.not.contain('join');
    const json = JSON.parse((await config(texts, '--json')).out.join('')) as { same: boolean; differences: unknown[] };
    expect(json.same).to.equal(false);
    expect(json.differences).to.deep.include({ key: 'totem.window_size', before: 60, after: 70 });
    expect(json.differences).to.deep.include({ key: 'nodelist.node(3).name', before: 'n3', after: null });
  });

  it('says what is wrong with a file, and ends with 2 where it compares', async () => {
    const alone = await refusal([text('token: x')]);
    expect(alone.exitCode).to.equal(1);
    expect(alone.message).to.match(/0\.conf:4: totem\.token: "x": must be/);
    expect((await refusal([text(), text('token: x')])).exitCode).to.equal(2);
    expect((await refusal([text(), text(), text()])).exitCode).to.equal(2);
  });

  it('prints a corosync.conf as a cluster.conf, and that as a corosync.conf', async () => {
    const program = testProgram();
    const file = join(directory, 'convert');
    writeFileSync(file, text('cluster_name: shop'));
    await program.run('config', 'convert', file);
    expect(program.out).to.include('<cluster name="shop">');
    expect(program.err).to.have.length(1);
    expect(program.err[0]).to.contain('becomes quorum_cman');
    writeFileSync(file, program.out.splice(0).join('\n'));
    await program.run('config', 'convert', file);
    expect(program.out).to.include.members(['\tcluster_name: shop', '\t\tring0_addr: 127.0.0.3']);
  });
});

import { once } from 'node:events';
import { constants, existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect } from 'chai';
import { openCpg } from '../../../core/services/cpg/client/index.js';
import { instancePath } from '../../../core/client/protocol/socket-path.js';
import { packed, wordsIn } from '../../../plugins/cman/ccs/words.js';
import { Lines } from '../../core/cli/lines.js';
import { CHORALE, CHORALED, TestCluster, run, start, type Running, type TestDaemon } from '../../core/cli/processes.js';
import { eventually } from '../../support/wait.js';
import { fencedQuery, writeAgent, writeClusterConf } from './daemons.js';

const PASSWORD = 'correct-horse';
const NEW_PASSWORD = 'battery-staple';

describe('fencing on real daemons', () => {
  let cluster: TestCluster;
  let daemons: TestDaemon[];
  let notifier: Running | undefined;
  const fileOf = (name: string): string => join(cluster.directory, name);
  const textOf = (name: string): string => readFileSync(fileOf(name), 'latin1');
  const output = async (id: number, ...args: string[]): Promise<string> => {
    const { stdout, stderr } = await cluster.command(id, ...args);
    return stdout + stderr;
  };

  beforeEach(async () => {
    cluster = await TestCluster.make({ nodes: 3, quorum: ['provider: corosync_votequorum'] });
    writeAgent(cluster.directory);
  });

  afterEach(async () => {
    if (notifier?.kill('SIGKILL')) await once(notifier, 'close');
    notifier = undefined;
    await cluster.close();
  });

  it('fences by a cluster.conf, notifies, and shows the password only to the agent and libccs', async () => {
    const configure = (version: number, password: string): void =>
      writeClusterConf(cluster, {
        version,
        node: (id) => `<fence><method name="power"><device name="pdu" port="${id}"/></method></fence>`,
        more: `<fence_daemon clean_start="1"/>
          <fencedevices><fencedevice name="pdu" agent="${fileOf('agent')}" ip="pdu" passwd="${password}"/></fencedevices>`,
      });
    const fifo = fileOf('cman-1/cluster/fenced_override');
    configure(1, PASSWORD);
    writeFileSync(fileOf('broken'), '');
    daemons = await cluster.formed();
    notifier = start(CHORALE, ['-i', 'n1', 'notify', '-f', '-o', '-n'], cluster.env);
    const notices = new Lines(notifier.stdout);
    await notices.find(/fence: pdu failing: .*login with \*\*\* denied/);
    await daemons[2]!.kill();
    await notices.find(/fence: n3 stuck: /);
    const status = await cluster.command(2, 'fence', 'status');
    expect(status.stdout).to.contain('fencing of n3 is stuck');
    expect(status.code).to.equal(4);
    await eventually('the FIFO', () => existsSync(fifo));
    expect(statSync(fifo).mode).to.equal(constants.S_IFIFO | 0o600);
    writeFileSync(fifo, 'nobody\n');
    await daemons[0]!.log.find(/fence_ack_manual is ignored: "nobody"/);
    const shown = await Promise.all([
      output(1, 'cmap', 'list'),
      output(1, 'dump'),
      output(1, 'config', cluster.configFile(1)),
    ]);
    expect(shown[0]).to.contain('"passwd":"***"');
    expect(shown[1]).to.contain('login with *** denied');
    expect(shown[2]).to.contain('fencedevices');
    const ccs = connect(fileOf('cman-1/chorale-ccs'));
    ccs.write(packed(['get', 'simple', '/cluster/fencedevices/fencedevice/@passwd']));
    expect(wordsIn(await buffer(ccs))).to.deep.equal(['ok', PASSWORD]);

    configure(2, NEW_PASSWORD);
    expect((await cluster.command(1, 'reload')).code).to.equal(0);
    rmSync(fileOf('broken'));
    await notices.find(/fence: n3 fenced: method power/);
    expect(textOf('switched')).to.equal(
      `port=3\nnodename=n3\naction=reboot\nagent=${fileOf('agent')}\nip=pdu\npasswd=${NEW_PASSWORD}\n`,
    );
    expect(await output(2, 'fence', 'history')).to.match(/n3 +fenced/);
    await eventually("the line in fenced's log", () => textOf('fenced-1.log').includes('fence n3 success'));

    expect(await fencedQuery(fileOf('cman-2/fenced_query_sock'), fileOf('cman-2/fenced.pid'))).to.equal('2 locked');

    expect((await cluster.command(1, 'leave')).code).to.equal(0);
    await daemons[0]!.ended();
    const replayed = await cluster.command(1, 'replay', '--plugins', fileOf('flight-1'));
    expect(replayed.code, replayed.stderr).to.equal(0);
    expect(textOf('flight-1')).to.contain('fencedevice');
    const logs = daemons.map(({ log }) => log.text);
    for (const text of [...shown, ...logs, status.stdout, notices.text, textOf('flight-1'), textOf('fenced-1.log')]) {
      for (const password of [PASSWORD, NEW_PASSWORD])
        expect(text.includes(password), text.slice(0, 80)).to.equal(false);
    }
  });

  it('checks a fencing section against the metadata, and follows the reloads that add and change it', async () => {
    const plain = [1, 2, 3].map((id) =>
      readFileSync(cluster.configFile(id), 'utf8').replace('token: 1000', 'token: 10000'),
    );
    const service = (id: number): string =>
      `service {\nname: chorale/fence\nrun_dir: ${cluster.stateDirectory(id)}\nsocket_prefix: ${fileOf(`fenced-${id}`)}\n}\n`;
    const configure = (parameters: string): void => {
      const node = (id: number): string =>
        `node {\nname: n${id}\nmethod {\ndevice {\nname: pdu\nport: ${id}\n}\n}\n}\n`;
      const device = `device {\nname: pdu\nagent: ${fileOf('agent')}\n${parameters}\n}\n`;
      const section = `fencing {\nclean_start: yes\n${device}${[1, 2, 3].map(node).join('')}}\n`;
      for (const id of [1, 2, 3]) writeFileSync(cluster.configFile(id), plain[id - 1]! + service(id) + section);
    };
    configure(`pasword: ${PASSWORD}\npower_wait: long`);
    const checked = await run(CHORALED, ['-t', ...cluster.daemonArguments(1)], cluster.env);
    expect(checked.stdout + checked.stderr)
      .to.contain('ignores the parameter pasword')
      .and.contain('device pdu: the parameter power_wait must be a number')
      .and.contain('needs the parameter ip')
      .and.not.contain(PASSWORD);
    expect(checked.code).to.equal(8);
    expect(await output(1, 'fence', 'describe', fileOf('agent'))).to.match(/^ip +string +required/m);
    expect(existsSync(fileOf('switched'))).to.equal(false);

    for (const id of [1, 2, 3]) writeFileSync(cluster.configFile(id), plain[id - 1]!);
    daemons = await cluster.formed();
    configure('ip: old');
    expect((await cluster.command(1, 'cfg', 'reload')).code).to.equal(0);
    await eventually('a domain with methods', async () => (await cluster.command(1, 'fence')).code === 0);
    configure(`ip: new\npasswd: ${PASSWORD}`);
    expect((await cluster.command(1, 'reload')).code).to.equal(0);
    expect(await output(1, 'cmap', 'get', 'fencing.document')).to.contain('"ip":"new","passwd":"***"');
    const cpg = await openCpg({ path: instancePath('n2', cluster.env) });
    try {
      await cpg.join('stonith-ng\0');
      await eventually('the warning', async () => (await output(1, 'fence')).includes("Pacemaker's fencer runs on n2"));
    } finally {
      cpg.close();
    }
    await daemons[2]!.kill();
    await daemons[0]!.log.find(/fence n3 success/);
    expect(textOf('switched')).to.match(
      /^port=3\nnodename=n3\naction=reboot\nagent=.*\nip=new\npasswd=correct-horse\n$/,
    );
    await daemons[1]!.kill();
    await eventually('the loss of n2', async () => (await output(1, 'fence')).includes('n2 is not fenced yet'));
    expect(await output(1, 'fence', 'ack', 'n2')).to.contain('This node is not quorate');
  });
});

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { messageOf } from '../../../core/base/errors.js';
import type { CommandContext } from '../../../core/client/command/command-io.js';
import { recover } from '../../../core/features/management/cli/recover.js';
import { instancePath } from '../../../core/client/protocol/socket-path.js';
import { openFence, type FenceStatus } from '../../../plugins/fence/index.js';
import { TestCluster, type TestDaemon } from '../../core/cli/processes.js';
import { eventually } from '../../support/wait.js';

const IDS = [1, 2, 3];
const AGENT = `#!/bin/sh
cd "$(dirname "$0")"
input=$(cat)
port=$(echo "$input" | sed -n 's/^port=//p')
case $input in
action=metadata) echo '<resource-agent name="agent"><parameters><parameter name="port"/></parameters>
  <actions><action name="reboot"/><action name="status"/><action name="monitor"/></actions></resource-agent>' ;;
*action=status*) if [ -e off$port ]; then exit 2; fi ;;
*action=reboot*) touch rebooted$port ;;
esac
`;

describe('fence: chorale recover', function () {
  this.timeout(180_000);
  let cluster: TestCluster;
  let daemons: TestDaemon[];
  const fileOf = (name: string): string => join(cluster.directory, name);

  async function until(what: string, holds: (status: FenceStatus) => boolean): Promise<void> {
    const client = await openFence({ path: instancePath('n1', cluster.env) });
    await eventually(what, async () => holds(await client.status()), 90_000).finally(() => client.close());
  }

  async function recoverWithoutAnswer() {
    const lines: string[] = [];
    const context = {
      io: { err: (line: string) => lines.push(line), out: () => undefined },
      daemon: () => ({ socket: instancePath('n1', cluster.env) }),
    } as unknown as CommandContext;
    const planner = () => Promise.reject(new Error('no answer'));
    const findPlanner = async (service: string) => (service === 'fence' ? planner : undefined);
    return { lines, failure: await recover(['n1'], { yes: true }, context, findPlanner).catch(messageOf) };
  }

  before(async () => {
    cluster = await TestCluster.make({ nodes: 3, quorum: ['provider: corosync_votequorum', 'wait_for_all: 1'] });
    writeFileSync(fileOf('agent'), AGENT, { mode: 0o755 });
    const nodes = IDS.map((id) => `node {\nname: n${id}\nmethod {\ndevice {\nname: pdu\nport: ${id}\n}\n}\n}\n`);
    const section = `fencing {\ndevice {\nname: pdu\nagent: ${fileOf('agent')}\n}\n${nodes.join('')}}\n`;
    for (const id of IDS) {
      const plain = readFileSync(cluster.configFile(id), 'utf8').replace('token: 1000', 'token: 10000');
      const service = `service {\nname: chorale/fence\nrun_dir: ${cluster.stateDirectory(id)}\nsocket_prefix: ${fileOf(`fenced-${id}`)}\n}\n`;
      writeFileSync(cluster.configFile(id), plain + service + section);
    }
    daemons = await cluster.formed();
  });
  after(() => cluster.close());

  it('leaves a node off that its device reports as off, and goes on beside one that may still run, or without an answer, only with --force', async () => {
    await until(
      'evidence',
      ({ mayStartWork, nodes }) => mayStartWork && nodes.every(({ methods }) => methods[0]!.evidence === 'on'),
    );
    // n3 goes last, so that no quorate ring can fence it before the recovery.
    await Promise.all([daemons[1]!.kill(), daemons[2]!.kill()]);
    await until('the loss', ({ nodes }) => nodes.filter(({ isOnRing }) => isOnRing).length === 1);
    writeFileSync(fileOf('off3'), '');
    const refused = await cluster.command(1, 'recover', 'n1', '--yes');
    expect(refused.code).to.equal(1);
    expect(refused.stderr).to.match(/reports n2 as off.*nothing was changed.*--force/s);
    await until('no quorum', ({ quorate }) => !quorate);
    const unasked = await recoverWithoutAnswer();
    expect(unasked.failure).to.match(/nothing was changed.*--force/);
    expect(unasked.lines.at(-1)).to.match(/Service fence cannot be asked .*no answer/);
    await until('no quorum', ({ quorate }) => !quorate);
    const { code, stderr } = await cluster.command(1, 'recover', 'n1', '--yes', '--force');
    expect(code, stderr).to.equal(0);
    await until('the takeover', ({ mayStartWork }) => mayStartWork);
    expect(IDS.filter((id) => existsSync(fileOf(`rebooted${id}`)))).to.deep.equal([2]);
    expect(stderr).to.contain('No fence method reports n2 as off').and.not.contain('reports n3');
  });
});

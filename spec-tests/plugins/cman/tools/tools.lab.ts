import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { TestCluster, run } from '../../../core/cli/processes.js';
import { CHECKOUT } from '../../../support/program-file.js';
import { eventually } from '../../../support/wait.js';
import { typed } from './run.js';

const AGENT = `#!/bin/sh
case "$(cat) $*" in
  *metadata*) echo '<resource-agent name="fence_test"><parameters><parameter name="plug"/></parameters><actions>
    <action name="reboot"/><action name="on"/><action name="status"/><action name="metadata"/></actions></resource-agent>' ;;
  *action=status* | *action=on* | *action=monitor*) ;;
  *) [ -e "$0.works" ] ;;
esac`;
const SCRIPT =
  '#!/bin/sh\ncase $1 in start) touch "$0.on" ;; stop) rm -f "$0.on" ;; status) [ -e "$0.on" ] || exit 3 ;; esac';

describe("the suite's commands on real daemons", () => {
  let cluster: TestCluster;
  const fileOf = (name: string): string => join(cluster.directory, name);
  const on = (id: number, line: string) => typed(line, join(cluster.runDirectory, `choraled-n${id}.sock`));
  const prints = async (id: number, line: string, ...expected: [number, string, string?]): Promise<void> => {
    expect(await on(id, line), line).to.deep.equal([expected[0], expected[1], expected[2] ?? '']);
  };

  before(async () => {
    cluster = await TestCluster.make({ nodes: 2 });
    const [, port] = /port: (\d{4,})/.exec(readFileSync(cluster.configFile(1), 'utf8'))!;
    writeFileSync(fileOf('fence_test'), AGENT, { mode: 0o755 });
    writeFileSync(fileOf('script'), SCRIPT, { mode: 0o755 });
    const nodes = [1, 2].map(
      (id) => `<clusternode name="n${id}" ring0_addr="127.0.0.${id}" nodeid="${id}">
        <fence><method name="power"><device name="pdu" plug="${id}"/></method></fence></clusternode>`,
    );
    for (const id of [1, 2]) {
      const own = fileOf(`own-${id}`);
      mkdirSync(own);
      const text = `<cluster name="shop" config_version="1">
        <cman transport="udpu" port="${port}" two_node="1" expected_votes="1"/>
        <clusternodes>${nodes.join('')}</clusternodes>
        <fence_daemon post_join_delay="600"/>
        <fencedevices><fencedevice name="pdu" agent="${fileOf('fence_test')}"/></fencedevices>
        <logging to_stderr="yes" to_syslog="no" to_logfile="no"/>
        <service name="chorale/cman" run_dir="${own}"/>
        <service name="chorale/fence" run_dir="${own}" socket_prefix="tools-${port}-${id}"/>
        <service name="chorale/rgmanager" run_dir="${own}"/>
        <system state_dir="${cluster.stateDirectory(id)}" sched_rr="no" rehearsal="no"/>
        <rm><service name="web" autostart="0"><script name="one" file="${fileOf('script')}"/></service></rm>
      </cluster>`;
      writeFileSync(cluster.configFile(id), text);
    }
    await cluster.formed();
    await eventually('both managers', async () => {
      const { stdout } = await cluster.command(1, 'rgmanager', 'status', '--json');
      return stdout.match(/"state":"ready"/g)?.length === 2;
    });
  });
  after(() => cluster.close());

  it("the package's program reaches the daemon", async () => {
    const env = { CHORALE_SOCKET: join(cluster.runDirectory, 'choraled-n2.sock') };
    const ended = await run(join(CHECKOUT, 'packaging/cman/clustat.js'), ['-I'], env);
    expect(ended).to.deep.equal({ code: 0, stdout: '0x00000002\n', stderr: '' });
  });

  // Each goes on from where the one before it has left the cluster.

  it('clusvcadm controls a service, and clustat shows it', async () => {
    const running = (name: string): string => `Success\nservice:web is now running on ${name}\n`;
    expect((await on(1, 'clustat -s web'))[0]).to.equal(119);
    await prints(2, 'clusvcadm -e web', 0, `Local machine trying to enable service:web...${running('n2')}`);
    const closest = "'n1.example.com' not in membership list\nClosest match: 'n1'\n";
    await prints(
      2,
      'clusvcadm -r web -m n1.example.com',
      0,
      `${closest}Trying to relocate service:web to n1...${running('n1')}`,
    );
    await prints(1, 'clusvcadm -Z web', 0, 'Local machine freezing service:web...Success\n');
    await prints(1, 'clusvcadm -d web', 245, 'Local machine disabling service:web...Failure: Service is frozen\n');
    expect((await on(1, 'clustat'))[1]).to.match(/ n2 +2 Online, rgmanager\n[^]* service:web +n1 +started +\[Z\]\n$/);
    await prints(1, 'clusvcadm -qU web', 0, '');
    await prints(1, 'clusvcadm -l', 0, 'Resource groups locked\n');
    await prints(1, 'clusvcadm -S', 0, 'Resource groups locked\n');
    await prints(1, 'clusvcadm -u', 0, 'Resource groups unlocked\n');
  });

  it('cman_tool shows and changes the membership', async () => {
    expect((await on(1, 'cman_tool status'))[1])
      .to.include('\nQuorum: 1  \n')
      .and.include('\nFlags: 2node \n');
    await prints(1, 'cman_tool nodes -n n2 -F id,name,type,addr,votes,exp,state', 0, '2 n2 M 127.0.0.2 1 1 Member \n');
    await prints(1, 'cman_tool wait -q -t 60', 0, '');
    await prints(1, 'cman_tool expected -e 1', 0, '');
    await prints(1, 'cman_tool votes -v 999', 1, '', "cman_tool: can't set votes: Invalid argument\n");
    await prints(1, 'cman_tool join', 1, '', 'cman_tool: Node is already active\n');
    for (const file of [1, 2].map((id) => cluster.configFile(id)))
      writeFileSync(file, readFileSync(file, 'utf8').replace('config_version="1"', 'config_version="2"'));
    await prints(1, 'cman_tool version -r -S', 0, '');
    await prints(1, 'cman_tool version', 0, '6.2.0 config 2\n');
  });

  it('fence_tool leaves the fence domain only on a node without work', async () => {
    await prints(1, 'fence_tool leave', 1, '', 'fence_tool: cannot leave due to active systems\n');
    await prints(2, 'fence_tool leave -w 60', 0, '');
    await prints(2, 'fence_tool ls', 1, '');
    await prints(2, 'fence_tool join -q 60 -m 60 -w 60', 0, '');
    expect((await on(2, 'fence_tool ls'))[1]).to.match(/\nwait state {4}none\nmembers {7}1 2 \n\n$/);
  });

  it('fence_node reports a missing, a failed and a successful device', async () => {
    const line = `fence n2 dev 0.0 agent ${fileOf('fence_test')} result:`;
    await prints(1, 'fence_node n9', 2, '', 'fence n9 undefined\n');
    await prints(1, 'fence_node -U', 2, '', 'unfence n1 undefined\n');
    await prints(1, 'fence_node -v n2', 1, '', `${line} error from agent\nfence n2 failed\n`);
    writeFileSync(fileOf('fence_test.works'), '');
    await prints(1, 'fence_node -v n2', 0, '', `${line} success\nfence n2 success\n`);
  });
});

// @needs root /usr/lib/ocf/resource.d/heartbeat/Dummy
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { writeAgent } from '../../plugins/fence/daemons.js';
import { eventually } from '../../support/wait.js';
import { addressOf } from '../interop/lab-configuration.js';
import { Lab, needsLab, type Daemon } from '../interop/lab.js';

const CHORALE = fileURLToPath(new URL('../../../dist/core/cli/chorale.js', import.meta.url));
/** The state of AMF's agent. Each host has its own /run. */
const WEB = '/run/web';
const IDS = [1, 2];
/** Longer than `two_node_delay`, after which either half would have fenced the other. */
const CUT_MS = 12_000;

/** The resource manager runs `shop`, and AMF runs `web`. */
function configure(lab: Lab): void {
  writeAgent(lab.file(''));
  const script = `#!/bin/sh
cd ${lab.file('')}
file=runs-$(hostname)
case $1 in
  meta-data) echo '<resource-agent name="a"><parameters/><actions><action name="start" timeout="20"/>
    <action name="stop" timeout="20"/><action name="monitor" timeout="20" interval="1"/></actions></resource-agent>' ;;
  start) touch $file; echo "start $file" >>actions ;;
  stop) if rm $file 2>/dev/null; then echo "stop $file" >>actions; fi ;;
  monitor) test -e $file || exit 7 ;;
esac
`;
  mkdirSync(lab.file('resource.d/test'), { recursive: true });
  writeFileSync(lab.file('resource.d/test/shop'), script, { mode: 0o755 });
  writeFileSync(lab.file('actions'), '');
  const nodes = IDS.map(
    (id) => `<clusternode name="n${id}" ring0_addr="${addressOf(id)}" nodeid="${id}">
      <fence><method name="power"><device name="pdu" port="${id}"/></method></fence></clusternode>`,
  );
  const text = `<cluster name="lab" config_version="1">
    <cman transport="udpu" two_node="1" expected_votes="1"/><totem token="3000" secauth="off"/>
    <clusternodes>${nodes.join('')}</clusternodes>
    <fence_daemon post_fail_delay="0" post_join_delay="20" monitor_interval="0"/>
    <fencedevices><fencedevice name="pdu" agent="${lab.file('agent')}" ip="pdu"/></fencedevices>
    <logging to_stderr="yes" to_syslog="no" to_logfile="no"/><system sched_rr="no"/>
    <service name="chorale/amf"/>
    <rm ocf_root="${lab.file('')}"><service name="shop"><ocf name="shop" agent="ocf:test:shop"/></service></rm></cluster>`;
  writeFileSync(lab.file('cluster.conf'), text, { mode: 0o600 });
  const web = {
    nodes: ['n2', 'n1'],
    components: { web: { agent: 'ocf:heartbeat:Dummy', parameters: { state: WEB } } },
  };
  writeFileSync(lab.file('amf.json'), JSON.stringify({ applications: { web } }));
}

describe('a pair of daemons with frozen workloads', function () {
  needsLab(this);
  let lab: Lab;
  afterEach(() => lab.close());
  const actions = (): string[] => readFileSync(lab.file('actions'), 'utf8').split('\n').filter(Boolean);
  const chorale = (daemon: Daemon, ...words: string[]): string => daemon.exec(process.execPath, CHORALE, ...words);

  it('fences nobody while the link is cut, and fences again after the unfreeze', async () => {
    lab = new Lab({ nodes: 2, transport: 'udpu' });
    configure(lab);
    const daemons = IDS.map((id) =>
      Object.assign(lab.daemon(id, 'chorale'), { configuration: lab.file('cluster.conf') }).start(),
    );
    const [one, two] = daemons as [Daemon, Daemon];
    const starts = (): string[] =>
      [...actions(), ...daemons.map((daemon) => daemon.exec('stat', '-c', '%y', WEB))].filter(Boolean);
    await lab.oneRing();
    await eventually('both workloads', () => starts().length === 2);
    const before = starts();
    chorale(one, 'rgmanager', 'freeze', 'shop');
    chorale(one, 'amf', 'freeze', 'web');

    lab.split([1], [2]);
    for (const daemon of daemons)
      await eventually('the warning', () => chorale(daemon, 'status').includes('all workloads are frozen'));
    await sleep(CUT_MS);
    lab.heal();
    await lab.oneRing();
    await eventually('the end of the wait', () => !chorale(two, 'status').includes('all workloads are frozen'));
    chorale(two, 'rgmanager', 'unfreeze', 'shop');
    chorale(two, 'amf', 'unfreeze', 'web');
    await sleep(3000);
    expect(starts()).to.deep.equal(before);
    expect(existsSync(lab.file('switched')), 'a fencing').to.equal(false);

    lab.split([1], [2]);
    await eventually('a fencing', () => existsSync(lab.file('switched')));
  });
});

// @needs root /usr/lib/ocf/resource.d/heartbeat/anything
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { needsLab } from '../interop/lab.js';
import { eventually } from '../../support/wait.js';
import { Hosts } from '../../plugins/amf/tutorials/hosts.js';

const NODES = [1, 2, 3];
const PROGRAM = `#!/bin/sh
trap 'echo stop >>/srv/events; exit' TERM; echo start >>/srv/events; sleep 900 & wait`;
/** It never switches anything off, so no node takes over. */
const FENCE_AGENT = `#!/bin/sh
case "$(cat) $*" in
*metadata*) echo '<resource-agent name="fence_stuck"><parameters><parameter name="plug"/></parameters>
<actions><action name="reboot"/><action name="off"/><action name="status"/><action name="monitor"/></actions></resource-agent>' ;;
*action=reboot*|*action=off*) exit 1 ;;
esac`;

// The simulator has no process helper, which acts on an expired lease by itself.
describe("a fenced application, with init's leases on real daemons", function () {
  this.timeout(300_000);
  needsLab(this);
  const hosts = new Hosts();
  const events = async (): Promise<string> => (await hosts.exec(1, 'xargs </srv/events')).trim();
  const until = (script: string): Promise<unknown> =>
    eventually(script, async () => (await hosts.exec(1, `(${script}) >/dev/null || echo no`)) === '', 60_000);
  const setLinks = (state: string) => Promise.all(NODES.map((node) => hosts.exec(node, `ip link set eth0 ${state}`)));

  before(async () => {
    await hosts.start(NODES.length);
    for (const [name, text] of Object.entries({ program: PROGRAM, fence_stuck: FENCE_AGENT }))
      await hosts.exec(1, `install /dev/stdin /srv/bin/${name} <<'END'\n${text}\nEND`);
    const settings = '--set system.sched_rr=no --set system.busy_poll=0 --set logging.to_syslog=no';
    const joins = (await hosts.exec(1, `chorale init shop --link 10.77.0.1 ${settings}`)).match(/chorale join .*/g)!;
    for (const node of [2, 3]) await hosts.exec(node, joins[node - 2]!);
    await hosts.exec(1, 'chorale amf add shop ocf:heartbeat:anything binfile=/srv/bin/program --nodes n1');
    await hosts.exec(1, 'chorale fence add pdu fence_stuck --plug n1=1 --plug n2=2 --plug n3=3; chorale fence check');
  });
  after(() => hosts.close());

  it('keeps its process through an outage of two seconds', async () => {
    await setLinks('down');
    await sleep(2000);
    await setLinks('up');
    // Beyond `quorum_loss_delay`.
    await sleep(11_000);
    await hosts.exec(1, 'pgrep -x program');
    expect(await events()).to.equal('start');
  });

  it('is stopped by its agent in a long outage, and starts afterwards', async () => {
    await setLinks('down');
    await until('! pgrep -x program');
    await setLinks('up');
    await until("pgrep -x program && chorale amf | grep 'assigned'");
    expect(await events()).to.equal('start stop start');
  });

  it('is killed if its daemon hangs', async () => {
    await hosts.exec(1, 'kill -STOP $(cat /run/chorale/choraled.pid)');
    await until('! pgrep -x program');
  });
});

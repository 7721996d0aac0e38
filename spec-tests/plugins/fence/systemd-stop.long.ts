// @needs root systemd-nspawn fence_apc telnet
import { expect } from 'chai';
import { needsLab } from '../../system/interop/lab.js';
import { OUTSIDE_ADDRESS } from '../../system/workloads/rack/managers.js';
import { Rack } from '../../system/workloads/rack/rack.js';
import { eventually } from '../../support/wait.js';

describe('fence: an executor under the shipped systemd unit', function () {
  this.timeout(600_000);
  needsLab(this);
  let rack: Rack;
  before(() => (rack = new Rack([1, 2])).start(OUTSIDE_ADDRESS));
  after(() => rack.close());

  it("finishes a reboot that outlasts the unit's TimeoutStopSec", async () => {
    const exec = (line: string): Promise<string> => rack.hosts.exec(1, line);
    const init = 'chorale init shop --link 10.77.0.1 --set totem.host_timeout=4000 --set system.sched_rr=no';
    await rack.hosts.exec(2, /chorale join .*/.exec(await exec(init))![0]);
    const device = `fence_apc ip=${OUTSIDE_ADDRESS} username=admin power_wait=30 --password-file pdu.txt`;
    await exec(`chorale fence add pdu ${device} --plug n1=1 --plug n2=2`);
    await exec('systemd-run chorale fence node n2');
    await eventually('the power cut', () => rack.switchedOff.length > 0, 120_000);
    await exec('systemctl stop choraled');
    expect(rack.fenced).to.deep.equal([2]);
    expect(await exec('systemctl show choraled -P Result')).to.equal('success\n');
  });
});

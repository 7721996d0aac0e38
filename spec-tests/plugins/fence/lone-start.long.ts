// @needs root
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { addressOf } from '../../system/interop/lab-configuration.js';
import { Lab, needsLab, type Daemon } from '../../system/interop/lab.js';
import { needsReleases, releasedDaemon } from '../../system/released/builds.js';
import { OLDEST_SUPPORTED_RELEASE } from '../../system/released/releases.js';
import { eventually } from '../../support/wait.js';
import { writeAgent } from './daemons.js';

const RELEASE = OLDEST_SUPPORTED_RELEASE.commit;
const IDS = [1, 2];

function configure(lab: Lab): void {
  writeAgent(lab.file(''));
  const nodes = IDS.map(
    (id) => `<clusternode name="n${id}" ring0_addr="${addressOf(id)}" nodeid="${id}">
      <fence><method name="power"><device name="pdu" port="${id}"/></method></fence></clusternode>`,
  );
  const text = `<cluster name="lab" config_version="1">
    <cman transport="udpu" two_node="1" expected_votes="1"/><totem token="5000" secauth="off"/>
    <clusternodes>${nodes.join('')}</clusternodes>
    <fence_daemon post_join_delay="120" monitor_interval="0"/>
    <fencedevices><fencedevice name="pdu" agent="${lab.file('agent')}" ip="pdu"/></fencedevices>
    <logging to_stderr="yes" to_syslog="no" to_logfile="no"/><system sched_rr="no"/>
    <service name="chorale/cman"/><service name="chorale/fence"/><service name="chorale/amf"/></cluster>`;
  writeFileSync(lab.file('cluster.conf'), text, { mode: 0o600 });
  writeFileSync(lab.file('work'), `#!/bin/sh\nhostname >>${lab.file('starts')}\nexec sleep 1000\n`, { mode: 0o755 });
  writeFileSync(lab.file('starts'), '');
  const app = {
    model: '2n',
    nodes: IDS.map((id) => `n${id}`),
    components: { work: { command: lab.file('work') } },
    instances: { one: { work: { all: { type: 'work' } } } },
  };
  writeFileSync(lab.file('amf.json'), JSON.stringify({ applications: { app } }));
}

describe('a restarted daemon that has quorum before it hears its peer', function () {
  needsLab(this);
  needsReleases(RELEASE);
  let lab: Lab;
  afterEach(() => lab.close());
  const starts = (): string[] => readFileSync(lab.file('starts'), 'utf8').match(/\S+/g) ?? [];

  for (const release of ['this release', OLDEST_SUPPORTED_RELEASE.version]) {
    it(`leaves the work on a peer of ${release}, and takes it over when that stops`, async () => {
      lab = new Lab({ nodes: 2, transport: 'udpu' });
      configure(lab);
      const [one, two] = IDS.map((id) =>
        Object.assign(lab.daemon(id, 'chorale'), { configuration: lab.file('cluster.conf') }),
      ) as [Daemon, Daemon];
      if (release === OLDEST_SUPPORTED_RELEASE.version) two.program = releasedDaemon(RELEASE);
      for (const daemon of [one, two]) daemon.start();
      await eventually('work', () => starts().length > 0);
      await one.stop();
      await eventually('work on node 2', () => starts().at(-1) === 'n2');
      const before = starts();

      lab.split([1], [2]);
      const from = one.output.count;
      one.start();
      await one.output.find(/n2.*has not joined since the cluster started/, from, one.name);
      lab.heal();
      await lab.oneRing();
      // As a victim, node 2 would hold up the work of node 1 for all of post_join_delay.
      await one.output.find(/AMF node n1 is up/, from, one.name);
      await two.stop();
      await eventually('the takeover', () => starts().at(-1) === 'n1');
      expect(starts()).to.deep.equal([...before, 'n1']);
      expect(existsSync(lab.file('switched')), 'a fencing').to.equal(false);
    });
  }
});

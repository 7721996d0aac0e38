// @parts 4
// @needs root systemd-nspawn pg_ctlcluster fence_apc telnet corosync-qdevice corosync-qnetd
import { expect } from 'chai';
import { needsLab } from '../interop/lab.js';
import { NAMES } from './rack/applications.js';
import { Cluster } from './rack/cluster.js';
import { FAULTS, repair, type Fault } from './rack/faults.js';
import { Judge } from './rack/judge.js';
import { AMF, RESOURCE_MANAGER } from './rack/managers.js';

/** Longer than a crashing program lives. */
const STABLE_MS = 5000;
const OUTAGE = /running nowhere|clients cannot reach/;

async function survives(cluster: Cluster, fault: Fault): Promise<void> {
  const { victims } = fault;
  const healthy = NAMES.filter((name) => !victims.includes(name));
  const { host } = await cluster.placeOf(victims[0]!);
  const observer = cluster.othersThan(host)[0]!;
  await cluster.moveTo(host, [...victims]);
  await cluster.moveTo(fault.host === undefined ? host : observer, healthy);
  const stateOfHealthy = () =>
    Promise.all(
      healthy.map(async (name) => ({
        name,
        ...(await cluster.placeOf(name)),
        since: cluster.clients.get(name)!.since,
      })),
    );
  const before = await stateOfHealthy();
  const earlier = fault.host === undefined ? [] : await cluster.warnings(observer);
  cluster.fenced.length = 0;

  // A warning of an earlier fault does not count. While a ring forms, the status can only warn of the lost host.
  const judge = new Judge(cluster, observer, (warning, name) =>
    fault.host === undefined ? warning.includes(name) && OUTAGE.test(warning) : !earlier.includes(warning),
  );
  try {
    await fault.inject(cluster, host);
    await cluster.served(STABLE_MS);
  } finally {
    const unwarned = await judge.end();
    expect(unwarned, `outages without a warning: ${unwarned.join('\n')}`).to.have.length(0);
  }

  if (fault.host !== undefined) await cluster.whole();
  expect(await stateOfHealthy(), 'the applications without a fault').to.deep.equal(before);
  expect(cluster.fenced, 'the fenced hosts').to.deep.equal(fault.host === 'is fenced' ? [host] : []);
  for (const name of victims) {
    const place = await cluster.placeOf(name);
    if (fault.moves) expect(place.host, `the host of ${name}`).to.not.equal(host);
  }
}

for (const manager of [AMF, RESOURCE_MANAGER])
  for (const size of [3, 2] as const)
    describe(`three applications and their clients, with ${manager.name} on ${size} nodes${size === 2 ? ` and ${manager.device}` : ''}`, function () {
      this.timeout(600_000);
      needsLab(this);
      let cluster: Cluster;

      before(() => (cluster = new Cluster(manager, size)).start());
      afterEach(() => repair(cluster).then(() => cluster.served()));
      after(() => cluster.close());

      for (const fault of FAULTS) it(`survive ${fault.title}`, () => survives(cluster, fault));
    });

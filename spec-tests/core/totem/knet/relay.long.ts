import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { openCpg } from '../../../../core/services/cpg/client/index.js';
import { connect } from '../../../../core/features/coordination/client/index.js';
import { all, PCS, reload, report, unnoticed, useClusters } from '../../../system/interop/failure-scenarios.js';
import { addressOf } from '../../../system/interop/lab-configuration.js';
import { Lab, needsLab } from '../../../system/interop/lab.js';
import { eventually } from '../../../support/wait.js';

const LEASES = 'host_timeout: 500';
const RELAY = { ...PCS, totem: [LEASES, 'relay: yes'], token: 'default', system: [] } as const;
const FAULT_MS = 40_000;
const WRITE_PAUSE_MS = 20;

/** Each of `hosts` drops the packets of all `sources`, for `ms`. */
function drop(lab: Lab, hosts: number[], sources: number[], ms: number): Promise<void> {
  return lab.filter(
    hosts,
    sources.map((host) => `iifname eth0 ip saddr ${addressOf(host)} drop`),
    ms,
  );
}

/** Writes to the map on each node until `period` ends. Returns each node's rate and longest pause. */
async function write(lab: Lab, period: () => Promise<void>) {
  const clients = await Promise.all(lab.daemons.map(({ socket: path }) => connect({ path })));
  const from = performance.now();
  let isOver = false;
  const writers = clients.map(async (client) => {
    let [count, pauseMs] = [0, 0];
    for (; !isOver; count++) {
      const at = performance.now();
      await client.map.set('key', count);
      await sleep(WRITE_PAUSE_MS);
      pauseMs = Math.max(pauseMs, performance.now() - at);
    }
    return { rate: count / (performance.now() - from), pauseMs };
  });
  try {
    return (await Promise.all([Promise.all(writers), period().finally(() => (isOver = true))]))[0];
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}

const logged = (lab: Lab, host: number, pattern: RegExp): Promise<string> =>
  lab.daemons[host - 1]!.output.find(pattern, 0, `host ${host}`);

describe('the relay on laboratory hosts', function () {
  this.timeout(300_000);
  needsLab(this);
  const start = useClusters();
  let current: Lab | undefined;
  afterEach(async () => {
    await current?.close();
    current = undefined;
  });

  /** Daemons for clients in this process, which rules out the libcpg clients of `start`. */
  function startOutside(nodes: number): Lab {
    current = new Lab({ ...RELAY, nodes, clientsOutside: true });
    for (let host = 1; host <= nodes; host++) current.daemon(host, 'chorale').start();
    return current;
  }

  for (const [nodes, fault, hosts, sources] of [
    [3, 'a broken pair', [1, 3], [1, 3]],
    [3, "a broken direction on the token's path", [1], [3]],
    [3, "a broken direction off the token's path", [3], [1]],
    [5, 'a broken pair', [1, 2], [1, 2]],
    [5, 'a broken direction', [3], [1]],
    [5, 'a star', [1, 2, 3, 4], [1, 2, 3, 4]],
  ] as const) {
    it(`${nodes} nodes, ${fault}: no new ring, no pause above 0.5 s, and 80 % of each node's rate @alone`, async () => {
      const lab = startOutside(nodes);
      await lab.oneRing();
      await write(lab, () => sleep(2000));
      const healthy = await write(lab, () => sleep(3000));
      const ring = await lab.oneRing();
      const { output } = lab.daemons[sources[0] - 1]!;
      const linesBefore = output.count;
      const faulty = await write(lab, () => drop(lab, [...hosts], [...sources], FAULT_MS));
      const kept = Math.min(...faulty.map(({ rate }, at) => rate / healthy[at]!.rate));
      const pauseMs = Math.max(...faulty.map((one) => one.pauseMs));
      report(`${Math.round(100 * kept)} % of the rate, paused ${Math.round(pauseMs)} ms`);
      expect(kept).to.be.at.least(0.8);
      expect(pauseMs).to.be.at.most(500);
      await output.find(/are no longer relayed/, linesBefore, 'the sender');
      expect(await lab.oneRing()).to.equal(ring);
    });
  }

  for (const [name, keys] of [
    ['cipher sessions', { encryption: ['aes256-gcm', 'none'] }],
    ['no key', {}],
  ] as const) {
    it(`replaces a relay that vanishes, and readmits a node that restarts, with ${name} @alone`, async () => {
      const cluster = await start(all('chorale', 4), { transport: 'knet', totem: RELAY.totem, ...keys });
      await unnoticed(cluster, 'a broken pair', () => cluster.lab.split([1], [2]));
      const relay = Number(/by node (\d)/.exec(await logged(cluster.lab, 1, /to node 2(?: \(\S+\))? are relayed/))![1]);
      const others = cluster.except(relay);
      const from = await cluster.lab.block([relay]);
      expect((await cluster.formed(others, from)).last).to.be.below(1000);
      expect(cluster.since(from).filter(({ host, members }) => host !== relay && members.length < 3)).to.deep.equal([]);
      await cluster.daemon(1).kill();
      await cluster.daemon(1).start().on(others);
    });
  }

  it('begins with a reload', async () => {
    const cluster = await start(all('chorale'), { ...RELAY, totem: [LEASES] });
    await reload(cluster, RELAY);
    for (const host of cluster.hosts) await logged(cluster.lab, host, /The relay is in force/);
    await unnoticed(cluster, 'a broken pair', () => cluster.lab.split([1], [3]));
  });

  it('is not in force while dlm_controld is in its group', async () => {
    const lab = startOutside(3);
    await lab.oneRing();
    lab.split([1], [3]);
    await logged(lab, 1, /to node 3(?: \(\S+\))? are relayed/);
    const dlm = await openCpg({ path: lab.daemons[1]!.socket });
    try {
      await dlm.join('dlm:controld\0');
      await logged(lab, 2, /not in force: dlm_controld runs on node 2/);
      await eventually('an exclusion', async () => (await lab.daemons[1]!.membership())?.members.length === 2);
    } finally {
      await dlm.close();
    }
    await lab.oneRing();
  });

  it("is not in force on any member while one has DRBD's module", async () => {
    const lab = startOutside(3);
    await lab.oneRing();
    lab.split([1], [3]);
    await logged(lab, 1, /to node 3(?: \(\S+\))? are relayed/);
    lab.daemons[1]!.exec('sh', '-ec', 'mount -t tmpfs own /sys/module; mkdir /sys/module/drbd');
    await logged(lab, 2, /not in force: DRBD runs on node 2/);
    await logged(lab, 1, /not in force: node 2 .*DRBD/);
    await eventually('an exclusion', async () => (await lab.daemons[1]!.membership())?.members.length === 2);
  });

  it('is not in force beside Corosync', async () => {
    const cluster = await start([...all('chorale'), 'corosync'], RELAY);
    for (const host of [1, 2, 3]) await logged(cluster.lab, host, /not in force: node 4(?: \(\S+\))? is/);
  });
});

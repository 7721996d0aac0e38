import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import {
  all,
  cutOffWithLeases,
  cutOffWithTimeouts,
  firewallOff,
  HOST_REPLACED_MS,
  KILL_DETECTED_MS,
  killDaemon,
  LEASES,
  moveAway,
  PING_LIMIT,
  reconfigure,
  REJECT_ALL,
  reload,
  report,
  resetConnections,
  STATEFUL_WITHOUT_UDP,
  survived,
  TWO_LINKS,
  unnoticed,
  useClusters,
} from './failure-scenarios.js';
import { needsLab } from './lab.js';

/** Other suites run beside this one, so only the best run must meet a promised time. No run may wait for a token timeout. */
const SLOWEST_MS = 2500;

async function expectBestOfThree(what: string, promisedMs: number, run: (host: number) => Promise<number>) {
  const times = [await run(3)];
  for (const host of [1, 2]) if (Math.min(...times) > promisedMs) times.push(await run(host));
  report(`${what} after ${times.join(', ')} ms`);
  expect(Math.min(...times), what).to.be.at.most(promisedMs);
  expect(Math.max(...times), what).to.be.below(SLOWEST_MS);
}

/** A slice of failure-detection.long.ts, which has every case and Corosync beside it. */
describe('failure detection', function () {
  this.timeout(180_000);
  needsLab(this);
  const start = useClusters();

  it('by default, outages, firewalls and reloads change nothing, and a killed daemon is detected at once', async () => {
    const cluster = await start(all('chorale'), TWO_LINKS);
    await unnoticed(cluster, 'an outage of 1 s', () => cluster.lab.block([3], 1000));
    await unnoticed(cluster, 'a firewall that resets and rejects for 1 s', () =>
      cluster.lab.filter([3], REJECT_ALL, 1000, () => resetConnections(3)),
    );
    await reconfigure(cluster, 1);
    await expectBestOfThree('killed daemon detected', KILL_DETECTED_MS, (host) => killDaemon(cluster, host));
  });

  it("by default, a cut-off node is excluded after Corosync's timeouts; Corosync follows when a daemon is killed", async () => {
    const cluster = await start(['corosync', 'chorale', 'chorale']);
    const ms = await killDaemon(cluster, 3);
    report(`killed daemon detected after ${ms} ms`);
    expect(ms).to.be.below(SLOWEST_MS);
    await cutOffWithTimeouts(cluster, 3);
  });

  it('with leases, a cut-off node has its own ring before the others go on, also behind a stateful firewall', async () => {
    const cluster = await start(all('chorale'), LEASES);
    await expectBestOfThree('host replaced', HOST_REPLACED_MS, (host) => cutOffWithLeases(cluster, host));
    expect(await firewallOff(cluster, 3, STATEFUL_WITHOUT_UDP), 'ms with two quorate sides').to.equal(0);
  });

  it('a reload that sets, changes or removes host_timeout loses no member', async () => {
    const cluster = await start(all('chorale', 5), {});
    for (const totem of [['host_timeout: 800'], ['host_timeout: 1000'], ['host_timeout: 800'], []]) {
      await survived(cluster, `a reload with [${totem.join()}]`, () => reload(cluster, { totem }));
    }
  });

  it('with leases, a failed link, a reload, a limit on ping and a distant node change nothing', async () => {
    const cluster = await start(all('chorale'), { ...TWO_LINKS, ...LEASES });
    await reconfigure(cluster, 1);
    await unnoticed(cluster, 'a failed link', async () => {
      cluster.lab.forward(3, false);
      await sleep(1000);
      cluster.lab.forward(3, true);
    });
    await unnoticed(cluster, 'a limit on ping and a slow line', async () => {
      moveAway(cluster, 3, 150);
      await cluster.lab.filter([1, 2, 3], [PING_LIMIT], 2000);
    });
  });
});

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { ControlClient } from '../../../core/client/control-client.js';
import { connect, type Cluster } from '../../../core/features/coordination/client/index.js';
import { warningsOf } from '../../../core/client/protocol/node-warnings.js';
import { report } from '../interop/failure-scenarios.js';
import type { ClusterSettings } from '../interop/lab-configuration.js';
import { Lab, needsLab, type Daemon } from '../interop/lab.js';
import { eventually } from '../../support/wait.js';

const KNET = { transport: 'knet', encryption: ['aes256', 'sha256'] } as const;
const LEASES = 'host_timeout: 500';
const FAULT_MS = 40_000;
const WRITE_PAUSE_MS = 20;

describe('one faulty node among laboratory hosts', function () {
  this.timeout(300_000);
  needsLab(this);
  let lab: Lab;
  /** The last node. */
  let sick: Daemon;
  let clients: Cluster[] = [];
  afterEach(async () => {
    const closed = Promise.allSettled(clients.map((client) => client.close()));
    clients = [];
    await lab.close();
    await closed;
  });

  /** Each call is one period of the fault. */
  const faults = {
    slow: async () => {
      sick.signal('SIGSTOP');
      await sleep(900);
      sick.signal('SIGCONT');
      await sleep(100);
    },
    flapping: async () => {
      await lab.block([sick.host], 1000);
      await sleep(2000);
    },
    lossy: () => lab.filter([sick.host], ['iifname eth0 numgen random mod 100 < 30 drop'], FAULT_MS / 4),
    'blocking node 1': () => lab.filter([sick.host], ['ip saddr 10.77.0.1 drop'], 15_000),
  };

  async function start(settings: ClusterSettings): Promise<void> {
    lab = new Lab({ token: 'default', clientsOutside: true, system: ['busy_poll: 0'], ...settings });
    for (let host = 1; host <= settings.nodes; host++) {
      sick = lab.daemon(host, 'chorale').start();
    }
    await lab.oneRing();
  }

  /** Starts a writer on each node, and returns their running counts. */
  async function write(): Promise<number[]> {
    for (const { socket: path } of lab.daemons) {
      clients.push(await eventually('a client', () => connect({ path, timeoutMs: Infinity }).catch(() => false)));
    }
    const counts = clients.map(() => 0);
    const repeat = async (client: Cluster, at: number): Promise<void> => {
      for (; clients.includes(client); await sleep(WRITE_PAUSE_MS)) {
        if (await client.map.set('key', at).catch(() => false)) counts[at]!++;
      }
    };
    clients.forEach((client, at) => void repeat(client, at));
    await eventually('the first writes', () => counts.every((count) => count > 100));
    return counts;
  }

  async function overviewOf(host: number) {
    const control = await ControlClient.connect({ path: lab.daemons[host - 1]!.socket });
    return control.overview().finally(() => control.close());
  }

  const causesAt = async (host: number): Promise<string> =>
    warningsOf(await overviewOf(host))
      .filter((text) => /waits because|the path is|are relayed|delays the token/.test(text))
      .join('\n');

  for (const nodes of [3, 5]) {
    for (const [fault, share] of [
      ['slow', 0.85],
      ['flapping', 0.85],
      ['lossy', 0.8],
    ] as const) {
      it(`${nodes} nodes, one ${fault}: the others keep ${100 * share} % of their rate @alone`, async () => {
        await start({ ...KNET, nodes, totem: [LEASES, 'relay: yes'] });
        const counts = await write();
        const ratesDuring = async (ms: number, period: () => Promise<void>): Promise<number[]> => {
          const [before, from] = [counts.slice(0, -1), performance.now()];
          while (performance.now() - from < ms) await period();
          return before.map((count, at) => (counts[at]! - count) / (performance.now() - from));
        };
        const ringCount = async (): Promise<number> => (await overviewOf(2)).lastChange!.count;
        const healthy = await ratesDuring(3000, () => sleep(100));
        expect(await causesAt(2)).to.equal('');
        const ringsBefore = await ringCount();
        const rates = await ratesDuring(FAULT_MS, faults[fault]);
        const [repairedAt, written] = [performance.now(), counts.at(-1)!];
        const causes = await causesAt(2);
        await eventually('the return', () => counts.at(-1)! > written);
        // The last period of flapping has ended with 2 s without a fault.
        const backMs = Math.round(performance.now() - repairedAt) + (fault === 'flapping' ? 2000 : 0);
        const rings = (await ringCount()) - ringsBefore;
        const kept = Math.min(...rates.map((rate, at) => rate / healthy[at]!));
        report(`${Math.round(100 * kept)} % of the rate, ${rings} new rings, back after ${backMs} ms`);
        expect(causes).to.contain(
          fault === 'lossy' ? `node ${nodes}` : `node ${nodes} (n${nodes}) waits because it lost`,
        );
        expect(kept).to.be.at.least(share);
        expect(rings).to.be.at.most(6);
        expect(backMs).to.be.at.most(15_000);
      });
    }
  }

  for (const transport of ['knet', 'udpu', 'udp'] as const) {
    it(`names each cause on ${transport} without leases`, async () => {
      await start({ nodes: 3, ...(transport === 'knet' ? KNET : { transport }) });
      await write();
      // A knet link needs both directions, and node 1 then sees only the one towards itself.
      const reverse = transport === 'knet' ? ', from node 3 .n3. to node 1 .n1.' : '';
      for (const [fault, text] of [
        ['slow', /^node 3 \(n3\) delays the token/m],
        ['lossy', /^the path is lossy from node . \(n.\) to node 3/m],
        ['blocking node 1', new RegExp(`^the path is broken from node 1 .n1. to node 3 .n3.${reverse};`, 'm')],
      ] as const) {
        let isOver = false;
        const repeat = async (): Promise<void> => {
          while (!isOver) await faults[fault]();
        };
        const repeating = repeat();
        try {
          for (const host of transport === 'knet' ? [2] : [1, 2])
            await eventually(`${text} on node ${host}`, async () => text.test(await causesAt(host)));
        } finally {
          isOver = true;
          await repeating;
        }
      }
      await eventually('the end of the warnings', async () => (await causesAt(2)) === '');
    });
  }

  it('names a relayed path on every node', async () => {
    await start({ ...KNET, nodes: 4, totem: [LEASES, 'relay: yes'] });
    lab.oneway(1, 2);
    const text = /^packets are relayed from node 1 \(n1\) to node 2 \(n2\) through node [34] \(n[34]\);[^\n]*$/;
    for (const host of [1, 2, 3, 4])
      await eventually(`the warning of node ${host}`, async () => text.test(await causesAt(host)));
    expect((await overviewOf(3)).health!.relay).to.equal('in force');
    lab.heal();
    await eventually('the end of the warning', async () => (await causesAt(3)) === '');
  });
});

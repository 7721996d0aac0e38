import { range } from '../../../support/effort.js';
import { Refusal } from '../operator.js';
import { PROCEDURES } from '../procedures.js';
import type { Host } from './host.js';
import type { SimulatedOperator } from './operator.js';
import { serves, votesOf, type Rule } from './rules.js';
import type { Scenario } from './run.js';
import { CATCH_UP_MS } from './slow-transfers.js';

const sparesFirst =
  (count: number, haveFailed = false) =>
  (rule: Rule, size: number): boolean =>
    size > count && serves(rule, range(1, size).slice(count), range(1, size), haveFailed);

/** Each ends by itself, except that the host may be off afterwards. */
const FAULTS: Readonly<Record<string, (operator: SimulatedOperator, host: Host) => unknown>> = {
  'power failure': ({ cluster }, host) => cluster.cutPower(host),
  'killed daemon': ({ cluster }, host) => cluster.kill(host),
  'new ring': (_operator, host) => host.daemon!.node.reform(),
  'failing disk': async ({ cluster }, { id }) => {
    cluster.disk(id).trouble = cluster.random.pick(['full', 'hangs', 'slow'] as const);
    await cluster.sleep(cluster.random.uniform(1000, 20_000));
    cluster.disk(id).trouble = undefined;
  },
  'packet loss': async ({ cluster }) => {
    cluster.lose(0.02);
    await cluster.sleep(5000);
    cluster.lose(0);
  },
};

/** `chorale node drain && reboot` on every host. One host meets a fault meanwhile. */
export const DRAINS_WITH_A_FAULT: Scenario = {
  name: 'drain of all nodes at once, with a fault',
  suits: (rule, size) => size > 1 && serves(rule, range(1, size - 1), range(1, size)),
  async run(operator) {
    const { cluster } = operator;
    const random = cluster.random.split(`${cluster.setting.size} with ${cluster.setting.rule.name}`);
    const { memory } = operator.workloads;
    const reboot = async (host: Host): Promise<void> => {
      const daemon = host.daemon!;
      await operator.drain(host.id).catch((error: unknown) => {
        if (!(error instanceof Refusal) || daemon.isRunning) throw error;
      });
      if (daemon.isRunning) await operator.stop(host.id);
      if (!host.hasFailed) await operator.start(host.id, { afterReboot: true });
    };
    const strike = async (): Promise<void> => {
      await cluster.sleep(random.chance(0.3) ? random.logUniform(1, 3000) : random.uniform(0, 2 * CATCH_UP_MS));
      const [name, fault] = random.pick(Object.entries(FAULTS));
      const { host } = random.pick(cluster.daemons);
      cluster.note(`FAULT ${name} on ${host.id}`);
      await operator.outage(async () => {
        await fault(operator, host);
        if (!host.hasFailed) return;
        if (memory.holders.every(({ id }) => cluster.host(id).daemon!.isDrained)) memory.excuseLoss();
        await cluster.sleep(random.uniform(0, 20_000));
        await operator.start(host.id);
      });
    };
    await Promise.all([strike(), ...cluster.hosts.filter(({ id }) => operator.keepsQuorumWithout(id)).map(reboot)]);
  },
};

/** The shared table, and further cases in which quorate nodes must not wait. */
export const SCENARIOS: readonly Scenario[] = [
  ...PROCEDURES,
  {
    // A reboot stops other units first, so a drained node stays on the ring for a while.
    name: 'drain of all nodes at once, with slow shutdowns',
    suits: (rule, size) => size <= 3 && sparesFirst(1)(rule, size),
    async run(operator) {
      const reboot = async (host: number): Promise<void> => {
        await operator.drain(host);
        await operator.cluster.sleep(5000);
        await operator.stop(host);
        await operator.start(host, { afterReboot: true });
      };
      await Promise.all(operator.hosts.map(reboot));
    },
  },
  {
    name: 'stop two nodes at once',
    suits: sparesFirst(2),
    async run(operator) {
      await Promise.all([operator.stop(1), operator.stop(2)]);
      await operator.awaitService();
      await Promise.all([operator.start(1), operator.start(2)]);
    },
  },
  {
    name: 'stop two nodes in turn',
    suits: sparesFirst(2),
    async run(operator) {
      await operator.stop(1);
      await operator.stop(2);
      await operator.awaitService();
      await Promise.all([operator.start(1), operator.start(2)]);
    },
  },
  {
    // Until its device votes, the returning node has quorum only with the one that is about to leave.
    name: 'a node returns while another stops',
    suits: sparesFirst(2),
    async run(operator) {
      await operator.stop(1);
      await operator.drain(2);
      await Promise.all([operator.stop(2), operator.boot(1)]);
      await operator.start(2);
    },
  },
  {
    name: 'shrink to one node, and grow again',
    suits: (rule, size) => size > 2 && serves(rule, [1], range(1, size)),
    async run(operator) {
      const others = operator.hosts.slice(1);
      for (const host of others) await operator.stop(host).then(() => operator.awaitService());
      for (const host of others) await operator.start(host);
    },
  },
  {
    name: 'stop all in turn, and start all but the last',
    // A device, and the rules that lower the expected votes, let the last node go on alone. wait_for_all waits by definition.
    suits: (rule, size) =>
      rule.device === undefined &&
      !/wait_for_all: 1|allow_downscale/.test(`${rule.lines?.(size).join()}`) &&
      2 * votesOf(rule, range(2, size - 1)) > votesOf(rule, range(1, size)),
    async run(operator) {
      await operator.outage(async () => {
        for (const host of operator.hosts.toReversed()) {
          await operator.stop(host);
          await operator.cluster.sleep(3000);
        }
        operator.cluster.cutPower(operator.cluster.host(1));
        await Promise.all(operator.hosts.slice(1).map((host) => operator.start(host)));
      });
      await operator.start(1);
    },
  },
  {
    name: 'a node fails after all disks were full',
    suits: sparesFirst(1, true),
    async run(operator) {
      const { cluster, hosts } = operator;
      await operator.outage(async () => {
        for (const host of hosts) cluster.disk(host).trouble = 'full';
        await cluster.sleep(2000);
        cluster.cutPower(cluster.host(1));
        for (const host of hosts) cluster.disk(host).trouble = undefined;
      });
      await operator.start(1);
    },
  },
];

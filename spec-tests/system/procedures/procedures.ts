import { SUPPORTED_RELEASES } from '../released/releases.js';
import type { Operator } from './operator.js';

export interface Procedure {
  readonly name: string;
  /** With fewer hosts there is no command to run: nothing survives the failure of the only host, for example. */
  readonly minimumHosts?: number;
  /** The commit of the release with which the hosts begin. */
  readonly beginsWith?: string;
  /** Its commands need `system.manage_config`, and so votequorum. */
  readonly isManaged?: boolean;
  /** The number of hosts that join, given the number at the beginning. */
  readonly newHosts?: (size: number) => number;
  run(operator: Operator): Promise<void>;
}

/** The manual's procedures. The simulator and real daemons run this same table. */
export const PROCEDURES: readonly Procedure[] = [
  {
    name: 'rolling restart',
    async run(operator) {
      for (const host of operator.hosts) await drainAndRestart(operator, host);
    },
  },
  {
    // Scripts written for Corosync wait only for the votes, so SIGTERM alone must hand over.
    name: 'rolling restart without drain',
    async run(operator) {
      for (const host of operator.hosts) await restart(operator, host, () => operator.awaitVotes(host));
    },
  },
  {
    name: 'drain of all nodes at once',
    async run(operator) {
      await Promise.all(operator.hosts.map((host) => drainAndRestart(operator, host)));
    },
  },
  {
    name: 'drain and resume',
    async run(operator) {
      for (const host of operator.hosts) if (await drain(operator, host)) await operator.resume(host);
    },
  },
  {
    name: 'add a node',
    isManaged: true,
    newHosts: () => 1,
    async run(operator) {
      await operator.join(operator.hosts[0]!);
    },
  },
  {
    // The first host decides ties and begins with the workloads.
    name: 'remove a node',
    isManaged: true,
    async run(operator) {
      const { hosts } = operator;
      const remove = (): Promise<void> => operator.remove(hosts[0]!, hosts.at(-1)!);
      await (hosts.length === 1 ? operator.refused(remove) : remove());
    },
  },
  {
    name: 'replace a failed node',
    isManaged: true,
    minimumHosts: 2,
    newHosts: () => 1,
    async run(operator) {
      const [failed, survivor] = operator.hosts as [number, number];
      if (operator.keepsQuorumWithout(failed, true)) {
        await operator.fail([failed]);
        await operator.remove(failed, survivor);
      } else {
        await operator.outage(async () => {
          await operator.fail([failed]);
          await operator.refused(() => operator.remove(failed, survivor));
          await operator.recover(survivor);
        });
      }
      await operator.join(survivor);
    },
  },
  {
    name: 'replace each disk',
    async run(operator) {
      for (const host of operator.hosts) await drainAndRestart(operator, host, () => operator.replaceDisk(host));
    },
  },
  {
    name: 'move to new hosts',
    isManaged: true,
    newHosts: (size) => size,
    async run(operator) {
      for (const host of operator.hosts) await operator.remove(host, await operator.join(host));
    },
  },
  {
    name: 'stop and start all',
    run: (operator) =>
      operator.outage(async () => {
        await Promise.all(operator.hosts.map((host) => operator.stop(host)));
        await Promise.all(operator.hosts.map((host) => operator.start(host)));
      }),
  },
  { name: 'push', isManaged: true, run: (operator) => operator.push(operator.hosts[0]!) },
  { name: 'key rotation', isManaged: true, run: (operator) => operator.rotateKey(operator.hosts[0]!) },
  {
    name: 'recover',
    isManaged: true,
    minimumHosts: 2,
    run: (operator) =>
      operator.outage(async () => {
        const { hosts } = operator;
        await operator.fail(hosts.slice(0, -1));
        await operator.recover(hosts.at(-1)!);
      }),
  },
  ...SUPPORTED_RELEASES.map(({ version, commit }): Procedure => ({
    name: `upgrade from ${version}`,
    beginsWith: commit,
    async run(operator) {
      for (const host of operator.hosts) await drainAndRestart(operator, host, () => operator.install(host));
    },
  })),
];

/** False if the others need this host for quorum, in which case the command must refuse. */
async function drain(operator: Operator, host: number): Promise<boolean> {
  const isPossible = operator.keepsQuorumWithout(host);
  await (isPossible ? operator.drain(host) : operator.refused(() => operator.drain(host)));
  return isPossible;
}

/** `chorale node drain && reboot` */
export async function drainAndRestart(operator: Operator, host: number, whileOff?: () => Promise<void>): Promise<void> {
  if (!(await drain(operator, host))) return;
  await operator.stop(host);
  await whileOff?.();
  await operator.start(host, { afterReboot: true });
}

/** SIGTERM cannot be refused, so the restart of a host that the others need for quorum is an outage. */
export function restart(
  operator: Operator,
  host: number,
  wait: () => Promise<void>,
  whileOff?: () => Promise<void>,
): Promise<void> {
  const steps = async (): Promise<void> => {
    await operator.stop(host);
    await whileOff?.();
    await operator.start(host);
    await wait();
  };
  return operator.keepsQuorumWithout(host) ? steps() : operator.outage(steps);
}

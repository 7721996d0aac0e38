import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../../support/wait.js';
import { APPLICATIONS, type Name } from './applications.js';
import { PATIENCE_MS, type Cluster } from './cluster.js';
import { CHECK_MS } from './judge.js';

/** Three failures at this distance are slower than the specification's escalation notices. */
const HANG_DISTANCE_MS = 35_000;

export interface Fault {
  readonly title: string;
  /** The applications that it concerns. They begin on one host. */
  readonly victims: readonly Name[];
  /** The host goes down, so the other applications begin elsewhere. Otherwise they begin beside the victims. */
  readonly host?: 'reboots' | 'is fenced';
  /** The victims must end on another host. */
  readonly moves?: true;
  /** Returns when some node can run the victims. */
  inject(cluster: Cluster, host: number): Promise<unknown>;
}

const kill = (program: string, signal = 'KILL'): string => `kill -${signal} $(pgrep -ox ${program})`;
const outageOf = (cluster: Cluster, name: Name): Promise<boolean> =>
  eventually(`an outage of ${name}`, () => !cluster.clients.get(name)!.isServed);

export const FAULTS: readonly Fault[] = [
  {
    title: 'a lost carrier on all nodes',
    victims: ['db', 'web'],
    async inject(cluster) {
      for (const host of cluster.ids) cluster.setCarrier(host, false);
      await sleep(2 * CHECK_MS);
      for (const host of cluster.ids) cluster.setCarrier(host, true);
    },
  },
  {
    title: 'a lost carrier',
    victims: ['db', 'web'],
    moves: true,
    inject(cluster, host) {
      cluster.setCarrier(host, false);
      return outageOf(cluster, 'db');
    },
  },
  {
    title: "a crash of a grouping unit's part",
    victims: ['db'],
    inject: ({ hosts }, host) => hosts.exec(host, kill('postgres')),
  },
  {
    title: 'a lost address',
    victims: ['shop'],
    inject: ({ hosts }, host) => hosts.exec(host, `ip address delete ${APPLICATIONS.shop.address}/24 dev eth0`),
  },
  {
    title: 'a move to a broken standby',
    victims: ['web'],
    async inject(cluster, host) {
      const others = cluster.othersThan(host);
      await cluster.onAll('touch /etc/web.broken', others);
      await cluster.hosts.exec(host, `! ${cluster.manager.move('web', others[0]!)}`);
      await cluster.served();
      const namesIt = (line: string): boolean => line.includes('web') && line.includes('the server has exited');
      await eventually('a warning of the standby', async () => (await cluster.warnings(host)).some(namesIt), CHECK_MS);
    },
  },
  {
    title: 'a crash while all nodes are broken, of which one is repaired',
    victims: ['web'],
    moves: true,
    async inject(cluster, host) {
      await cluster.onAll('touch /etc/web.broken');
      await cluster.hosts.exec(host, kill('web'));
      await sleep(2 * CHECK_MS);
      await cluster.hosts.exec(cluster.othersThan(host).at(-1)!, 'rm /etc/web.broken');
    },
  },
  {
    title: 'a program that keeps crashing on one node',
    victims: ['shop'],
    moves: true,
    inject: ({ hosts }, host) => hosts.exec(host, `touch /etc/front.crashing && ${kill('front')}`),
  },
  {
    title: 'a hang after each start',
    victims: ['web'],
    moves: true,
    async inject(cluster, host) {
      for (let hangs = 0, next = 0; hangs < 3 && (await cluster.placeOf('web')).host === host; hangs++) {
        await sleep(Math.max(0, next - performance.now()));
        next = performance.now() + HANG_DISTANCE_MS;
        await cluster.hosts.exec(host, kill('web', 'STOP'));
        await outageOf(cluster, 'web');
        await cluster.served();
      }
    },
  },
  {
    title: 'a plain reboot',
    victims: ['db', 'shop'],
    host: 'reboots',
    moves: true,
    inject: ({ hosts }, host) => hosts.restart(host),
  },
  {
    title: 'a failed stop',
    victims: ['web'],
    host: 'is fenced',
    async inject({ hosts, fenced }, host) {
      await hosts.exec(host, `touch /run/web.stuck && ${kill('web', 'STOP')}`);
      await eventually('a fencing', () => fenced.length > 0, PATIENCE_MS);
    },
  },
  {
    title: 'a power failure',
    victims: ['db', 'shop'],
    host: 'is fenced',
    inject: ({ hosts }, host) => hosts.cutPower(host),
  },
];

export async function repair(cluster: Cluster): Promise<void> {
  for (const host of cluster.ids) cluster.setCarrier(host, true);
  await cluster.onAll('rm -f /etc/web.broken /etc/front.crashing /run/web.stuck');
  const { clearsFailures } = cluster.manager;
  if (clearsFailures !== undefined) await cluster.hosts.exec(1, clearsFailures);
}

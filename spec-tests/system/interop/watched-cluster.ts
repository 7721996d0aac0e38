import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';
import { Lab, namespaceOf, type Daemon, type Kind } from './lab.js';
import type { ClusterSettings } from './lab-configuration.js';

const WATCH_SOURCE = fileURLToPath(new URL('membership-watch.c', import.meta.url));

/** Daemons connect to each other and announce their features after the ring has formed. Clients get no event for that. */
const SETTLE_MS = 1000;

/** A line of membership-watch.c. */
export interface Notification {
  readonly at: number;
  readonly host: number;
  readonly kind: 'quorum' | 'group' | 'ring' | 'down';
  readonly quorate: boolean;
  /** The ring's sequence number; 0 for `group` and `down`. */
  readonly ring: number;
  readonly members: readonly number[];
}

/** What a host runs: Corosync, this checkout, or another build of `choraled`. */
export type Engine = Kind | { readonly program: string };

const SERVICES = ['quorum', 'group', 'ring'] as const;

/** A laboratory cluster as its CPG and quorum clients see it. All times are in ms since 1970. */
export class WatchedCluster {
  readonly lab: Lab;
  readonly hosts: readonly number[];
  private readonly received: Notification[] = [];

  constructor(
    private readonly engines: readonly Engine[],
    readonly settings: ClusterSettings,
  ) {
    this.lab = new Lab(settings);
    this.hosts = engines.map((_, i) => i + 1);
  }

  async start(): Promise<void> {
    const watch = this.lab.file('membership-watch');
    execFileSync('cc', ['-Wall', '-Werror', '-o', watch, WATCH_SOURCE, '-lcpg', '-lquorum'], { stdio: 'inherit' });
    for (const host of this.hosts) {
      const engine = this.engines[host - 1]!;
      const daemon = this.lab.daemon(host, engine === 'corosync' ? engine : 'chorale');
      if (typeof engine === 'object') daemon.program = engine.program;
      daemon.start();
      // It ends with its host.
      const child = spawn('ip', ['netns', 'exec', namespaceOf(host), watch], { stdio: ['ignore', 'pipe', 'inherit'] });
      createInterface(child.stdout).on('line', (line) => this.record(host, line));
    }
    await this.settled();
  }

  daemon(host: number): Daemon {
    return this.lab.daemons[host - 1]!;
  }

  except(...hosts: readonly number[]): number[] {
    return this.hosts.filter((host) => !hosts.includes(host));
  }

  /** Waits until all clients have seen a quorate membership of all hosts for a while. */
  async settled(): Promise<void> {
    await eventually('a lasting membership of all hosts', () => {
      const latest = this.hosts.flatMap((host) => SERVICES.map((kind) => this.latest(host, kind)));
      return latest.every((last) => last && this.isComplete(last) && Date.now() - last.at >= SETTLE_MS);
    });
  }

  since(from: number): Notification[] {
    return this.received.filter(({ at }) => at >= from).sort((a, b) => a.at - b.at);
  }

  /** The notifications that lack a host or quorum. */
  losses(from: number): Notification[] {
    return this.since(from).filter((notification) => !this.isComplete(notification));
  }

  /**
   * Waits until the CPG and quorum clients of `side` have a membership of just that side. Returns when the first of them
   * heard of a loss, and when the last had that membership, in ms after `from`.
   */
  async formed(side: readonly number[], from: number): Promise<{ first: number; last: number }> {
    const times = await eventually(`a membership of ${side.join(' ')}`, () => {
      const all = this.since(from).filter(({ members }) => members.join() === side.join());
      const found = side.flatMap((host) => SERVICES.map((kind) => all.find((n) => n.host === host && n.kind === kind)));
      return found.every((notification) => notification !== undefined) && found.map(({ at }) => at);
    });
    const first = this.losses(from).find(({ host }) => side.includes(host))!;
    return { first: Math.round(first.at - from), last: Math.round(Math.max(...times) - from) };
  }

  /**
   * For how many ms since `from` one node was quorate without another that was quorate too. It does not count when the other
   * is already on a later ring of both: the members of a ring are never notified at exactly the same time.
   */
  overlapMs(from: number): number {
    const quorate = new Map<number, Notification>();
    const excludes = (one: Notification, other: Notification): boolean =>
      !one.members.includes(other.host) && !(other.ring > one.ring && other.members.includes(one.host));
    const changes = this.since(0).filter(({ kind }) => kind === 'quorum' || kind === 'down');
    let total = 0;
    for (const [i, change] of changes.entries()) {
      const { at, host } = change;
      if (change.quorate) quorate.set(host, change);
      else quorate.delete(host);
      const split = [...quorate.values()].some((one) => [...quorate.values()].some((other) => excludes(one, other)));
      if (split) total += Math.max(0, (changes[i + 1]?.at ?? Date.now()) - Math.max(at, from));
    }
    return Math.ceil(total);
  }

  /** The ICMP and ICMPv6 echo requests that a host has sent, by its kernel's count. */
  echoRequests(host: number): number {
    const read = (file: string): string =>
      execFileSync('ip', ['netns', 'exec', namespaceOf(host), 'cat', `/proc/net/${file}`], { encoding: 'utf8' });
    const [names, values] = [...read('snmp').matchAll(/^Icmp: (.*)/gm)].map((match) => match[1]!.split(' '));
    return Number(values![names!.indexOf('OutEchos')]) + Number(/^Icmp6OutEchos\s+(\d+)/m.exec(read('snmp6'))![1]);
  }

  /** The latest notifications and log lines, for the report of a failed test. */
  history(): string {
    const line = ({ at, host, kind, quorate, ring, members }: Notification): string =>
      `${new Date(at).toISOString().slice(11, 23)} host ${host} ${kind} ${ring} [${members.join(' ')}]${quorate ? ' quorate' : ''}`;
    const logs = this.lab.daemons.flatMap(({ name, output }) => [`--- ${name}`, ...output.since(0).slice(-30)]);
    return ['--- clients', ...this.since(0).slice(-60).map(line), ...logs].join('\n');
  }

  private isComplete({ kind, quorate, members }: Notification): boolean {
    return members.length === this.hosts.length && (kind !== 'quorum' || quorate);
  }

  private latest(host: number, kind: Notification['kind']): Notification | undefined {
    return this.received.findLast((last) => last.host === host && (last.kind === kind || last.kind === 'down'));
  }

  private record(host: number, line: string): void {
    const [at, kind, quorate, ring, ...members] = line.split(' ');
    this.received.push({
      at: Number(at),
      host,
      kind: kind as Notification['kind'],
      quorate: quorate === '1',
      ring: Number(ring),
      members: members.map(Number).sort((a, b) => a - b),
    });
  }
}

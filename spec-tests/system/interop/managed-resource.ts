import { constants, existsSync, openSync, rmSync } from 'node:fs';
import { Socket } from 'node:net';
import { namespaceOf } from '../interop/lab.js';
import { CIB, Pacemaker } from '../interop/pacemaker.js';
import type { WatchedCluster } from '../interop/watched-cluster.js';
import { execFileSync, spawnSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';

/** sbd's default, which ../../support/lab/pacemaker sets. The usual `stonith-watchdog-timeout` is twice that. */
const WATCHDOG_MS = 5000;
const POLL_MS = 10;

export interface Policy {
  readonly sbd: boolean;
  readonly noQuorum: 'stop' | 'suicide';
}

export interface HostEvent {
  readonly at: number;
  readonly host: number;
  readonly kind: 'started' | 'stopped' | 'reset';
}

/**
 * One resource under Pacemaker that begins on host 3, with a record of where it runs. With sbd this class is each host's
 * watchdog: when sbd has not fed it for 5 s, it ends all processes of the host.
 */
export class ManagedResource {
  readonly events: HostEvent[] = [];
  /** The name of the designated controller at the start. */
  controller = '';
  private readonly pacemaker: Pacemaker;
  private readonly running = new Set<number>();
  private readonly fedAt = new Map<number, number>();
  private readonly watchdogs: Socket[] = [];
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly cluster: WatchedCluster,
    private readonly policy: Policy,
  ) {
    this.pacemaker = new Pacemaker({ cib: cibOf(policy), sbd: policy.sbd });
  }

  async start(): Promise<void> {
    const { hosts } = this.cluster;
    this.pacemaker.start(...hosts);
    if (this.policy.sbd) for (const host of hosts) this.openWatchdog(host);
    this.timer = setInterval(() => hosts.forEach((host) => this.poll(host)), POLL_MS);
    this.controller = await this.pacemaker.controller(...hosts);
    await this.pacemaker.running(hosts, (host) => host === 3);
    if (!this.policy.sbd) return;
    // sbd feeds unconditionally until it has seen Pacemaker healthy. It looks every 3 s, and only logs that to syslog.
    const ready = Date.now() + 4000;
    await eventually('sbd to feed every watchdog', () => hosts.every((host) => this.fedAt.get(host)! > ready));
  }

  /** The ms from `from` to the first such event on one of `hosts`. */
  async until(kind: HostEvent['kind'], hosts: readonly number[], from: number): Promise<number> {
    const { at } = await eventually(`"${kind}" on host ${hosts.join(' or ')}`, () =>
      this.events.find((event) => event.kind === kind && hosts.includes(event.host) && event.at >= from),
    );
    return Math.round(at - from);
  }

  /** Log lines in which Pacemaker decides to fence a node or to reset its own. */
  fencing(): string[] {
    const lines = this.cluster.hosts.flatMap((host) => this.pacemaker.log(host).split('\n'));
    return lines.filter((line) => /will be fenced|Requesting fencing|panic/i.test(line));
  }

  async close(): Promise<void> {
    clearInterval(this.timer);
    for (const watchdog of this.watchdogs) watchdog.destroy();
    await this.pacemaker.close();
  }

  private openWatchdog(host: number): void {
    // Open for writing too, so that the end of sbd is not the end of the stream.
    const fd = openSync(this.pacemaker.watchdog(host), constants.O_RDWR | constants.O_NONBLOCK);
    this.watchdogs.push(new Socket({ fd, writable: false }).on('data', () => this.fedAt.set(host, Date.now())));
  }

  private poll(host: number): void {
    const firesAt = (this.fedAt.get(host) ?? Infinity) + WATCHDOG_MS;
    if (Date.now() >= firesAt) this.reset(host, firesAt);
    const runs = existsSync(this.pacemaker.stateFile(host));
    if (runs === this.running.has(host)) return;
    if (runs) this.running.add(host);
    else this.running.delete(host);
    this.events.push({ at: Date.now(), host, kind: runs ? 'started' : 'stopped' });
  }

  private reset(host: number, at: number): void {
    this.fedAt.delete(host);
    this.events.push({ at, host, kind: 'reset' });
    const pids = execFileSync('ip', ['netns', 'pids', namespaceOf(host)], { encoding: 'utf8' });
    spawnSync('kill', ['-KILL', ...pids.split('\n').filter(Boolean)]);
    rmSync(this.pacemaker.stateFile(host), { force: true });
  }
}

function cibOf({ sbd, noQuorum }: Policy): string {
  const fencing = `name="stonith-enabled" value="true"/>
        <nvpair id="options-watchdog" name="stonith-watchdog-timeout" value="${(2 * WATCHDOG_MS) / 1000}s"/>
        <nvpair id="options-startup" name="startup-fencing" value="false"/>`;
  const location = '<rsc_location id="prefer-n3" rsc="dummy" node="n3" score="1000"/>';
  const cib = CIB.replace('value="stop"', `value="${noQuorum}"`).replace(
    '<constraints/>',
    `<constraints>${location}</constraints>`,
  );
  return sbd ? cib.replace('name="stonith-enabled" value="false"/>', fencing) : cib;
}

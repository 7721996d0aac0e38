import { execFileSync, spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { endOf, hasEnded } from '../../core/platform/child-end.js';
import type { Hosts, NetlabHosts } from '../ring/hosts.js';

/** The laboratory's hosts on a second network, whose switch delays packets. */
export class DistantHosts implements Hosts {
  readonly kind = 'netlab';
  readonly network = '10.91.0.0';

  private constructor(
    private readonly hosts: NetlabHosts,
    private readonly child: ChildProcess,
  ) {}

  /** @param delaysMs each host's distance from the switch */
  static async connect(hosts: NetlabHosts, program: string, delaysMs: readonly number[]): Promise<DistantHosts> {
    const namespaces = delaysMs.map((_, at) => `${process.env['NETLAB'] ?? 'nl'}-n${at + 1}`);
    const ports = namespaces.flatMap((name, at) => [`/run/netns/${name}`, `${Math.round(1000 * delaysMs[at]!)}`]);
    // A switch that waited for a CPU would add to the delays.
    const child = spawn('chrt', ['--fifo', '99', program, ...ports], { stdio: ['pipe', 'pipe', 'inherit'] });
    await Promise.race([once(child.stdout, 'data'), endOf(child)]);
    if (hasEnded(child)) throw new Error('the switch did not start: it needs /dev/net/tun and real-time priority');
    const distant = new DistantHosts(hosts, child);
    for (const [at, name] of namespaces.entries()) {
      execFileSync('ip', ['-n', name, 'address', 'add', `${distant.addressOf(at + 1)}/24`, 'dev', 'dist0']);
      execFileSync('ip', ['-n', name, 'link', 'set', 'dist0', 'up', 'txqueuelen', '10000']);
    }
    return distant;
  }

  addressOf(host: number): string {
    return `10.91.0.${host}`;
  }

  spawn(host: number, command: readonly string[], stdio: StdioOptions): ChildProcess {
    return this.hosts.spawn(host, command, stdio);
  }

  close(): void {
    this.child.kill();
  }

  /** Resolves when the devices are gone. */
  async closed(): Promise<void> {
    await endOf(this.child);
  }
}

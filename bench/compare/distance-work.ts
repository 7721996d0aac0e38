import type { ChildProcess } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { endOf } from '../../core/platform/child-end.js';
import { DistantHosts } from '../distance/distant-hosts.js';
import type { Layout } from '../distance/layouts.js';
import type { System } from '../ring/daemon-process.js';
import type { Hosts, NetlabHosts } from '../ring/hosts.js';
import { median } from '../ring/result.js';
import { DaemonRing } from './daemon-ring.js';
import type { Values } from './figures.js';
import { lineClient, type LineClient } from './line-client.js';
import type { Work } from './plan.js';
import type { Worker } from './worker.js';

const CLIENT = fileURLToPath(new URL('../distance/map-client.js', import.meta.url));
/** Beyond the duration of a workload. */
const TIMEOUT_SECONDS = 90;
const WARM_UP_REQUESTS = 100;

export interface DistanceOptions {
  readonly hosts: NetlabHosts;
  readonly layout: Layout;
  readonly system: System | 'etcd';
  readonly realTime: boolean;
  /** On a real file system. */
  readonly directory: string;
  readonly programs: { readonly switch: string; readonly reply: string; readonly choraled: string | undefined };
}

/** Measures latencies at light load, with clients on several nodes of a network with distances. */
export class DistanceWorker implements Worker {
  daemons: DaemonRing | undefined;
  private distant: DistantHosts | undefined;
  private readonly children: ChildProcess[] = [];
  private readonly nodes: readonly number[];

  private constructor(private readonly options: DistanceOptions) {
    this.nodes = Array.from({ length: options.layout.nodes }, (_, at) => at + 1);
  }

  static async form(options: DistanceOptions): Promise<DistanceWorker> {
    const { hosts, layout, system, realTime, programs, directory } = options;
    const worker = new DistanceWorker(options);
    try {
      if (layout.delaysMs) worker.distant = await DistantHosts.connect(hosts, programs.switch, layout.delaysMs);
      const network = worker.distant ?? hosts;
      if (system === 'etcd') worker.startEtcd(network);
      else worker.daemons = await DaemonRing.form(network, system, layout, realTime, programs.choraled, directory);
      return worker;
    } catch (error) {
      await worker.close();
      throw error;
    }
  }

  async measure(work: Work): Promise<Values> {
    if (work.kind === 'paced map') return this.map(work.rate, work.seconds, work.cpgRate);
    if (work.kind !== 'paced requests') throw new Error(`a ${work.kind} is not a workload with distances`);
    const { replies, rate, seconds } = work;
    for (const end = performance.now() + 1000 * seconds; performance.now() < end;)
      await this.requests(replies, WARM_UP_REQUESTS, Infinity);
    return this.requests(replies, Math.ceil(rate * seconds), rate);
  }

  async close(): Promise<void> {
    for (const child of this.children) child.kill('SIGKILL');
    await Promise.all([...this.children.map((child) => endOf(child)), this.daemons?.close()]);
    this.distant?.close();
    await this.distant?.closed();
  }

  /** Node 1 has the shortest election timeout, so that a close node leads. */
  private startEtcd(hosts: Hosts): void {
    const directory = mkdtempSync(join(this.options.directory, 'etcd-'));
    const url = (node: number): string => `http://${hosts.addressOf(node)}:2380`;
    for (const node of this.nodes) {
      const flags = Object.entries({
        name: `n${node}`,
        'data-dir': join(directory, `${node}`),
        'listen-client-urls': 'http://127.0.0.1:2379',
        'advertise-client-urls': 'http://127.0.0.1:2379',
        'listen-peer-urls': url(node),
        'initial-advertise-peer-urls': url(node),
        'initial-cluster': this.nodes.map((other) => `n${other}=${url(other)}`).join(),
        'election-timeout': node === 1 ? 1000 : 30_000,
        'initial-election-tick-advance': false,
      });
      this.children.push(hosts.spawn(node, ['etcd', ...flags.map(([flag, value]) => `--${flag}=${value}`)], 'ignore'));
    }
  }

  /** All nodes call, and the figures are those of the closest ones. */
  private async map(rate: number, seconds: number, cpgRate = 0): Promise<Values> {
    const { delaysMs = [] } = this.options.layout;
    const clients = this.nodes.map((node) => this.mapClient(node));
    const run = async (line: string): Promise<number> => {
      const command = `${line} ${cpgRate / clients.length}`;
      const times = await Promise.all(clients.map((client) => client(command, TIMEOUT_SECONDS + 2 * seconds)));
      return median(times.filter((_, at) => delaysMs.every((ms) => ms >= delaysMs[at]!)).flat());
    };
    await run(`both Infinity ${2 * seconds}`);
    const writeMicroseconds = await run(`write ${rate} ${seconds}`);
    return { writeMicroseconds, readMicroseconds: await run(`read ${rate} ${seconds}`) };
  }

  private mapClient(node: number): LineClient<number[]> {
    const { hosts, system, programs } = this.options;
    const command = [process.execPath, CLIENT, system, `key${node}`, programs.choraled ?? CLIENT];
    const child = this.daemons?.daemons[node - 1]!.spawn(...command) ?? hosts.spawn(node, command, 'pipe');
    this.children.push(child);
    return lineClient(child, node);
  }

  private async requests(replies: number, count: number, rate: number): Promise<Values> {
    const timeout = 1000 * Math.ceil(TIMEOUT_SECONDS + (2 * count) / rate);
    const numbers = [64, count, replies, Math.round(1e6 / rate)].map(String);
    const [printed] = await Promise.all(
      this.daemons!.daemons.slice(0, replies + 1).map((daemon, at) =>
        daemon.execUntil({ timeout }, this.options.programs.reply, at === 0 ? 'request' : 'reply', ...numbers),
      ),
    );
    return { microsecondsP50: (JSON.parse(printed!) as Record<string, number>)['us_p50']! };
  }
}

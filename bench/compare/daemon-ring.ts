import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { configurationOf } from '../ring/cluster-config.js';
import { DaemonProcess, type System } from '../ring/daemon-process.js';
import type { Hosts } from '../ring/hosts.js';
import {
  forgetPeak,
  readProportionalBytes,
  readScheduling,
  readUdpOverflows,
  schedulingText,
  usageOf,
  type Usage,
} from '../ring/proc.js';
import type { Ring } from './plan.js';

const STARTING_MS = 30_000;

/** The current counters of all daemons. */
export interface Counters {
  readonly cpuSeconds: number;
  readonly retransmitted: number;
  readonly dropped: number;
}

/** A ring of fresh daemons of one system. */
export class DaemonRing {
  readonly daemons: DaemonProcess[] = [];

  private constructor(
    private readonly directory: string,
    private readonly start: (host: number) => DaemonProcess,
  ) {}

  /** Starts the daemons and waits until all are on one ring. `choraled` selects another build's. */
  static async form(
    hosts: Hosts,
    system: System,
    { nodes, transport, isPinned, services = [] }: Ring,
    realTime: boolean,
    choraled?: string,
    parent = tmpdir(),
  ): Promise<DaemonRing> {
    if (isPinned === true && nodes > availableParallelism()) throw new Error(`this ring needs ${nodes} CPUs`);
    const directory = mkdtempSync(join(parent, `${system}-bench-`));
    const configuration = join(directory, 'corosync.conf');
    const addressOf = (id: number): string => hosts.addressOf(id);
    const { network } = hosts;
    writeFileSync(configuration, configurationOf({ nodes, transport, addressOf, network, spinning: false, realTime }));
    for (const name of services) appendFileSync(configuration, `service {\n  name: ${name}\n  ver: 0\n}\n`);
    const start = (host: number) =>
      new DaemonProcess(hosts, system, host, configuration, join(directory, `${host}`), {
        cpu: isPinned === true ? host - 1 : undefined,
        choraled,
      });
    const ring = new DaemonRing(directory, start);
    try {
      for (let host = 1; host <= nodes; host++) ring.daemons.push(start(host));
      for (const daemon of ring.daemons) await daemon.onRingOf(nodes);
      return ring;
    } catch (error) {
      await ring.close();
      throw error;
    }
  }

  /** Stops and restarts the last node. Returns the seconds until it accepts clients, and until it has joined the full ring. */
  async restart(): Promise<{ secondsToServe: number; secondsToJoin: number }> {
    const nodes = this.daemons.length;
    await this.daemons.pop()!.end('SIGTERM');
    await this.daemons[0]!.onRingOf(nodes - 1);
    const began = performance.now();
    const daemon = this.start(nodes);
    this.daemons.push(daemon);
    const secondsUntil = async (said: RegExp): Promise<number> => {
      await daemon.says(said, 0, STARTING_MS);
      return (performance.now() - began) / 1000;
    };
    const secondsToServe = await secondsUntil(/ready to provide service/);
    return { secondsToServe, secondsToJoin: await secondsUntil(new RegExp(`Members\\[${nodes}\\]`)) };
  }

  /** Resolves when no daemon is left. */
  async close(): Promise<void> {
    await Promise.all(this.daemons.map((daemon) => daemon.end()));
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** The distinct scheduling policies of the daemons. */
  get scheduling(): string[] {
    return [...new Set(this.daemons.map(({ pid }) => schedulingText(readScheduling(pid))))];
  }

  usages(): Usage[] {
    return this.daemons.map(({ pid }) => usageOf(pid));
  }

  get cpuSeconds(): number {
    return sum(this.usages().map(({ cpuSeconds }) => cpuSeconds));
  }

  /** The largest PSS: resident memory, with each shared page divided among the processes that map it. */
  get proportionalMegabytes(): number {
    return Math.max(...this.daemons.map(({ pid }) => readProportionalBytes(pid))) / 1e6;
  }

  async counters(): Promise<Counters> {
    const retransmitted = await Promise.all(this.daemons.map((daemon) => daemon.statistic('stats.srp.mcast_retx')));
    return {
      cpuSeconds: this.cpuSeconds,
      retransmitted: sum(retransmitted),
      dropped: sum(this.daemons.map(({ pid }) => readUdpOverflows(pid))),
    };
  }

  forgetPeaks(): void {
    for (const { pid } of this.daemons) forgetPeak(pid);
  }

  /** Peak RSS of the largest daemon since `forgetPeaks`. */
  get peakMegabytes(): number {
    return Math.max(...this.usages().map(({ peakBytes }) => peakBytes)) / 1e6;
  }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, one) => total + one, 0);
}

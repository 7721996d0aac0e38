import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { configurationOf, type Transport } from '../ring/cluster-config.js';
import { DaemonProcess, type System } from '../ring/daemon-process.js';
import type { Hosts } from '../ring/hosts.js';
import { UsageWatch } from '../ring/usage.js';

/** The workload of the client on the first node. */
export interface Work {
  readonly kind: 'flood' | 'ping';
  /** Message size in bytes. */
  readonly size: number;
  /** Seconds of a flood, messages of a ping. */
  readonly amount: number;
}

export interface ClientClusterOptions {
  readonly system: System;
  readonly nodes: number;
  readonly transport: Transport;
  /** The compiled cpg-bench. */
  readonly program: string;
  readonly realTime: boolean;
  /** Each node and its client get a CPU of their own, as on separate hosts. */
  readonly pinned: boolean;
  readonly choraled?: string | undefined;
}

/** The results of one run. Figures that do not apply are 0. */
export interface Measured {
  readonly messagesPerSecond: number;
  readonly megabytesPerSecond: number;
  readonly microsecondsP50: number;
  readonly microsecondsP99: number;
  /** CPU time of all daemons. */
  readonly cpuMicrosecondsPerMessage: number;
  /** Resident memory of the largest daemon. */
  readonly peakMegabytes: number;
}

/** Forms a ring of fresh daemons and runs a libcpg client on its first node. Rejects if a message was lost or reordered. */
export async function measureClients(hosts: Hosts, options: ClientClusterOptions, work: Work): Promise<Measured> {
  const { system, nodes, transport, realTime, pinned, choraled } = options;
  const directory = mkdtempSync(join(tmpdir(), `${system}-bench-`));
  const configuration = join(directory, 'corosync.conf');
  const addressOf = (id: number): string => hosts.addressOf(id);
  writeFileSync(
    configuration,
    configurationOf({ nodes, transport, addressOf, network: hosts.network, spinning: false, realTime }),
  );
  const daemons: DaemonProcess[] = [];
  try {
    for (let host = 1; host <= nodes; host++) {
      const placement = { cpu: pinned ? host - 1 : undefined, choraled };
      daemons.push(new DaemonProcess(hosts, system, host, configuration, join(directory, `${host}`), placement));
    }
    for (const daemon of daemons) await daemon.onRingOf(nodes);
    using watch = new UsageWatch(daemons.map(({ pid }) => pid));
    const output = await daemons[0]!.exec(options.program, work.kind, `${work.size}`, `${work.amount}`);
    const { processors, peakBytes } = watch.stop();
    const result = JSON.parse(output) as Record<string, number>;
    const seconds = result['seconds'] ?? 0;
    const delivered = result['delivered'] ?? 0;
    return {
      messagesPerSecond: result['msgs_per_s'] ?? 0,
      megabytesPerSecond: result['MB_per_s'] ?? 0,
      microsecondsP50: result['us_p50'] ?? 0,
      microsecondsP99: result['us_p99'] ?? 0,
      cpuMicrosecondsPerMessage: delivered === 0 ? 0 : (1e6 * processors * seconds) / delivered,
      peakMegabytes: peakBytes / 1e6,
    };
  } finally {
    await Promise.all(daemons.map((daemon) => daemon.end()));
    rmSync(directory, { recursive: true, force: true });
  }
}

import type { ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { endOf, hasEnded } from '../../core/platform/child-end.js';
import type { NodeCommand, NodeMessage, NodeReport, NodeSettings } from './chorale-node.js';
import { configurationOf, type Transport } from './cluster-config.js';
import type { Hosts } from './hosts.js';
import type { Measured } from './result.js';
import { UsageWatch } from './usage.js';

const FORMING_MS = 20_000;
/** Additional time per node. */
const FORMING_NODE_MS = 1000;
/** Timeouts for delivering the backlog: without progress, and in total. */
const SILENCE_MS = 10_000;
const DRAINING_MS = 90_000;
/** Limits the missing deliveries listed in an error. */
const MAX_REPORTED = 3;

export interface ChoraleOptions {
  readonly nodes: number;
  readonly transport: Transport;
  readonly segmentation: boolean;
  readonly seconds: number;
  /** Seconds of load before the measurement, in which V8 compiles the nodes' code. */
  readonly warmUp?: number;
  /** Called with the nodes' process ids once the ring has formed. */
  readonly onFormed?: (pids: readonly number[]) => void;
  /** Node's own options for the nodes, such as --cpu-prof. */
  readonly nodeFlags: readonly string[];
  /** The chorale-node.bundle.js of another build; missing: this build's. */
  readonly program?: string | undefined;
}

/** One process per node. As with Corosync, each run starts fresh processes. */
class ChoraleProcess {
  private readonly child: ChildProcess;
  private members: readonly number[] = [];
  private changed = (): void => undefined;
  private reported: ((report: NodeReport) => void) | undefined;

  constructor(
    hosts: Hosts,
    readonly host: number,
    settings: NodeSettings,
    { nodeFlags, program }: ChoraleOptions,
  ) {
    const words = program === undefined ? nodeProgram() : [program];
    const command = [process.execPath, ...nodeFlags, ...words, JSON.stringify(settings)];
    this.child = hosts.spawn(host, command, ['ignore', 'inherit', 'inherit', 'ipc']);
    this.child.on('message', (message: NodeMessage) => {
      if ('synchronized' in message) this.members = message.synchronized;
      else this.reported?.(message.report);
      this.changed();
    });
    void endOf(this.child).then(() => this.changed());
  }

  get pid(): number {
    return this.child.pid!;
  }

  /** Waits until its ring has this many members and is synchronized. */
  async onRingOf(count: number): Promise<void> {
    const deadline = performance.now() + FORMING_MS + count * FORMING_NODE_MS;
    while (this.members.length !== count) {
      const left = deadline - performance.now();
      if (this.ended) throw new Error(`Chorale's node ${this.host} exited early; see its output`);
      if (left < 0) throw new Error(`Chorale's node ${this.host} sees ${this.members.length} members, not ${count}`);
      await Promise.race([delay(left), new Promise<void>((resolve) => (this.changed = resolve))]);
    }
  }

  tell(command: NodeCommand): void {
    // A node that exits meanwhile is detected by its exit.
    if (this.child.connected) this.child.send(command, () => undefined);
  }

  report(): Promise<NodeReport> {
    return new Promise((resolve, reject) => {
      this.changed = () => {
        if (this.ended) reject(new Error(`Chorale's node ${this.host} ended during the run`));
      };
      this.changed();
      this.reported = resolve;
      this.tell({ report: true });
    });
  }

  private get ended(): boolean {
    return hasEnded(this.child);
  }

  async end(): Promise<void> {
    if (this.ended) return;
    if (this.child.connected) this.child.disconnect();
    else this.child.kill('SIGKILL');
    await endOf(this.child);
  }
}

/** The bundled node if this is compiled, the source otherwise. */
function nodeProgram(): string[] {
  if (!import.meta.url.endsWith('.ts')) return [fileURLToPath(new URL('./chorale-node.bundle.js', import.meta.url))];
  return ['--import', 'tsx', fileURLToPath(new URL('./chorale-node.ts', import.meta.url))];
}

/**
 * Forms a ring of fresh Chorale nodes and measures it under load with messages of `size` bytes or, for size 0, with a token that is
 * never held. Rejects if any node lost, duplicated or reordered a message.
 */
export async function runChorale(hosts: Hosts, options: ChoraleOptions, size: number): Promise<Measured> {
  const { nodes } = options;
  const directory = mkdtempSync(join(tmpdir(), 'chorale-bench-'));
  const configuration = join(directory, 'corosync.conf');
  writeFileSync(
    configuration,
    configurationOf({
      nodes,
      transport: options.transport,
      addressOf: (id) => hosts.addressOf(id),
      network: hosts.network,
      spinning: size === 0,
    }),
  );
  const processes: ChoraleProcess[] = [];
  try {
    for (let host = 1; host <= nodes; host++) {
      const stateDirectory = join(directory, `${host}`);
      mkdirSync(stateDirectory);
      const address = hosts.addressOf(host);
      const settings = { configuration, address, stateDirectory, segmentation: options.segmentation };
      processes.push(new ChoraleProcess(hosts, host, settings, options));
    }
    for (const one of processes) await one.onRingOf(nodes);
    options.onFormed?.(processes.map((one) => one.pid));
    return await measure(hosts, processes, options, size);
  } finally {
    await Promise.all(processes.map((one) => one.end()));
    rmSync(directory, { recursive: true, force: true });
  }
}

async function measure(
  hosts: Hosts,
  processes: readonly ChoraleProcess[],
  { seconds, warmUp = 0 }: ChoraleOptions,
  size: number,
): Promise<Measured> {
  const reports = (): Promise<NodeReport[]> => Promise.all(processes.map((one) => one.report()));
  const formed = await reports();
  if (size > 0) for (const one of processes) one.tell({ load: { size } });
  await delay(warmUp * 1000);
  using watch = new UsageWatch(processes.map((one) => one.pid));
  const before = warmUp > 0 ? await reports() : formed;
  await delay(seconds * 1000);
  const during = await reports();
  const usage = watch.stop();
  for (const one of processes) one.tell({ stop: true });
  const after = await drained(processes);

  if (after.some((report, i) => report.memberships !== formed[i]!.memberships)) {
    throw new Error('the ring changed during the run: the machine is too busy to measure on');
  }
  const rotations = during.map((now, i) => (1000 * (now.at - before[i]!.at)) / (now.tokens - before[i]!.tokens));
  const delivered = during.map((now, i) => now.load.messages - before[i]!.load.messages);
  const messagesPerSecond = Math.min(...delivered.map((count, i) => (1000 * count) / (during[i]!.at - before[i]!.at)));
  const deliveries = delivered.reduce((sum, count) => sum + count);
  return {
    messagesPerSecond,
    megabytesPerSecond: (messagesPerSecond * size) / 1e6,
    rotationMicroseconds: rotations.reduce((sum, one) => sum + one) / rotations.length,
    cpuMicrosecondsPerDelivery: deliveries > 0 ? (1e6 * usage.cpuSeconds) / deliveries : 0,
    processors: usage.processors,
    peakMegabytes: usage.peakBytes / 1e6,
    retransmitted: after.reduce((sum, { retransmitted }) => sum + retransmitted, 0),
    ...(hosts.kind === 'netlab' ? { dropped: usage.overflows } : {}),
  };
}

/** Waits until every node has all that was sent, in each sender's order. */
async function drained(processes: readonly ChoraleProcess[]): Promise<NodeReport[]> {
  const deadline = performance.now() + DRAINING_MS;
  let delivered = 0;
  let deliveredAt = performance.now();
  for (;;) {
    const reports = await Promise.all(processes.map((one) => one.report()));
    for (const { nodeId, load } of reports) {
      if (load.disorder > 0)
        throw new Error(`node ${nodeId} saw ${load.disorder} messages out of their senders' order`);
    }
    const missing = reports.flatMap(({ nodeId, sent }) =>
      reports.filter(({ load }) => (load.senders[nodeId] ?? 0) !== sent).map((at) => ({ from: nodeId, at, sent })),
    );
    if (missing.length === 0) return reports;
    const now = performance.now();
    const messages = reports.reduce((sum, { load }) => sum + load.messages, 0);
    if (messages > delivered) [delivered, deliveredAt] = [messages, now];
    if (now > deadline || now > deliveredAt + SILENCE_MS) {
      const texts = missing.slice(0, MAX_REPORTED).map(({ from, at, sent }) => {
        return `node ${at.nodeId} delivered ${at.load.senders[from] ?? 0} of the ${sent} messages of node ${from}`;
      });
      throw new Error(`${texts.join('; ')} (${missing.length} such pairs)`);
    }
    await delay(50);
  }
}

import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { thisHost } from '../../config/host.js';
import { loadConfig } from '../../config/load.js';
import { connect } from '../../client/connect.js';
import type { ClusterConfig, TransportName } from '../../config/model.js';
import { createLogging } from '../../log/logging.js';
import { createDaemonNode } from '../compose.js';
import type { Daemon } from '../compose.js';
import { configFile, instanceOf, makeLayout, NODE_IDS } from '../../platform/loopback-layout.js';
import type { LoopbackLayout } from '../../platform/loopback-layout.js';
import { peersOf, ringParametersOf } from '../node-options.js';
import { setOptimizer } from './optimizer.js';
import { invalidateV8Assumptions } from './v8-assumptions.js';
import { WarmUpClient } from './client.js';
import { wrapRingBuffer } from './ring-buffer.js';

/** Exchanges per client: in the phases that exercise rare paths, and in the final ones. */
export interface Exchanges {
  readonly rare: number;
  readonly last: number;
}

/** Long enough for the ring to become idle and send merge detection frames. */
const QUIET_MS = 35;
const EXCHANGES: Exchanges = { rare: 32, last: 128 };
const DEADLINE_MS = 4000;
/**
 * Nodes that start together may lose a token before their ring has formed. These settings also exercise an idle ring, the check for
 * unlisted senders, and non-integer timeouts.
 */
const TOTEM = ['token: 301', 'merge: 30', 'block_unlisted_ips: no'];
const UDPU = ['transport: udpu'];
/** With the loopback interface's MTU, no frame would be fragmented. */
const KNET = ['transport: knet', 'knet_mtu: 1500'];
/** No initial delay, since all nodes exist before a ring forms. More slots would make V8 collect garbage constantly. */
const TRANSPORT = { firstCheck: 0, slots: 4096, largeSlots: 32 };
const NO_LOG_TARGETS = { toStderr: false, toSyslog: false, toLogfile: false, subsystems: new Map(), blackbox: false };

/**
 * JIT warm-up: runs three daemons and their clients in this process, on the loopback interface, so that V8 has optimized the token and
 * message paths before the node joins a real ring. Otherwise the first few thousand messages are slow: unoptimized code is ten times
 * slower, and compilation competes for the CPU.
 */
export class WarmUp {
  /** Client messages that were delivered. */
  messages = 0;
  milliseconds = 0;
  /** Referenced because V8 discards optimized code together with the objects it was compiled for. */
  readonly daemons: Daemon[] = [];
  private client: WarmUpClient | undefined;
  private clients = 0;

  /** `directory` holds temporary files; it is created and removed. */
  constructor(
    private readonly directory: string,
    private readonly exchanges = EXCHANGES,
    private readonly deadlineMs = DEADLINE_MS,
    private readonly transport: TransportName = 'udpu',
    /** Serve clients as with `sched_rr`, without changing the priority. */
    private readonly schedRr = false,
  ) {}

  /** Nothing is left running once this settles. Rejects if the host lacks a prerequisite. */
  async run(): Promise<void> {
    const begin = performance.now();
    const abort = new AbortController();
    invalidateV8Assumptions();
    setOptimizer('off');
    try {
      await rm(this.directory, { recursive: true, force: true });
      await mkdir(this.directory, { mode: 0o700 });
      wrapRingBuffer(join(this.directory, 'ring'));
      const scenario = this.runScenario(abort.signal);
      // At the deadline the client loses its connection, which is not an error.
      scenario.catch(() => undefined);
      await Promise.race([scenario, delay(this.deadlineMs, undefined, { signal: abort.signal })]);
    } finally {
      abort.abort();
      setOptimizer('default');
      await Promise.all(this.daemons.map(end));
      // After the deadline the scenario may still be creating files, hence the retries.
      await rm(this.directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 20 });
      this.milliseconds = performance.now() - begin;
    }
  }

  /**
   * V8 optimizes for the cases it has seen and deoptimizes on a new one: a node is created after others have run, a service stops,
   * another node has clients. So the rare cases come first, and the optimizer is off while nodes are created.
   */
  private async runScenario(abort: AbortSignal): Promise<void> {
    const { rare, last } = this.exchanges;
    // Multicast would reach other hosts, so udpu stands in for it; the node's code is the same.
    const layout = await makeLayout(this.directory, [...(this.transport === 'knet' ? KNET : UDPU), ...TOTEM]);
    // Loaded in advance, so that the first two nodes are created in one event loop iteration and neither forms a ring alone.
    const configs = await Promise.all(NODE_IDS.map((id) => configOf(layout, id, this.schedRr)));
    const first = await this.start(layout, configs[0]!, abort);
    const second = await this.start(layout, configs[1]!, abort);
    await onNewRing([first, second]);
    await this.connect(first, false);
    await this.exchange(rare);
    const third = await this.start(layout, configs[2]!, abort);
    await onNewRing([first, second, third]);
    abort.throwIfAborted();
    setOptimizer('eager');
    await withLosses(first, () => this.exchange(rare));
    // On the idle ring the representative holds the token, which exercises the hold cancel.
    await delay(QUIET_MS);
    await this.connect(third, true);
    await this.exchange(rare);
    await Promise.all([onNewRing([second, third]), first.leave()]);
    // Two nodes optimize the same code as three, and faster.
    for (const [daemon, usesLists] of [
      [third, true],
      [second, false],
      [third, false],
    ] as const) {
      await this.connect(daemon, usesLists);
      await this.exchange(last);
    }
    this.client!.close();
  }

  private async start(layout: LoopbackLayout, config: ClusterConfig, abort: AbortSignal): Promise<Daemon> {
    const daemon = await daemonOf(layout, config, () => this.client?.answer());
    if (abort.aborted) await end(daemon);
    abort.throwIfAborted();
    this.daemons.push(daemon);
    return daemon;
  }

  /** Replaces the previous client. */
  private async connect({ socketPath }: Daemon, usesLists: boolean): Promise<void> {
    this.client?.close();
    this.client = new WarmUpClient(await connect('cpg', { path: socketPath }), ++this.clients, usesLists);
    await this.client.join();
  }

  private async exchange(times: number): Promise<void> {
    this.messages += await this.client!.exchange(times);
  }
}

/** Runs `action` while the node omits its last peer, which then has to request retransmissions. */
async function withLosses<T>({ node, config }: Daemon, action: () => Promise<T>): Promise<T> {
  const peers = peersOf(config);
  const parameters = ringParametersOf(config.totem);
  node.reconfigure(peers.slice(0, -1), parameters);
  const result = await action();
  node.reconfigure(peers, parameters);
  return result;
}

/** Resolves when these daemons have formed and synchronized a new ring; only then do they accept clients. */
async function onNewRing(members: readonly Daemon[]): Promise<void> {
  const synchronized = ({ node }: Daemon): Promise<void> =>
    new Promise((resolve) => {
      node.onSynchronized(() => {
        if (node.members.length === members.length) resolve();
      });
    });
  await Promise.all(members.map(synchronized));
}

async function end(daemon: Daemon): Promise<void> {
  daemon.node.crash();
  await daemon.leave();
}

async function configOf(layout: LoopbackLayout, id: number, schedRr: boolean): Promise<ClusterConfig> {
  const { config } = await loadConfig(configFile(layout, id), thisHost(instanceOf(id)));
  return { ...config, system: { ...config.system, schedRr } };
}

function daemonOf(layout: LoopbackLayout, config: ClusterConfig, answer: () => void): Promise<Daemon> {
  const logging = createLogging({ ...config.logging, ...NO_LOG_TARGETS }, { program: 'warm-up', hostname: '', pid: 0 });
  const socketPath = join(layout.runDirectory, `${config.localNode.nodeId}.sock`);
  return createDaemonNode({ config, logging, socketPath, transport: TRANSPORT, clientsWoken: [answer] });
}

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
import { compile } from './compiler.js';
import { settleProcess } from './process-state.js';
import { RehearsedClient } from './rehearsed-client.js';
import { goRoundRing } from './ring-rounds.js';

/** How often each client of a rehearsal sends: in the scenes of what is rare, and in the last ones. */
export interface Exchanges {
  readonly rare: number;
  readonly last: number;
}

/** Long enough for the ring to become idle, and to look for others. */
const QUIET_MS = 35;
const EXCHANGES: Exchanges = { rare: 32, last: 128 };
const DEADLINE_MS = 4000;
/**
 * Nodes that start together may lose a token before their ring has formed. What a member does on a quiet ring, and with
 * datagrams of strangers, is rehearsed too; and times that are no whole numbers.
 */
const TOTEM = ['token: 301', 'merge: 30', 'block_unlisted_ips: no'];
const UDPU = ['transport: udpu'];
/** On the loopback interface no frame would be cut into packets. */
const KNET = ['transport: knet', 'knet_mtu: 1500'];
/** The nodes are there by the time that a ring is begun. Much memory would have V8 collect garbage all the time. */
const TRANSPORT = { firstCheck: 0, slots: 4096, largeSlots: 32 };
const NOWHERE = { toStderr: false, toSyslog: false, toLogfile: false, subsystems: new Map(), blackbox: false };

/**
 * Three daemons inside this process, on the loopback interface, with clients that send messages, so that V8 has compiled the
 * way of the token and of a message before a real token comes. A daemon that compiles while it is on the ring is slow for its
 * first thousands of messages: code that is not compiled is ten times slower, and compiling takes processor time from what
 * else runs on the machine.
 */
export class Rehearsal {
  /** Messages of its clients that came back. */
  messages = 0;
  milliseconds = 0;
  /** Kept: code that was compiled for objects goes with them. */
  readonly daemons: Daemon[] = [];
  private client: RehearsedClient | undefined;
  private clients = 0;

  /** `directory` is for its files: it is made, and gone afterwards. */
  constructor(
    private readonly directory: string,
    private readonly exchanges = EXCHANGES,
    private readonly deadlineMs = DEADLINE_MS,
    private readonly transport: TransportName = 'udpu',
    /** Clients are served as with `sched_rr`; the priority stays what it is. */
    private readonly schedRr = false,
  ) {}

  /** Nothing of it goes on when this has settled. Rejects with an Error that says what is missing here. */
  async run(): Promise<void> {
    const begin = performance.now();
    const over = new AbortController();
    settleProcess();
    compile('nothing');
    try {
      await rm(this.directory, { recursive: true, force: true });
      await mkdir(this.directory, { mode: 0o700 });
      goRoundRing(join(this.directory, 'ring'));
      const played = this.play(over.signal);
      // Where it is cut short its client loses the connection.
      played.catch(() => undefined);
      await Promise.race([played, delay(this.deadlineMs, undefined, { signal: over.signal })]);
    } finally {
      over.abort();
      compile('usual');
      await Promise.all(this.daemons.map(end));
      // One that was cut short may be making its places still.
      await rm(this.directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 20 });
      this.milliseconds = performance.now() - begin;
    }
  }

  /**
   * V8 compiles what it has seen, and throws it away when something else happens: a node is made after others have run, a service
   * stops, another node has clients. So what is rare comes first, and nothing is compiled while nodes are made.
   */
  private async play(over: AbortSignal): Promise<void> {
    const { rare, last } = this.exchanges;
    // Broadcasts of a rehearsal would reach others: to this node's own code they are like what goes to each.
    const places = await makeLayout(this.directory, [...(this.transport === 'knet' ? KNET : UDPU), ...TOTEM]);
    // Read ahead: the first nodes are made in one turn then, and none begins a ring of its own.
    const configs = await Promise.all(NODE_IDS.map((id) => configOf(places, id, this.schedRr)));
    const first = await this.start(places, configs[0]!, over);
    const second = await this.start(places, configs[1]!, over);
    await onNewRing([first, second]);
    await this.connect(first, false);
    await this.exchange(rare);
    const third = await this.start(places, configs[2]!, over);
    await onNewRing([first, second, third]);
    over.throwIfAborted();
    compile('eagerly');
    await withLosses(first, () => this.exchange(rare));
    // The representative holds the token then, and has to be asked for it.
    await delay(QUIET_MS);
    await this.connect(third, true);
    await this.exchange(rare);
    await Promise.all([onNewRing([second, third]), first.leave()]);
    // Two nodes bring the same code to its last form as three, and sooner.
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

  private async start(places: LoopbackLayout, config: ClusterConfig, over: AbortSignal): Promise<Daemon> {
    const daemon = await daemonOf(places, config, () => this.client?.answer());
    if (over.aborted) await end(daemon);
    over.throwIfAborted();
    this.daemons.push(daemon);
    return daemon;
  }

  /** The client before it goes. */
  private async connect({ socketPath }: Daemon, usesLists: boolean): Promise<void> {
    this.client?.close();
    this.client = new RehearsedClient(await connect('cpg', { path: socketPath }), ++this.clients, usesLists);
    await this.client.join();
  }

  private async exchange(times: number): Promise<void> {
    this.messages += await this.client!.exchange(times);
  }
}

/** Meanwhile the node forgets the last one, which has to ask the others for its messages. */
async function withLosses<T>({ node, config }: Daemon, does: () => Promise<T>): Promise<T> {
  const peers = peersOf(config);
  const parameters = ringParametersOf(config.totem);
  node.reconfigure(peers.slice(0, -1), parameters);
  const result = await does();
  node.reconfigure(peers, parameters);
  return result;
}

/** Resolves when these are on a new ring, and all synchronized: a node lets clients in only then. */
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

async function configOf(places: LoopbackLayout, id: number, schedRr: boolean): Promise<ClusterConfig> {
  const { config } = await loadConfig(configFile(places, id), thisHost(instanceOf(id)));
  return { ...config, system: { ...config.system, schedRr } };
}

function daemonOf(places: LoopbackLayout, config: ClusterConfig, answer: () => void): Promise<Daemon> {
  const logging = createLogging({ ...config.logging, ...NOWHERE }, { program: 'rehearsal', hostname: '', pid: 0 });
  const socketPath = join(places.runDirectory, `${config.localNode.nodeId}.sock`);
  return createDaemonNode({ config, logging, socketPath, transport: TRANSPORT, clientsWoken: [answer] });
}

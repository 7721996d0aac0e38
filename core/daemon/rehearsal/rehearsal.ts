import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { thisHost } from '../../config/host.js';
import { loadConfig } from '../../config/load.js';
import { connect } from '../../client/connect.js';
import type { ClusterConfig, TransportName } from '../../config/model.js';
import { createLogging } from '../../log/logging.js';
import { createDaemonNode } from '../compose.js';
import type { Daemon } from '../compose.js';
import { configFile, instanceOf, makePlaces, NODE_IDS } from '../../platform/loopback-places.js';
import type { Places } from '../../platform/loopback-places.js';
import { peersOf, ringParametersOf } from '../node-options.js';
import { settleProcess } from './process-state.js';
import { RehearsedClient } from './rehearsed-client.js';
import { goRoundRing } from './ring-rounds.js';

/** A ring of a rehearsal: how many clients come one after the other, and how often each sends. */
export interface Scene {
  readonly clients: number;
  readonly exchanges: number;
  /** The ring is formed anew while the first client is there. */
  readonly reforms?: boolean;
}

/** Long enough for the ring to become idle, and to look for others. */
const QUIET_MS = 35;
/**
 * V8 compiles what it has seen: classes whose fields never changed, services that never stopped, one node that has clients. So a ring is
 * formed and ended before the one that brings the code to its last form, and clients come and go on all nodes.
 */
const SCENES: readonly Scene[] = [
  { clients: 3, exchanges: 32, reforms: true },
  { clients: 3, exchanges: 256 },
];
/** Bytes of bytecode after which V8 looks whether a function is to be compiled: fewer than usual, and the usual ones (V8 11). */
const EAGER = 10_000;
const USUAL = 132 * 1024;
const DEADLINE_MS = 4000;
/**
 * Nodes that start together may lose a token before their ring has formed. What a member does on a quiet ring, and with
 * datagrams of strangers, is rehearsed too.
 */
const TOTEM = ['token: 300', 'merge: 30', 'block_unlisted_ips: no'];
/** On the loopback interface no frame would be cut into packets. */
const KNET = ['knet_mtu: 1500'];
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
  /** Of the last scene. Kept: code that was compiled for objects goes with them. */
  daemons: readonly Daemon[] = [];

  /** `directory` is for its files: it is made, and gone afterwards. */
  constructor(
    private readonly directory: string,
    private readonly scenes: readonly Scene[] = SCENES,
    private readonly deadlineMs = DEADLINE_MS,
    private readonly transport: TransportName = 'udpu',
    /** Clients are served as with `sched_rr`; the priority stays what it is. */
    private readonly schedRr = false,
  ) {}

  /** Nothing of it goes on when this has settled. Rejects with an Error that says what is missing here. */
  async run(): Promise<void> {
    const begin = performance.now();
    const deadline = begin + this.deadlineMs;
    settleProcess();
    compileAfter(EAGER);
    try {
      for (const scene of this.scenes) if (performance.now() < deadline) await this.play(scene, deadline);
    } finally {
      compileAfter(USUAL);
      this.milliseconds = performance.now() - begin;
    }
  }

  private async play(scene: Scene, deadline: number): Promise<void> {
    await rm(this.directory, { recursive: true, force: true });
    await mkdir(this.directory, { mode: 0o700 });
    goRoundRing(join(this.directory, 'ring'));
    const daemons: Daemon[] = [];
    const over = new AbortController();
    try {
      const exchanges = this.exchanges(scene, daemons, over.signal);
      // Where it is cut short its client loses the connection.
      exchanges.catch(() => undefined);
      await Promise.race([exchanges, delay(deadline - performance.now(), undefined, { signal: over.signal })]);
    } finally {
      over.abort();
      await Promise.all(daemons.map(end));
      // A scene that was cut short may be making its places still.
      await rm(this.directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 20 });
      this.daemons = daemons;
    }
  }

  private async exchanges(
    { clients, exchanges, reforms = false }: Scene,
    daemons: Daemon[],
    over: AbortSignal,
  ): Promise<void> {
    // Broadcasts of a rehearsal would reach others: to this node's own code they are like what goes to each.
    const transport = this.transport === 'knet' ? 'knet' : 'udpu';
    const places = await makePlaces(this.directory, [
      `transport: ${transport}`,
      ...TOTEM,
      ...(transport === 'knet' ? KNET : []),
    ]);
    let client: RehearsedClient | undefined;
    // Read ahead: the nodes are made in one turn then, and none begins a ring of its own or sends to a port that is not open yet.
    const configs = await Promise.all(NODE_IDS.map((id) => configOf(places, id, this.schedRr)));
    // A node lets clients in when it is synchronized itself, which is not at the same moment on all.
    const formed: Promise<void>[] = [];
    for (const config of configs) {
      const daemon = await daemonOf(places, config, () => client?.answer());
      if (over.aborted) await end(daemon);
      over.throwIfAborted();
      daemons.push(daemon);
      formed.push(hasAll(daemon));
    }
    await Promise.all(formed);
    for (let i = 0; i < clients; i++) {
      const daemon = daemons[i % daemons.length]!;
      client = new RehearsedClient(await connect('cpg', { path: daemon.socketPath }), i + 1, i % 2 === 1);
      await client.join();
      // What is rare comes early: code that was compiled without it is thrown away.
      if (i === 0 && reforms) await reform(daemons);
      const half = (): Promise<number> => client!.exchange(exchanges / 2);
      this.messages += await (i === 0 ? withLosses(daemon, half) : half());
      // The representative holds the token then, and has to be asked for it.
      if (i === 0) await delay(QUIET_MS);
      this.messages += await half();
      client.close();
    }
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

async function reform(daemons: readonly Daemon[]): Promise<void> {
  const formed = daemons.map(hasAll);
  daemons[0]!.node.reform();
  await Promise.all(formed);
}

function compileAfter(bytes: number): void {
  if (process.versions.v8.startsWith('11.')) setFlagsFromString(`--interrupt-budget=${bytes}`);
}

/** Resolves when the node is on a ring of all, and synchronized. */
function hasAll({ node }: Daemon): Promise<void> {
  return new Promise((resolve) => {
    node.onSynchronized(() => {
      if (node.members.length === NODE_IDS.length) resolve();
    });
  });
}

async function end(daemon: Daemon): Promise<void> {
  daemon.node.crash();
  await daemon.leave();
}

async function configOf(places: Places, id: number, schedRr: boolean): Promise<ClusterConfig> {
  const { config } = await loadConfig(configFile(places, id), thisHost(instanceOf(id)));
  return { ...config, system: { ...config.system, schedRr } };
}

function daemonOf(places: Places, config: ClusterConfig, answer: () => void): Promise<Daemon> {
  const logging = createLogging({ ...config.logging, ...NOWHERE }, { program: 'rehearsal', hostname: '', pid: 0 });
  const socketPath = join(places.runDirectory, `${config.localNode.nodeId}.sock`);
  return createDaemonNode({ config, logging, socketPath, transport: TRANSPORT, clientsWoken: [answer] });
}

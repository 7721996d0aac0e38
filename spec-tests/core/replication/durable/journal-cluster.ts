import { CsError, CsErrorCode } from '../../../../core/base/errors.js';
import type { Durability } from '../../../../core/host/contract/durability.js';
import { RequestWriter, decodeEvent } from '../../../../core/client/protocol/operations.js';
import {
  SaError,
  definePlugin,
  type Operation,
  type Plugin,
  type ServiceConnection,
} from '../../../../core/sdk/index.js';
import { Icmap, StatisticsMap, cmapPlugin, type ConfigurationEntry } from '../../../../core/services/cmap/index.js';
import { quorumPlugin } from '../../../../core/services/quorum/index.js';
import { votequorumPlugin } from '../../../../core/services/votequorum/index.js';
import { simulatedAddress, stoppedClock } from '../../../../core/sdk/testing/core-services.js';
import { QUICK_RING } from '../../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';
import {
  JOURNAL,
  Operations,
  journalPlugin,
  type JournalEngine,
  type JournalOptions,
  type Line,
  type Tip,
} from './journal.js';

/** Compacts after a few lines, so that short runs have snapshots. */
export const TINY_LOG = { segmentBytes: 2048, snapshotAfterBytes: 3000, retainedBytes: 1000, backlogBytes: 20_000 };

export type QuorumKeys = Readonly<Record<string, number | string>>;

export interface JournalClusterOptions {
  readonly nodes: readonly number[];
  readonly seed?: number;
  readonly distanceMs?: (from: number, to: number) => number;
  /** The keys of the `quorum` section. Without them there is no provider, and every partition is quorate. */
  readonly quorum?: QuorumKeys;
  /** The nodelist's votes as a node sees them, or an empty map for no nodelist. Without a provider they may change at any time. */
  readonly votes?: (node: number) => ReadonlyMap<number, number>;
  readonly checkServices?: boolean;
  /** Takes the place of the journal. */
  readonly plugin?: (node: number) => Plugin;
  /** Undefined: the node does not run the service. */
  readonly journal?: (node: number) => JournalOptions | undefined;
}

/** A client of the journal. A call rejects with an SaError, or with the reason for which the connection has ended. */
export class JournalClient {
  private readonly calls = new Map<number, { resolve(body: Uint8Array): void; reject(error: Error): void }>();
  private readonly writer = new RequestWriter();
  private lastCall = 0;
  private isLost = false;

  constructor(private readonly connection: ServiceConnection) {
    connection.onEvent((message) => {
      const event = decodeEvent(message);
      if (event.kind === 'notice') return;
      const call = this.calls.get(event.call);
      this.calls.delete(event.call);
      if (event.error === CsErrorCode.OK) call?.resolve(event.body);
      else call?.reject(new SaError(event.error, new TextDecoder().decode(event.body)));
    });
    connection.onClose(() => this.lost());
  }

  lost(): void {
    this.isLost = true;
    for (const call of this.calls.values()) call.reject(new CsError('ERR_LIBRARY', 'the connection has ended'));
    this.calls.clear();
  }

  append(line: string | Line): Promise<Tip> {
    return this.call(Operations.append, typeof line === 'string' ? { text: line } : line);
  }

  read(): Promise<Tip> {
    return this.call(Operations.read, null);
  }

  async call<Q, R>(operation: Operation<Q, R>, request: Q): Promise<R> {
    if (this.isLost) throw new CsError('ERR_LIBRARY', 'the connection has ended');
    const call = ++this.lastCall;
    this.connection.send(this.writer.encode(operation, call, request));
    return operation.reply.decode(await new Promise((resolve, reject) => this.calls.set(call, { resolve, reject })));
  }

  close(): void {
    if (!this.isLost) this.connection.close();
  }
}

export class JournalCluster extends MinimalCluster {
  private readonly clients: [node: number, client: JournalClient][] = [];

  constructor(options: JournalClusterOptions) {
    const { nodes, seed = 1, distanceMs = () => 0 } = options;
    super({
      nodes,
      seed,
      distanceMs,
      parameters: QUICK_RING,
      ...(options.checkServices === false && { checkServices: false }),
      plugins: (node) => pluginsOf(node, options),
    });
  }

  engine(node: number): JournalEngine {
    return this.node(node).host.service(JOURNAL.name)!.engine as JournalEngine;
  }

  durability(node: number): Durability {
    return this.node(node).host.service(JOURNAL.name)!.durability!;
  }

  client(node: number): JournalClient {
    const client = new JournalClient(this.node(node).connect(JOURNAL.name));
    this.clients.push([node, client]);
    return client;
  }

  override crash(node: number): void {
    super.crash(node);
    for (const [at, client] of this.clients) if (at === node) client.lost();
  }

  append(node: number, line: string | Line): Promise<Tip> {
    return this.settled(this.client(node).append(line));
  }

  /** Starts these nodes if they are down, and waits until they are one ring whose election has ended. */
  async together(...nodes: number[]): Promise<void> {
    this.start(...nodes);
    await this.formed(...nodes);
    await this.run(50);
  }

  acceptLoss(node: number, keep = false): Promise<string | undefined> {
    return this.settled(new Promise((resolve) => this.durability(node).acceptLoss(resolve, keep)));
  }
}

function pluginsOf(node: number, options: JournalClusterOptions): Plugin[] {
  const { nodes, quorum, votes, journal = () => ({}) } = options;
  const own = journal(node);
  const plugins = own === undefined ? [] : [options.plugin?.(node) ?? journalPlugin(own)];
  if (quorum === undefined) return votes === undefined ? plugins : [rulesPlugin(() => votes(node)), ...plugins];
  return [...votequorumPlugins(node, quorum, votes?.(node) ?? new Map(nodes.map((id) => [id, 1]))), ...plugins];
}

/** The services that give a node quorum, by the keys of its `quorum` section and the votes of its nodelist. */
export function votequorumPlugins(node: number, quorum: QuorumKeys, votes: ReadonlyMap<number, number>): Plugin[] {
  const entries: ConfigurationEntry[] = [
    ...Object.entries(quorum).map(([key, value]): ConfigurationEntry => {
      if (typeof value === 'string') return { path: `quorum.${key}`, type: 'str', value };
      return { path: `quorum.${key}`, type: /votes|window|timeout/.test(key) ? 'u32' : 'u8', value };
    }),
    ...[...votes].flatMap(([id, value], at): ConfigurationEntry[] => [
      { path: `nodelist.node.${at}.nodeid`, type: 'u32', value: id },
      { path: `nodelist.node.${at}.name`, type: 'str', value: `n${id}` },
      { path: `nodelist.node.${at}.ring0_addr`, type: 'str', value: simulatedAddress(id) },
      { path: `nodelist.node.${at}.quorum_votes`, type: 'u32', value },
      ...(id === node ? [{ path: 'nodelist.local_node_pos', type: 'u32', value: at } as const] : []),
    ]),
  ];
  const statistics = new StatisticsMap(stoppedClock, () => undefined);
  const cmap = cmapPlugin({ map: new Icmap(), statistics, entries, addressOf: simulatedAddress, shutdown: () => 0 });
  return [cmap, quorumPlugin(true), votequorumPlugin()];
}

/** Has votes but no quorum, so that only the protocol's own majorities keep a partition safe. */
function rulesPlugin(votes: () => ReadonlyMap<number, number>): Plugin {
  const service = { id: 51, name: 'rules' };
  const quorumRules = () => ({ votes: votes(), ownVotes: 1, expectedVotes: 0, disjoint: false });
  const create = () => ({ ...service, priority: 1, version: 0, messages: [], quorumRules });
  return definePlugin({ name: 'rules', version: '1.0.0', sdk: 1, service, create });
}

import type { Timer } from '../../../../core/base/clock.js';
import { provide } from '../../../../core/host/contract/capabilities.js';
import type { Plugin } from '../../../../core/host/contract/plugin.js';
import { Icmap, StatisticsMap, ValueType, cmapPlugin } from '../../../../core/services/cmap/index.js';
import {
  MANAGED_CONFIG,
  type ConfigEvent,
  type ManagedConfig,
  type Outcome,
  type Request,
} from '../../../../core/features/management/engine/contract.js';
import { managementPlugin } from '../../../../core/features/management/engine/index.js';
import {
  ChangeKind,
  NodeState,
  type Change,
  type ListedNode,
  type Summary,
} from '../../../../core/features/management/engine/messages.proto.js';
import { maintenancePlugin } from '../../../../core/services/maintenance/index.js';
import { quorumPlugin, type QuorumEngine } from '../../../../core/services/quorum/index.js';
import { votequorumPlugin } from '../../../../core/services/votequorum/index.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import type { Conditions, NetworkFault } from '../../../../core/sdk/testing/conditions.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { wrapEngine } from '../../../support/wrap-engine.js';
import { QUICK_RING } from '../../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';
import { FakeClock } from '../../../support/fake-clock.js';

export const HOSTS = [1, 2, 3, 4, 5, 6];
export const TRIAL_MS = 4000;
const RELOADING = 'config.totemconfig_reload_in_progress';

/** A configuration file: the nodelist, and a label for each edit that was pushed. */
export interface File {
  readonly version: number;
  readonly nodes: readonly ListedNode[];
  readonly labels: readonly string[];
  /** Nodes reach each other only on the same network. A negative one is blocked for the nodes from that id on. */
  readonly network?: number;
}

export const activeNode = (nodeId: number): ListedNode => ({
  nodeId,
  name: `n${nodeId}`,
  votes: 1,
  state: NodeState.ACTIVE,
});

export interface Host {
  file: File | undefined;
  readonly prepared: Map<number, File>;
  alternates?: readonly File[];
  /** The step at which the disk fails. */
  trouble?: 'prepare' | 'reload' | 'install' | 'hangs' | undefined;
  /** The daemon lacks the service. */
  program?: 'corosync' | 'unmanaged';
  isInUse?: boolean;
  daemon: Daemon | undefined;
}

/** Simulated nodes with votequorum, the management service and a file each. A node drops the packets of nodes that it does not list. */
export class ManagedCluster {
  readonly sim: SimulatedCluster;
  readonly hosts = new Map<number, Host>(
    HOSTS.map((id) => [id, { file: undefined, prepared: new Map(), daemon: undefined }]),
  );
  /** Every file that a node has installed. */
  readonly installed: File[] = [];
  /** The nodes that lost quorum while they had a vote, once for each time. */
  readonly losses: number[] = [];
  readonly random: Random;
  hasTwoNode = false;
  /** Off by default, because this second guard would hide a missing check of quorum, on which other rules depend. */
  needsMajority = false;
  /** Further plugins of each node. */
  services: (nodeId: number) => readonly Plugin[] = () => [];
  private cut: NetworkFault | undefined;

  constructor(size: number, seed = 1) {
    const file = { version: 1, nodes: HOSTS.slice(0, size).map(activeNode), labels: [] };
    for (const { nodeId } of file.nodes) this.host(nodeId).file = file;
    this.random = new Random(seed, 'files');
    this.sim = new MinimalCluster({
      nodes: HOSTS,
      seed,
      parameters: QUICK_RING,
      plugins: (nodeId) => this.host(nodeId).daemon!.plugins(),
      capabilities: (nodeId) => provide(MANAGED_CONFIG, () => this.host(nodeId).daemon!),
    });
  }

  host(nodeId: number): Host {
    return this.hosts.get(nodeId)!;
  }

  get running(): number[] {
    return HOSTS.filter((nodeId) => this.host(nodeId).daemon !== undefined);
  }

  /** Starts these hosts, or all that have a file. */
  start(...nodeIds: number[]): void {
    for (const nodeId of nodeIds.length > 0 ? nodeIds : HOSTS) {
      const host = this.host(nodeId);
      if (host.file === undefined || host.daemon !== undefined) continue;
      host.daemon = new Daemon(this, nodeId, host.file);
      this.applyNodelists();
      this.sim.start(nodeId);
    }
  }

  crash(nodeId: number): void {
    const host = this.host(nodeId);
    host.daemon?.end();
    host.daemon = undefined;
    this.sim.crash(nodeId);
  }

  /** Resolves to undefined if the node dies first. */
  request(nodeId: number, request: Request): Promise<Outcome | undefined> {
    return this.host(nodeId).daemon!.request(request);
  }

  /** Pushes a node's running file with one more label. */
  push(nodeId: number, label: string, allowDown = false, edit: Partial<File> = {}): Promise<Outcome | undefined> {
    const { running } = this.host(nodeId).daemon!;
    const file = { ...running, labels: [...running.labels, label], ...edit };
    return this.request(nodeId, { kind: 'push', text: JSON.stringify(file), version: file.version, allowDown });
  }

  /** Has a host listed, and gives it the file. Its daemon is not started. */
  async admit(sponsor: number, name: string): Promise<Outcome | undefined> {
    const outcome = await this.request(sponsor, { kind: 'add', name, addresses: [] });
    if (outcome?.kind !== 'applied' || !this.hosts.has(outcome.nodeId)) return outcome;
    this.crash(outcome.nodeId);
    this.hosts.set(outcome.nodeId, { file: this.host(sponsor).file, prepared: new Map(), daemon: undefined });
    return outcome;
  }

  isQuorate(nodeId: number): boolean {
    return (this.sim.node(nodeId).host.service('quorum')!.engine as QuorumEngine).quorate;
  }

  applyNodelists(): void {
    const { conditions } = this.sim as unknown as { conditions: Conditions };
    const lists = (a: number, b: number) => this.host(a).daemon?.inUse.nodes.some(({ nodeId }) => nodeId === b) ?? true;
    const networkOf = (node: number) => this.host(node).daemon?.inUse.network ?? 0;
    const reaches = (a: number, b: number) =>
      lists(a, b) && networkOf(a) === networkOf(b) && (networkOf(a) >= 0 || a < -networkOf(a));
    const pairs = HOSTS.flatMap((a) => HOSTS.map((b): [number, number] => [a, b]));
    const links = pairs.filter(([a, b]) => a !== b && !(reaches(a, b) && reaches(b, a)));
    if (this.cut !== undefined) conditions.end(this.cut);
    this.cut = { kind: 'cut', links: links.map(([a, b]) => [a - 1, b - 1]) };
    conditions.begin(this.cut);
  }
}

/**
 * A stub of the engine's contract with the daemon, for one run of the node. Each call takes up to 20 ms, and a test can make it fail.
 * The search of the whole product runs the daemon's own implementation on simulated machines.
 */
class Daemon implements ManagedConfig {
  private readonly map = new Icmap();
  private readonly waiting = new Map<number, (outcome: Outcome | undefined) => void>();
  private readonly steps: (() => void)[] = [];
  private listener!: (event: ConfigEvent) => void;
  private timer!: Timer;
  private requests = 0;
  /** The last request's reason to wait. */
  waitsFor = '';
  private onTrial: File | undefined;

  constructor(
    private readonly cluster: ManagedCluster,
    private readonly nodeId: number,
    public running: File,
  ) {}

  get inUse(): File {
    return this.onTrial ?? this.running;
  }

  private get host(): Host {
    return this.cluster.host(this.nodeId);
  }

  plugins(): Plugin[] {
    const { cluster, map, nodeId } = this;
    this.publish();
    const statistics = new StatisticsMap(new FakeClock(), () => undefined);
    const host = () => cluster.sim.node(nodeId).host;
    const plugin = managementPlugin({
      isChorale: (member) => cluster.host(member).program !== 'corosync',
      isInUse: () => this.host.isInUse === true,
      services: () => host().services,
    });
    const management = wrapEngine(plugin, (context, create) => {
      this.timer = context.clock.timer(() => this.step());
      const quorum = context.capability<QuorumEngine>('quorum');
      let wasQuorate = false;
      quorum.onReport(({ quorate }) => {
        if (wasQuorate && !quorate && map.u32(`nodelist.node.${nodeId}.quorum_votes`)) cluster.losses.push(nodeId);
        wasQuorate = quorate;
      });
      return create(context);
    });
    const cmap = cmapPlugin({ map, statistics, entries: [], addressOf: String, shutdown: () => undefined });
    const common = [cmap, quorumPlugin(true), votequorumPlugin(), ...cluster.services(nodeId)];
    if (this.host.program) return common;
    return [...common, maintenancePlugin(host), management];
  }

  request(request: Request): Promise<Outcome | undefined> {
    return new Promise((resolve) => {
      this.waiting.set(++this.requests, resolve);
      this.listener({ kind: 'request', id: this.requests, request });
    });
  }

  end(): void {
    for (const resolve of this.waiting.values()) resolve(undefined);
    this.steps.length = 0;
  }

  follow(listener: (event: ConfigEvent) => void): void {
    this.listener = listener;
    this.later(() => this.announce(Math.max(0, ...this.host.prepared.keys())));
  }

  answer(id: number, outcome: Outcome): void {
    this.waiting.get(id)?.(outcome);
  }

  progress(_id: number, text: string): void {
    this.waitsFor = text;
  }

  /** Reports a validator that is still running. */
  checking(): void {
    this.listener({ kind: 'checking' });
  }

  /** The commands that wait for an answer are interrupted. */
  interrupt(): void {
    for (const id of this.waiting.keys()) this.listener({ kind: 'cancel', id });
  }

  prepare: ManagedConfig['prepare'] = (version, change, done) =>
    this.later(() => {
      if (this.host.trouble === 'prepare') return done({ problem: 'the disk is full' });
      const file = { ...changed(this.running, change), version };
      this.host.prepared.set(version, file);
      done({ summary: this.summaryOf(file), notes: [] });
    });

  /** The rename and the reload are separate steps, so that a crash can come between them. */
  install: ManagedConfig['install'] = (version, done) =>
    this.later(() => {
      const { host, cluster } = this;
      const file = host.prepared.get(version);
      if (host.trouble === 'install' || file === undefined) return done('the rename failed');
      cluster.installed.push((host.file = file));
      for (const old of host.prepared.keys()) if (old <= version) host.prepared.delete(old);
      this.steps.unshift(() => {
        this.running = file;
        this.reload(undefined);
        this.announce(0);
        done(undefined);
      });
    });

  tryOut: ManagedConfig['tryOut'] = (version, done) =>
    this.later(() => {
      const { trouble, prepared, alternates } = this.host;
      if (trouble === 'reload') return done('the port is in use');
      this.reload(alternates?.find((file) => file.version === version) ?? prepared.get(version));
      done(undefined);
    });

  revert(done: () => void): void {
    this.later(() => {
      this.reload(undefined);
      done();
    });
  }

  keepAlternate: ManagedConfig['keepAlternate'] = (version, done) =>
    this.later(() => {
      const file = this.host.prepared.get(version)!;
      if (file.network !== this.running.network) this.host.alternates = [this.running, file];
      this.announce(0);
      done(undefined);
    });

  forgetAlternate(): void {
    this.later(() => (this.host.alternates = []));
  }

  discard(version: number): void {
    this.later(() => this.host.prepared.delete(version));
  }

  read(done: (text: string) => void): void {
    this.later(() => done(JSON.stringify(this.running)));
  }

  retire(): void {
    const { host, cluster, nodeId } = this;
    host.file = undefined;
    const timer = cluster.sim.program(nodeId).clock.timer(() => {
      if (host.daemon !== this) return;
      void cluster.sim
        .node(nodeId)
        .leave()
        .then(() => host.daemon === this && cluster.crash(nodeId));
    });
    timer.start(10);
  }

  private later(step: () => void): void {
    this.steps.push(step);
    if (!this.timer.running) this.timer.start(this.cluster.random.logUniform(0.1, 20));
  }

  private step(): void {
    if (this.host.trouble !== 'hangs') this.steps.shift()?.();
    if (this.steps.length > 0) this.timer.start(this.host.trouble ? 500 : this.cluster.random.logUniform(0.1, 20));
  }

  private announce(promised: number): void {
    const { alternates = [] } = this.host;
    const summary = this.summaryOf(this.running);
    const others = alternates.filter(({ version }) => version !== summary.version);
    this.listener({
      kind: 'running',
      summary,
      promised,
      ...(others.length === 1 && { alternate: others[0]!.version }),
    });
  }

  private reload(onTrial: File | undefined): void {
    this.onTrial = onTrial;
    this.publish();
    this.cluster.applyNodelists();
  }

  private publish(): void {
    const { map } = this;
    map.setNumber(RELOADING, ValueType.U8, 1);
    for (const key of [...map.keys('nodelist.node.')]) map.delete(key);
    for (const { nodeId, votes } of this.inUse.nodes) {
      map.setNumber(`nodelist.node.${nodeId}.nodeid`, ValueType.U32, nodeId);
      map.setNumber(`nodelist.node.${nodeId}.quorum_votes`, ValueType.U32, votes);
    }
    map.setNumber('nodelist.local_node_pos', ValueType.U32, this.nodeId);
    if (this.cluster.hasTwoNode) map.setNumber('quorum.two_node', ValueType.U8, 1);
    map.setNumber(RELOADING, ValueType.U8, 0);
  }

  private summaryOf({ version, nodes }: File): Summary {
    const rule = { hasDevice: false, deviceVotes: 0, lowersVotes: false, needsMajority: this.cluster.needsMajority };
    const expectedVotes = nodes.reduce((sum, { votes }) => sum + votes, 0);
    return { version, nodes: [...nodes], expectedVotes, trialMs: TRIAL_MS, rule };
  }
}

function changed(file: File, { kind, text, nodeId, name }: Change): File {
  if (kind === ChangeKind.REPLACE) return JSON.parse(text) as File;
  const node = file.nodes.find((one) => one.nodeId === nodeId)!;
  const others = file.nodes.filter((one) => one !== node);
  if (kind === ChangeKind.ADD) others.push({ nodeId, name, votes: 0, state: NodeState.JOINING });
  if (kind === ChangeKind.PROMOTE) others.push({ ...node, votes: 1, state: NodeState.ACTIVE });
  if (kind === ChangeKind.DEMOTE) others.push({ ...node, votes: 0, state: NodeState.LEAVING });
  return { ...file, nodes: others.sort((a, b) => a.nodeId - b.nodeId) };
}

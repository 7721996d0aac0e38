import { JOIN_TIMEOUT_MS } from '../../../../core/features/management/engine/coordinator.js';
import type { Outcome } from '../../../../core/features/management/engine/contract.js';
import { NodeState } from '../../../../core/features/management/engine/messages.proto.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { HOSTS, ManagedCluster, type File } from './managed-cluster.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const STEPS = 7;
/** A change takes about so long. */
const BREAKS_MS = 60;
/** A push takes about so long, with its trial. */
const PUSH_MS = 700;
const SETTLES_MS = 5000;

/** Operators push files and add and remove nodes, also simultaneously, while nodes, disks and the network fail. */
export function runManagement(seed: number): Promise<ServiceRunResult> {
  return new ManagementRun(seed).play('config: nothing breaks');
}

class ManagementRun extends ClusterRun {
  protected readonly nodeIds = HOSTS;
  protected readonly cluster: SimulatedCluster;
  private readonly managed: ManagedCluster;
  private readonly random: Random;
  /** Only disks and joining hosts fail, which must never cost quorum. */
  private readonly isCalm: boolean;
  /** Pushes move the nodes to other networks, some of which are blocked. */
  private readonly moves: boolean;
  private readonly outcomes = new Map<string, Outcome['kind'] | undefined>();
  private readonly requests: Promise<unknown>[] = [];
  private count = 0;

  constructor(private readonly seed: number) {
    super();
    this.random = new Random(seed, 'management');
    this.isCalm = seed % 3 === 0;
    this.moves = seed % 3 === 1;
    this.managed = new ManagedCluster(this.random.pick(this.isCalm ? [1, 1, 2, 3] : [1, 2, 3, 3, 4, 5]), seed);
    this.cluster = this.managed.sim;
  }

  protected async go(): Promise<void> {
    const { cluster, managed, random } = this;
    managed.start();
    await cluster.formed(...managed.running);
    for (let step = 0; step < STEPS; step++) {
      if (random.chance(0.2))
        managed.host(random.pick(HOSTS)).trouble = this.isCalm
          ? 'prepare'
          : random.pick(['prepare', 'reload', 'install']);
      for (let left = random.pick([1, 1, 2]); left > 0; left--) this.requests.push(this.request());
      await cluster.run(random.logUniform(2, random.pick([BREAKS_MS, PUSH_MS])));
      if (!this.isCalm) await (random.chance(0.25) ? this.interruptCommit() : this.harm());
      await cluster.run(SETTLES_MS);
      this.checkQuorum();
      if (random.chance(0.6)) await this.repair(SETTLES_MS);
    }
    if (this.moves && this.seed % 2 === 0) await this.splitMove();
    await this.repair(SETTLES_MS);
    await cluster
      .until(() => this.disagreement() === undefined, 'agreement', 2 * JOIN_TIMEOUT_MS)
      .catch(() => undefined);
    await cluster.settled(Promise.all(this.requests));
    await this.repair(SETTLES_MS);
    await cluster
      .until(() => this.disagreement() === undefined, 'agreement', 2 * JOIN_TIMEOUT_MS)
      .catch(() => undefined);
    this.check();
  }

  private async request(): Promise<void> {
    const { managed, random } = this;
    const quorate = managed.running.filter((node) => managed.isQuorate(node));
    if (managed.running.length === 0) return;
    const at = random.pick(quorate.length > 0 && random.chance(0.7) ? quorate : managed.running);
    const { nodes } = managed.host(at).daemon!.running;
    const label = `change ${++this.count}`;
    const chance = random.below(10);
    // A node that is down during a move stays behind, which is why that push must be forced.
    if (this.moves && chance < 8) {
      const network = nodes.length > 1 && random.chance(0.4) ? -random.pick(nodes).nodeId : this.count;
      this.outcomes.set(label, (await managed.push(at, label, false, { network }))?.kind);
    } else if (this.moves || chance < 5)
      this.outcomes.set(label, (await managed.push(at, label, random.chance(0.7)))?.kind);
    else if (chance < 7) await managed.request(at, { kind: 'remove', nodeId: random.pick(nodes).nodeId });
    else if (nodes.every(({ nodeId }) => nodeId < HOSTS.length - 1)) await this.join(at, label);
  }

  private async join(sponsor: number, name: string): Promise<void> {
    const { managed, random } = this;
    const outcome = await managed.admit(sponsor, name);
    if (outcome?.kind !== 'applied' || !HOSTS.includes(outcome.nodeId)) return;
    for (const { nodeId } of managed.host(sponsor).file!.nodes) {
      if (managed.host(nodeId).file?.nodes.some((node) => node.name === name)) continue;
      this.violate('config: all nodes list a host before it starts', `node ${nodeId} does not list ${outcome.nodeId}`);
    }
    if (random.chance(0.7)) return managed.start(outcome.nodeId);
    managed.host(outcome.nodeId).file = undefined;
    if (random.chance(0.7)) await managed.request(sponsor, { kind: 'abandon', nodeId: outcome.nodeId });
  }

  /** One node installs a change and is cut off; the others die before they do, restart, and go on. */
  private async interruptCommit(): Promise<void> {
    const { cluster, managed } = this;
    const { length } = managed.installed;
    this.requests.push(this.request());
    for (let waited = 0; waited < PUSH_MS && managed.installed.length === length; waited += 0.25)
      await cluster.run(0.25);
    const ahead = managed.running.filter((node) => managed.host(node).file === managed.installed[length]);
    for (const node of managed.running) if (!ahead.includes(node)) managed.crash(node);
    this.part(ahead);
    managed.start();
    await cluster.run(SETTLES_MS);
    this.requests.push(this.request());
  }

  /** Only some nodes can install a confirmed move, and they stay cut off until the push has been answered. */
  private async splitMove(): Promise<void> {
    const { cluster, managed, random } = this;
    await this.repair(SETTLES_MS);
    const at = random.pick(managed.running);
    const failing = managed.running.filter((node) => node === at || random.chance(0.3));
    for (const node of failing) managed.host(node).trouble = 'install';
    const outcome = managed.push(at, 'last move', false, { network: ++this.count });
    await cluster.run(SETTLES_MS);
    this.part(failing);
    this.outcomes.set('last move', (await cluster.settled(outcome))?.kind);
  }

  private harm(): void {
    const { managed, random } = this;
    const chance = random.below(10);
    if (chance < 4) this.part(HOSTS.filter(() => random.chance(0.4)));
    else if (chance < 8)
      for (const node of managed.running) if (random.chance(chance === 7 ? 0.8 : 0.3)) managed.crash(node);
    if (chance === 7) managed.start(...HOSTS.filter(() => random.chance(0.7)));
  }

  private async repair(thenMs: number): Promise<void> {
    const { cluster, managed } = this;
    for (const host of managed.hosts.values()) host.trouble = undefined;
    cluster.partition();
    managed.start();
    await cluster.run(thenMs);
  }

  private checkQuorum(): void {
    const { cluster, managed } = this;
    const quorate = managed.running.filter((node) => managed.isQuorate(node));
    const rings = quorate.map((node) => cluster.node(node).status.members);
    if (rings.some((ring) => !ring.some((node) => rings[0]!.includes(node)))) {
      this.violate('config: one quorate partition', `quorate: ${rings.join(' and ')}`);
    }
  }

  private get latest(): File {
    const files = [...this.managed.hosts.values()].flatMap(({ file }) => file ?? []);
    return files.reduce((best, file) => (file.version > best.version ? file : best));
  }

  private disagreement(): string | undefined {
    const { managed, latest } = this;
    for (const { nodeId, state } of latest.nodes) {
      const version = managed.host(nodeId).daemon?.inUse.version;
      if (state !== NodeState.ACTIVE) return `node ${nodeId} is still joining or leaving`;
      if (version !== latest.version) return `node ${nodeId} runs version ${version}, not ${latest.version}`;
      if (!managed.isQuorate(nodeId)) return `node ${nodeId} is not quorate`;
    }
    return undefined;
  }

  private check(): void {
    const { installed, losses } = this.managed;
    this.checkQuorum();
    const disagreement = this.disagreement();
    if (disagreement !== undefined) this.violate('config: all nodes end with one file', disagreement);
    if (this.isCalm && losses.length > 0) this.violate('config: a change costs no quorum', `lost on ${losses.join()}`);
    for (const file of installed) {
      if ((file.network ?? 0) < 0)
        this.violate('config: a file that separates nodes is not installed', `${file.version}`);
      const first = installed.find(({ version }) => version === file.version);
      if (JSON.stringify(first) !== JSON.stringify(file))
        this.violate('config: a version is one file', `${file.version}`);
    }
    for (const [label, kind] of this.outcomes) {
      if (kind === 'applied' && !this.latest.labels.includes(label))
        this.violate('config: no applied push is lost', label);
      if ((kind === 'refused' || kind === 'reverted') && installed.some(({ labels }) => labels.includes(label))) {
        this.violate('config: a refused push changes no node', label);
      }
    }
  }
}

import { AisLibrary, B_01_01 } from '../../../core/sdk/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { OpenAmf } from '../../../plugins/amf/cli/open.js';
import { Document } from '../../../plugins/amf/configuration/document.js';
import amfPlugin, { AdminOperation, type AmfCallbacks } from '../../../plugins/amf/index.js';
import { Operations } from '../../../plugins/amf/protocol.js';
import { storePlugin } from '../../../plugins/amf/storage/store.js';
import { AgentMachine } from './agent-machine.js';
import { quorumPlugins } from '../ais/quorum-plugins.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';

const KEPT = 'amf store: an acknowledged application is kept';
const LOCKED = 'amf store: a locked application does not start';
const EDITED = 'amf store: an edited file wins at a start of all nodes';

const applicationOf = (name: string): object => ({
  nodes: '*',
  components: { a: { agent: 'ocf:test:Address', parameters: { name }, commandTimeout: 500 } },
});
const fileOf = (...names: string[]): string =>
  JSON.stringify({
    startupTimeout: 1000,
    applications: Object.fromEntries(names.map((name) => [name, applicationOf(name)])),
  });

/** Concurrent edits and locks, then restarts of all nodes, or of all but one whose memory is out of date. */
export function runAmfStore(seed: number): Promise<ServiceRunResult> {
  return new StoreRun(seed).play('amf store: every call returns');
}

class StoreRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly machines = new Map<number, AgentMachine>();
  private readonly added = new Set(['first']);
  private readonly locked = new Set<string>();

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'amf store');
    const votes = new Map(this.nodeIds.map((node) => [node, 1]));
    for (const node of this.nodeIds) {
      const machine = new AgentMachine(node, () => this.cluster, fileOf('first'));
      machine.activated = (name) => void (this.locked.has(name) && this.violate(LOCKED, `${name} on node ${node}`));
      this.machines.set(node, machine);
    }
    this.cluster = new MinimalCluster({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      plugins: (node) => [...quorumPlugins(node, votes), amfPlugin, storePlugin],
      capabilities: (node) => this.machines.get(node)!.boot(),
    });
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    cluster.start();
    await this.cluster.run(4000);
    for (let round = 0; round < 3; round++) {
      const absent = random.pick([[], [1], [3]]);
      const present = nodeIds.filter((node) => !absent.includes(node));
      if (absent.length > 0) this.part(absent);
      await this.cluster.run(5000);
      const names = await this.cluster.settled(Promise.all(present.map((node) => this.add(node, `a${round}-${node}`))));
      await this.cluster.run(2000);
      await this.lock(random.pick(present), random.pick(names));
      await this.restart(present);
      await this.expectApplications(KEPT, [...this.added]);
    }
    const edited = [...this.locked, 'edited'];
    this.machines.get(random.pick(nodeIds))!.configuration = fileOf(...edited);
    await this.restart(nodeIds);
    await this.expectApplications(EDITED, edited);
  }

  private async add(node: number, name: string): Promise<string> {
    const amf = await this.open(node);
    for (let attempt = 1; ; attempt++) {
      try {
        const { text, file, version } = await amf.perform(Operations.editable, {});
        const edited = Document.of(text, file).with(['applications', name], applicationOf(name));
        const { notStored } = await amf.perform(Operations.configure, { file, text: edited.text, base: version });
        if (notStored !== undefined) this.violate(KEPT, `a majority has not stored ${name}: ${notStored}`);
        this.added.add(name);
        return name;
      } catch (error) {
        if (attempt === 100 || !String(error).includes('TRY_AGAIN')) throw error;
      }
    }
  }

  /** Returns at the moment of the acknowledgement. */
  private async lock(node: number, name: string): Promise<void> {
    const amf = await this.cluster.settled(this.open(node));
    const request = { operation: AdminOperation.LOCK, name: `safApp=${name}` };
    const cutPower = (): void => this.nodeIds.forEach((one) => this.cluster.pause(one));
    await this.cluster.settled(amf.perform(Operations.administer, request).then(cutPower));
    this.locked.add(name);
  }

  /** The others keep their memory. One node returns first, so that such a memory is needed for quorum. */
  private async restart(nodes: readonly number[]): Promise<void> {
    const { cluster } = this;
    for (const node of this.nodeIds) {
      if (nodes.includes(node)) {
        cluster.crash(node);
        this.machines.get(node)!.powerOff();
      } else cluster.resume(node);
    }
    cluster.partition();
    cluster.start(nodes.at(-1)!);
    await this.cluster.run(nodes.length < this.nodeIds.length ? 8000 : 0);
    cluster.start(...nodes.slice(0, -1));
    await this.cluster.run(8000);
  }

  private async expectApplications(property: string, names: readonly string[]): Promise<void> {
    const active = [...this.machines.values()].flatMap((machine) => [...machine.active]).sort();
    const wanted = names.filter((name) => !this.locked.has(name)).sort();
    if (active.join() !== wanted.join()) this.violate(property, `${active.join()} run, and not ${wanted.join()}`);
    const { applications = [] } = await this.cluster.settled(this.open(1).then((amf) => amf.tree()));
    if (applications.length !== names.length) this.violate(property, `${applications.length} are configured`);
  }

  private open(node: number): Promise<OpenAmf> {
    const library = new AisLibrary<AmfCallbacks, OpenAmf>(
      { service: 'amf', versions: [B_01_01], create: (session) => new OpenAmf(session, undefined) },
      this.cluster.program(node),
    );
    return library.initialize({}, B_01_01);
  }
}

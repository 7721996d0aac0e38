import { connect, type Cluster } from 'chorale';
import { defineService, type Service } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import {
  DEPLOYMENT_ACTIONS,
  type DeploymentActions,
  type DeploymentNode,
} from '../../../../../core/features/coordination/deployment/contract.js';
import { DeploymentEngine } from '../../../../../core/features/coordination/deployment/engine.js';
import { deploymentPlugin } from '../../../../../core/features/coordination/deployment/plugin.js';
import { provide, type Capabilities, type CapabilityUser } from '../../../../../core/host/contract/capabilities.js';
import type { Plugin } from '../../../../../core/host/contract/plugin.js';
import { DEPLOYMENTS, type Change, type ChangeResult } from '../../../../../core/client/protocol/deployment.js';
import { DEFINITION } from '../../../../../core/client/protocol/sessions.js';
import { wrapEngine } from '../../../../support/wrap-engine.js';
import { QUICK_RING } from '../../../../system/sim/cluster-run.js';

/** A simulated bundle is this as JSON. */
export interface Source {
  readonly name: string;
  readonly version: number;
  /** Tells the code apart. */
  readonly mark: string;
  readonly brokenOn?: readonly number[];
  readonly failsMigration?: boolean;
}

export interface Added extends Pick<Source, 'version' | 'mark'> {
  readonly count: number;
}

/** Small, so that faults hit a bundle that is half stored. */
const CHUNK_LENGTH = 16;
const IMPORT_MS = 40;

export function serviceOf({ name, version, mark, failsMigration }: Source, id?: number) {
  return defineService({
    name,
    version,
    ...(id !== undefined && { id }),
    migrate() {
      if (failsMigration) throw new Error('the migration fails');
    },
    reads: { get: ({ state }): number => state.get('count') ?? 0 },
    changes: {
      add({ state }): Added {
        state.set('count', (state.get('count') ?? 0) + 1);
        return { count: state.get('count'), version, mark };
      },
    },
  });
}

/** Gives simulated nodes the deployment service, and acts as their operator. */
export class Deployer {
  /** The nodes on which no bundle loads at present. */
  readonly broken = new Set<number>();
  private lastId = 0;

  constructor(
    private readonly cluster: () => SimulatedCluster,
    private readonly seed: number,
    private readonly compile: (source: Source) => Service = serviceOf,
  ) {}

  get sim(): SimulatedCluster {
    return this.cluster();
  }

  pluginOf(nodeId: number): Plugin {
    const limits = this.seed % 2 === 0 ? { snapshotAfterBytes: 1000, retainedBytes: 0 } : {};
    const node: DeploymentNode = { host: () => this.sim.node(nodeId).host, refusalOf: () => undefined };
    return wrapEngine(
      deploymentPlugin(node),
      (context, _create, { actions }) => new DeploymentEngine(context, node, actions as DeploymentActions, limits),
    );
  }

  capabilitiesOf(nodeId: number): Capabilities {
    return provide(DEPLOYMENT_ACTIONS, (user) => this.actionsOf(nodeId, user));
  }

  engine(nodeId: number): DeploymentEngine {
    return this.sim.node(nodeId).host.service(DEPLOYMENTS)!.engine as DeploymentEngine;
  }

  /** It never settles if the node dies first. */
  change(nodeId: number, change: Change): Promise<ChangeResult | Error> {
    return new Promise((end) =>
      this.engine(nodeId).coordinator.submit(1000 * ++this.lastId, change, { waiting: '', end }),
    );
  }

  deploy(nodeId: number, source: Source): Promise<ChangeResult | Error> {
    return this.change(nodeId, this.changeTo(source));
  }

  changeTo(source: Source): Change {
    const text = JSON.stringify(source);
    const chunks = text.match(new RegExp(`.{1,${CHUNK_LENGTH}}`, 'g'))!.map((part) => new TextEncoder().encode(part));
    const outline = { name: source.name, version: source.version };
    const bundle = { id: ++this.lastId, hash: source.mark, bytes: text.length, timeMs: 0, outline };
    return { kind: 'deploy', release: bundle, chunks };
  }

  connect(nodeId: number): Promise<Cluster> {
    return connect(this.sim.program(nodeId), { timeoutMs: Infinity });
  }

  /** Calls the service through a new client. */
  async add(nodeId: number, service: string): Promise<Added> {
    const client = await this.connect(nodeId);
    return (client.call(service, 'add') as Promise<Added>).finally(() => client.close());
  }

  filesOf(nodeId: number, service: string): string[] {
    return [...this.sim.disk(nodeId).volume.contents().keys()].filter((path) => path.startsWith(`${service}/`));
  }

  private actionsOf(nodeId: number, user: CapabilityUser): DeploymentActions {
    const sourceOf = (chunks: readonly Uint8Array[]): Source => JSON.parse(Buffer.concat(chunks).toString());
    const later = (ms: number, done: () => void): void => this.engine(nodeId).context.clock.timer(done).start(ms);
    return {
      codeOf: (_bundle, chunks) => this.compile(sourceOf(chunks))[DEFINITION],
      pluginOf: () => {
        throw new Error('no plugin is deployed');
      },
      tryImport: (_bundle, chunks, done) => {
        const isBroken = this.broken.has(nodeId) || sourceOf(chunks).brokenOn?.includes(nodeId);
        later(IMPORT_MS * nodeId, () => done(isBroken ? 'it is broken' : undefined));
      },
      deleteState: (service, done) => {
        const { volume } = this.sim.disk(nodeId);
        volume.diskOf({ ...user, service }, this.engine(nodeId).context.clock).submit({ op: 'list' }, () => {
          for (const path of this.filesOf(nodeId, service)) volume.put(path, undefined);
          later(5, done);
        });
      },
    };
  }
}

/** Simulated nodes with plain votes and the deployment service. */
export class DeployingCluster extends Deployer {
  /** @param files the services that each node loads at its start */
  constructor(nodes: readonly number[], seed = 1, files: readonly Plugin[] = []) {
    super(() => sim, seed);
    const sim: SimulatedCluster = new SimulatedCluster({
      nodes,
      seed,
      parameters: QUICK_RING,
      plugins: (nodeId) => [this.pluginOf(nodeId), ...files],
      capabilities: (nodeId) => this.capabilitiesOf(nodeId),
    });
  }
}

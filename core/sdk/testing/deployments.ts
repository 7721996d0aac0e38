import type { DefinedEngine } from '../../features/coordination/defined/engine.js';
import { outlineOf } from '../../features/coordination/defined/outline.js';
import type { DeploymentActions } from '../../features/coordination/deployment/contract.js';
import { DeploymentEngine } from '../../features/coordination/deployment/engine.js';
import { deploymentPlugin } from '../../features/coordination/deployment/plugin.js';
import { DEPLOYMENT_ENGINE } from '../../features/coordination/deployment/token.js';
import { engineModule } from '../../host/contract/engine-module.js';
import type { Plugin, PluginContext } from '../../host/contract/plugin.js';
import type { Change } from '../../client/protocol/deployment.js';
import { DEFINITION } from '../../client/protocol/sessions.js';
import { DEPLOYMENT_STORE } from '../../host/contract/roles.js';
import type { SimulatedCluster } from './cluster.js';
import type { ServiceCode } from './service-code.js';

const IMPORT_MS = 100;
/** A daemon draws its ids at random, so the numbers just above one are free for the cluster to use. */
const ID_STEP = 1000;

/** The deployment service of a daemon, on simulated nodes. They store only the hash of a bundle, whose code is imported already. */
export class SimulatedDeployments {
  private readonly codes = new Map<string, ServiceCode>();
  /** By node: ends the deployment that it leads. */
  private readonly running = new Map<number, (error: Error) => void>();
  private lastId = 0;

  /** @param loaded gets the engine of each defined service, perhaps more than once */
  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly loaded: (engine: DefinedEngine) => void,
  ) {}

  /** Call it at each start of the node. */
  pluginOf(nodeId: number): Plugin {
    this.running.get(nodeId)?.(new Error(`node ${nodeId} has crashed`));
    let isWatched = false;
    const host = () => {
      const { host } = this.cluster.node(nodeId);
      if (isWatched) return host;
      isWatched = true;
      host.onServicesChanged(() => {
        for (const { plugin, engine } of host.services) if (DEFINITION in plugin) this.loaded(engine as DefinedEngine);
      });
      return host;
    };
    const node = { host, refusalOf: () => undefined };
    // The option `capabilities` would make each step of the simulation wait for the event loop.
    const module = engineModule({
      provides: [DEPLOYMENT_ENGINE, DEPLOYMENT_STORE],
      create: (context) => new DeploymentEngine(context, node, this.effectsOf(context)),
    });
    return { ...deploymentPlugin(node), requires: [], module };
  }

  /** One `chorale service deploy` on this node. If the node crashes, it rejects at the node's next start. */
  deploy(nodeId: number, code: ServiceCode): Promise<void> {
    const { hash } = code;
    this.codes.set(hash, code);
    const plugin = code.plugins?.get(nodeId);
    const outline = plugin
      ? { name: plugin.service.name, version: 0, pluginVersion: plugin.version }
      : outlineOf(code.byNode.get(nodeId)!);
    const id = (this.lastId += ID_STEP);
    const bundle = { id, hash, bytes: hash.length, timeMs: 0, outline };
    return this.submit(nodeId, id, { kind: 'deploy', release: bundle, chunks: [new TextEncoder().encode(hash)] });
  }

  /** The same for `chorale service rollback`. */
  rollback(nodeId: number, service: string): Promise<void> {
    return this.submit(nodeId, (this.lastId += ID_STEP), { kind: 'rollback', service });
  }

  private submit(nodeId: number, id: number, change: Change): Promise<void> {
    return new Promise((resolve, reject) => {
      const { coordinator } = this.cluster.node(nodeId).host.engine(DEPLOYMENT_ENGINE)!;
      this.running.set(nodeId, reject);
      const end = (outcome: object): void => (outcome instanceof Error ? reject(outcome) : resolve());
      coordinator.submit(id, change, { waiting: '', end });
    });
  }

  private effectsOf({ nodeId, clock }: PluginContext): DeploymentActions {
    return {
      codeOf: ({ hash }) => ({ ...this.codes.get(hash)!.byNode.get(nodeId)!, source: hash }),
      pluginOf: ({ hash }) => this.codes.get(hash)!.plugins!.get(nodeId)!,
      tryImport: (_bundle, _chunks, done) => clock.timer(() => done()).start(IMPORT_MS),
      deleteState: (_service, done) => clock.timer(() => done('a workload cannot remove a service')).start(0),
    };
  }
}

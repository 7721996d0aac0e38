import { pathToFileURL } from 'node:url';
import { withCoreServices } from '../../../../core/sdk/testing/core-services.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { SimNode } from '../../../../core/sdk/testing/sim-node.js';
import { releasedDaemon } from '../../../system/released/builds.js';
import { UnleasedCluster } from '../../../support/sim/unleased-cluster.js';

/** Release 0.7.0, the last one with a copy of the keys beside the durable map. */
export const WITH_COPY = '96463253';
export const TODAY = { SimNode, withCoreServices };
export type Code = typeof TODAY;

export async function releasedCode(): Promise<Code> {
  const daemon = pathToFileURL(releasedDaemon(WITH_COPY));
  const load = (name: string): Promise<object> => import(new URL(`../sim/${name}.js`, daemon).href);
  const modules = { ...(await load('sim-node')), ...(await load('core-services')) } as Code;
  // Its simulator has the core services only on request.
  return {
    ...modules,
    withCoreServices: (...given) => Reflect.apply(modules.withCoreServices, null, [...given, true]),
  };
}

/** Its nodes run the code of different releases. */
export class MixedCluster extends UnleasedCluster {
  private readonly random = new Random(1, 'installations');

  /** The node must be down. It keeps its disk. */
  install(nodeId: number, code: Code): void {
    const previous = this.simulated(nodeId);
    const node = new code.SimNode(previous.position, {
      ...previous.dependencies,
      random: this.random.split(`node ${nodeId} at ${this.now}`),
      plugins: () => code.withCoreServices([], nodeId, [...this.nodes.keys()]).map((plugin) => ({ plugin })),
    });
    previous.dispose();
    this.nodes.set(nodeId, Object.assign(node, { disk: previous.disk }));
  }
}

import type { Plugin } from '../../../core/host/plugin.js';
import { SimulatedCluster } from '../../../core/sim/cluster.js';

/** A SimulatedCluster whose nodes run only the listed plugins. Unless they include a provider of quorum, every partition is quorate. */
export class MinimalCluster extends SimulatedCluster {
  protected override allPlugins(listed: readonly Plugin[]): readonly Plugin[] {
    return listed;
  }
}

import { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { DEFAULT_RING_PARAMETERS } from '../../../core/totem/srp/parameters.js';

/** A SimulatedCluster whose ring has Corosync's timeouts and no leases, unless the test gives `parameters`. */
export class UnleasedCluster extends SimulatedCluster {
  constructor(options: ConstructorParameters<typeof SimulatedCluster>[0]) {
    super({ ...options, parameters: options.parameters ?? DEFAULT_RING_PARAMETERS });
  }
}

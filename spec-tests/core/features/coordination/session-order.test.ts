import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { compactLogs, countThroughFailure, expectAgreement, reconnectPrograms, restart } from './session-order.js';

describe('the order of sessions', () => {
  // Without the simulator's checks, only the daemon's own comparisons and the clients can notice a difference.
  for (const checkServices of [true, false]) {
    it(`survives a snapshot after programs have reconnected, with checkServices: ${checkServices}`, async () => {
      const cluster = new SimulatedCluster({ nodes: [1, 2, 3], checkServices });
      try {
        cluster.start();
        await cluster.formed(1, 2, 3);
        await reconnectPrograms(cluster);
        if (!checkServices) await compactLogs(cluster);
        await restart(cluster, 1);
        expectAgreement(await countThroughFailure(cluster));
      } finally {
        cluster.close();
      }
    });
  }
});

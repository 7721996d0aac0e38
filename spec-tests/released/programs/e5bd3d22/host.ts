import assert from 'node:assert/strict';
import { CsError, defineService } from 'chorale/sdk';
import { outageWarning } from 'chorale/sdk/cli';
import { SimulatedCluster } from 'chorale/testing';

assert.equal(
  outageWarning('shop', { part: 'web', cause: 'no node', lastError: 'exit 1', remedy: 'start one' }),
  'web of shop is wanted, but running nowhere: no node. Last error: exit 1; start one',
);

const cluster = new SimulatedCluster({ nodes: [1] });
cluster.start();
await cluster.formed(1);
const node = cluster.node(1);
const { host } = node;
const reason = new CsError('ERR_TRY_AGAIN', 'it comes later');
host.reserve('late', reason);
assert.throws(() => node.connect('late'), /it comes later/);
host.reserve('late', undefined);
assert.throws(() => node.connect('late'), /no service "late"/);

host.reserve('late', reason);
assert.deepEqual([host.isReserved('late'), host.deploymentOf('late')], [true, undefined]);
host.load([{ plugin: defineService({ name: 'late', reads: { one: () => 1 } }), deployment: 7 }]);
assert.deepEqual([host.isReserved('late'), host.deploymentOf('late')], [false, 7]);
cluster.close();

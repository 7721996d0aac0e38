import type { Cluster } from './cluster.js';
import { connect } from './connect.js';
import { backgroundClock } from '../../../client/session/daemon-bindings.js';
import { EmbeddedNode } from '../../../client/embedded/embedded-node.js';
import type { EmbeddedOptions } from '../../../client/embedded/options.js';

/** The client of an embedded node. Closing it stops the node, and it is closed if the node stops. */
export type EmbeddedCluster = Cluster & { readonly node: EmbeddedNode };

/**
 * Runs a node on a worker thread of this program, and connects to it. Without options the node is a cluster of one. Resolves when the
 * node runs, with or without quorum. Rejects with a ClusterError: INVALID_ARGUMENT, ADDRESS_IN_USE, STATE_DIR_IN_USE or START_FAILED.
 */
export async function startNode(options: EmbeddedOptions = {}): Promise<EmbeddedCluster> {
  const node = await EmbeddedNode.start(options);
  // A client that cannot connect is closed, which stops the node.
  const cluster = await connect({
    connect: node.connect,
    clock: backgroundClock,
    entropy: node.entropy,
    // The node's thread keeps the process alive.
    keepAlive: () => undefined,
    block: node.block,
    afterMicrotasks: process.nextTick,
    lingers: (end) => node.whenIdle(end),
    closed: () => node.stop(),
  });
  // An earlier `close` may have failed, and its caller knows that.
  node.ended.then(() => cluster.close({ graceMs: 0 })).catch(() => undefined);
  return Object.assign(cluster, { node });
}

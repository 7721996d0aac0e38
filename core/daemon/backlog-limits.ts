import type { ClusterConfig } from './config/model.js';
import { BacklogPool, type BacklogLimits } from '../host/queues/client-backlog.js';
import type { ChoraleNode } from './node/node.js';
import { freeBlock } from '../platform/free-block.js';
import { memorySize } from '../platform/memory-size.js';

const MIB = 1024 * 1024;
/** With this total, a member can leave 128 MiB of its own messages unread without a hold. */
const WANTED_BYTES = 256 * MIB;
const MIN_BYTES = 16 * MIB;
const MAX_BYTES = 4096 * MIB;
/** The memory that the node needs apart from backlogs. */
const RESERVED_BYTES = 128 * MIB;

const pools = new WeakMap<ChoraleNode, BacklogPool>();

/** An embedded node may serve both its own program and others, within one total. */
export function backlogPoolOf(node: ChoraleNode, config: ClusterConfig): BacklogPool {
  if (!pools.has(node)) pools.set(node, new BacklogPool(backlogLimits(config)));
  return pools.get(node)!;
}

/** The default of `system.ipc_queue_total`. */
export function backlogShare(memoryBytes: number): number {
  const available = Math.max(MIN_BYTES, ((memoryBytes - RESERVED_BYTES) * 2) / 3);
  return Math.floor(Math.min(Math.max(memoryBytes / 4, WANTED_BYTES), available, MAX_BYTES));
}

/** No engine sees these limits. A recording has their effects, the readers' states and disconnections, so it replays on any machine. */
export function backlogLimits({ system }: Pick<ClusterConfig, 'system'>, memoryBytes = memorySize()): BacklogLimits {
  return {
    queueBytes: system.ipcQueueBytes,
    allQueuesBytes: system.ipcAllQueuesBytes ?? backlogShare(memoryBytes),
    stallTimeoutMs: system.ipcStallTimeoutMs,
    freeBlock,
  };
}

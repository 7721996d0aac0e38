import type { ClusterConfig } from '../config/model.js';
import type { BacklogLimits } from '../host/queues/client-backlog.js';

export function backlogLimits({ system }: ClusterConfig): BacklogLimits {
  return {
    queueBytes: system.ipcQueueBytes,
    allQueuesBytes: system.ipcAllQueuesBytes,
    stallTimeoutMs: system.ipcStallTimeoutMs,
  };
}

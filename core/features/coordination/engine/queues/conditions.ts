import { defineConditions } from '../../../../base/conditions.js';

export const QUEUES = defineConditions({
  'jobs-failed': {
    severity: 'warning',
    text: '{jobs} failed, and will not be tried again: see "chorale queue list"',
    notes: 'It lasts until you [retry or drop](client/queues.md#inspecting-and-repairing) them.',
  },
  'jobs-delayed': {
    severity: 'warning',
    text: 'a job has been waiting for a worker or failing for {time}: see "chorale queue list"',
    notes:
      'It begins five minutes after a [job](client/queues.md) became ready, unless the job is in its first attempt. ' +
      'A node that restarts begins to count again.',
  },
});

import type { Mutation } from '../../support/mutations/mutation.js';
import { runMsgStops } from './msg-stop-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a busy reader does not get what has returned to its queue (docs/reference/ais/msg.md)',
    scenario: runMsgStops,
    property: 'msg: a planned',
    seed: 8,
    file: 'plugins/msg/msg-queue.ts',
    find: 'isRevoked = true',
    replace: 'isRevoked = false',
  },
  {
    breaks: 'the unconfirmed messages of a PERSISTENT queue return (docs/reference/ais/msg.md)',
    scenario: runMsgStops,
    property: 'msg: a persistent',
    seed: 4,
    file: 'plugins/msg/space.ts',
    find: 'if (queue.persistent) queue.reclaim',
    replace: 'if (!doubted && queue.persistent) queue.reclaim',
  },
  {
    breaks: 'a queue without PERSISTENT delivers at most once (docs/reference/ais/msg.md)',
    scenario: runMsgStops,
    property: 'msg: other',
    seed: 4,
    file: 'plugins/msg/space.ts',
    find: 'if (queue.persistent) queue.reclaim',
    replace: 'queue.reclaim',
  },
];

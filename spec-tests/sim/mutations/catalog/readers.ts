import { mutationsOf } from '../mutation.js';
import type { Mutation } from '../mutation.js';

const mutation = mutationsOf('readers', 'core', 'readers', ['B1']);
const BACKLOG = 'host/queues/client-backlog.ts';
const HOLDS = 'services/cpg/holds.ts';
const SLOW_READERS = 'services/cpg/slow-readers.ts';

export const readerMutations: readonly Mutation[] = [
  mutation('hold-nobody', 'a slow reader slows down its senders', BACKLOG, 'this.owner.levelChanged(level);', ''),
  mutation(
    'have-own-copies',
    "a group's backlog is stored once",
    'host/queues/event-queue.ts',
    'log.lastSerial === shared?.serial',
    'false',
  ),
  mutation('ignore-the-total', 'groups share the total limit', BACKLOG, 'this.bytes * weight', 'this.bytes'),
  mutation(
    'hold-no-wide-group',
    'a hold reaches other rings',
    'rings/wide/programs.ts',
    'if (group?.isWide === true) this.cpg.held(',
    'if (false) this.cpg.held(',
  ),
  mutation(
    'hold-no-satellite',
    'a hold reaches senders on satellites',
    'satellites/engine/cpg-engine.ts',
    'return this.held(group, readHold(body));',
    'return;',
  ),
  mutation(
    'slow-link-holds-nobody',
    'a slow link to a satellite slows down its senders',
    'satellites/server/server.ts',
    'return this.backlogs.check(link);',
    'return;',
  ),
  mutation(
    'hold-all-groups',
    'a hold applies to one group',
    HOLDS,
    'group === undefined ? 0 : (this.levels.get(group) ?? 0)',
    'Math.max(0, ...this.levels.values())',
    ['B3'],
  ),
  mutation(
    'hold-themselves',
    'the slowest reader may always send',
    HOLDS,
    'backlogLevel >= level ? level - 1 : level',
    'level',
    ['B4'],
  ),
  mutation(
    'hold-exited-senders',
    'the accepted multicasts of a program that has exited are sent',
    HOLDS,
    'level === 0 || isExiting',
    'level === 0',
    ['B2'],
  ),
  mutation(
    'hold-beyond-their-node',
    'a hold ends when its node is lost',
    HOLDS,
    'hold.group === group && !group.hasNode(hold.nodeId)',
    'false',
    ['B6'],
  ),
  mutation(
    'never-release',
    'a hold ends when the reader has caught up',
    SLOW_READERS,
    'if (!current.has(key))',
    'if (false)',
    ['B6'],
  ),
  mutation(
    'tell-no-new-node',
    'a node that joins learns of a hold',
    SLOW_READERS,
    'if (hold.group === group)',
    'if (false)',
    ['B7'],
  ),
  mutation('let-holds-expire', 'a hold is repeated', SLOW_READERS, 'this.timer.start(REFRESH_MS);', ';', ['B7']),
  mutation(
    'never-stall',
    'a reader without progress stops holding its group',
    BACKLOG,
    '>= pool.stallTimeoutMs',
    '>= Infinity',
    ['B5'],
  ),
  mutation(
    'stall-while-reading',
    'reading counts as progress',
    BACKLOG,
    'bytes < before || readMark !== this.readMark',
    'false',
  ),
];

import { mutationsOf } from '../mutation.js';
import type { Mutation } from '../mutation.js';

const mutation = mutationsOf('readers', 'core', 'readers', ['B1 ']);
const BACKLOG = 'host/queues/client-backlog.ts';
const STATE = 'base/reader-state.ts';
const HOLDS = 'services/cpg/holds.ts';
const SLOW_READERS = 'services/cpg/slow-readers.ts';

export const readerMutations: readonly Mutation[] = [
  mutation('hold-nobody', 'a slow reader slows down its senders', BACKLOG, 'this.owner.stateChanged(state);', ''),
  mutation(
    'have-own-copies',
    "a group's backlog is stored once",
    'host/queues/event-queue.ts',
    'log.lastSerial === shared?.serial',
    'false',
  ),
  mutation(
    'ignore-the-total',
    'groups share the total limit',
    BACKLOG,
    'this.bytes, this.pool.freeBytes)',
    'this.bytes)',
  ),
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
    'this.heldGroups.has(group)',
    'this.heldGroups.size > 0',
    ['B3'],
  ),
  mutation(
    'hold-themselves',
    'the slowest reader may always send',
    'host/queues/backlog-throttle.ts',
    'this.allowance = Math.min(0, this.allowance) + this.maxAllowance;',
    '',
    ['B4'],
  ),
  mutation(
    'hold-exited-senders',
    'the accepted multicasts of a program that has exited are sent',
    HOLDS,
    ' && !isExiting',
    '',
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
    'if (hold.level > 0 && !current.has(key))',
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
    STATE,
    '>= stallTimeoutMs',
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
  mutation('stop-senders', 'each period renews the quotas', HOLDS, 'isReleased || isNewPeriod', 'isReleased', ['B8']),
  mutation(
    'starve-long-messages',
    "a quota empties the library's buffer",
    'services/cpg/send-quota.ts',
    '1.25 * 1024 * 1024',
    '256 * 1024',
    ['B8'],
  ),
  mutation('hold-early', 'a hold begins near the limit', STATE, 'HOLD_FACTOR = 1.5', 'HOLD_FACTOR = 1 / 3', ['B9']),
  mutation(
    'hold-when-named',
    'a reader that only lags slows nobody down',
    SLOW_READERS,
    'LAGS ? 0 : 1',
    'LAGS ? 1 : 1',
    ['B9'],
  ),
  mutation('lag-unnamed', 'a reader that stays far behind is named', STATE, '>= lagTimeoutMs', '>= Infinity', ['B7']),
  mutation('hold-in-vain', 'a hold that does not help ends', STATE, '>= holdTimeoutMs', '>= Infinity', ['B10']),
  mutation(
    'keep-room-when-stalled',
    'a reader that is given up makes room for others',
    BACKLOG,
    'this.makeRoom();',
    ';',
    ['B3'],
  ),
];

import { mutationsOf } from '../mutation.js';

const mutation = mutationsOf('access', 'core', 'access', ['access:']);
const SESSION = 'replication/sessions/granted-session.ts';
const CHECKED = 'the change that the node has checked is the one that is applied';

/** Bugs in the checks of grants. */
export const accessMutations = [
  mutation(
    'shares-session-ids',
    "an application cannot take over another's session",
    SESSION,
    '`${this.end.uid}/${session}`',
    'session',
  ),
  mutation('forgets-stored-fragments', CHECKED, SESSION, '[...session.fragments]', '[] as Uint8Array[]'),
  mutation('lets-a-repetition-alter-a-fragment', CHECKED, SESSION, 'if (kept !== undefined)', 'if (false)'),
  mutation('orders-an-attachment-twice', CHECKED, SESSION, 'attachment <= this.lastAttachment', 'false'),
  mutation(
    'allows-the-ids-of-later-jobs',
    "an application cannot remove another's job",
    'features/coordination/engine/rights.ts',
    'id <= queues.revision ?',
    'true ?',
  ),
  mutation(
    'checks-no-read',
    "an application cannot read another's names",
    'replication/sessions/parts.ts',
    'if (this.denies(asked, end)) return;',
    '',
  ),
];

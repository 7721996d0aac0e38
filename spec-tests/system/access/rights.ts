/**
 * - `service`: the grant of the service suffices.
 * - `read`, `write`: that right to each name that the request touches.
 * - `token`: as `write`, or `service` in a defined service, but only over HTTP.
 * - `operator`: no grant covers it. `admin` is the same, and each call is logged.
 */
export type Right = 'service' | 'read' | 'write' | 'token' | 'operator' | 'admin';

type Rows = Partial<Record<Right, string>>;

/** The calls of services with sessions. */
export const CALL_RIGHTS: Readonly<Record<string, Rows>> = {
  map: { write: 'transact', read: 'read readStale poll pollCurrent', operator: 'cmapChange import' },
  keyed: { token: 'transact spelling' },
  locks: { write: 'acquire', read: 'holder nextHolder list', service: 'release setLease renew', operator: 'expire' },
  queues: { write: 'add take done data retry drop clear', read: 'list failed', service: 'giveBack', operator: 'due' },
  topics: { write: 'publish', read: 'subscribe', service: 'unsubscribe progress' },
  members: { service: 'next' },
  defined: {
    service: 'change read wait progress',
    token: 'keyed spelling',
    operator: 'failedTimers inspect',
    admin: 'repairTimer',
  },
};

/** The requests of all other services, by name, or by number where they have none. */
export const REQUEST_RIGHTS: Readonly<Record<string, Rows>> = {
  cpg: {
    write: 'JOIN',
    read: 'MEMBERSHIP ITERATION_INITIALIZE',
    service:
      'LEAVE MCAST MULTICASTS PARTIAL_MCAST LOCAL_GET ITERATION_NEXT ITERATION_FINALIZE FINALIZE ZERO_COPY_ALLOCATE ' +
      'ZERO_COPY_FREE ZERO_COPY_EXECUTE',
  },
  cmap: {
    write: 'SET DELETE ADJUST',
    read: 'GET ITERATOR_INIT TRACK_ADD',
    service: 'ITERATOR_NEXT ITERATOR_FINALIZE TRACK_DELETE SET_MAP',
  },
  quorum: { service: '0 1 2 3 4' },
  votequorum: { service: '0 3 4', operator: '8', admin: '1 2 5 6 7 9' },
  cfg: { service: '0 5 6 9', operator: '1 4 10 11', admin: '2 3 7 8' },
  confdb: {
    write:
      'OBJECT_CREATE OBJECT_DESTROY KEY_CREATE KEY_REPLACE KEY_DELETE KEY_ADJUST CREATE REPLACE DELETE ADJUST DESTROY',
    read: 'OBJECT_GET CURSOR_START CURSOR_NEXT KEY_GET TRACK_START EXISTS CHILDREN KEYS GET TRACK',
    service: 'CURSOR_DESTROY TRACK_STOP UNTRACK',
    admin: 'RELOAD',
  },
  evs: { operator: '0 1 2 3' },
  satellites: { service: 'LIST FOLLOW', admin: 'MOVE' },
  rings: { service: 'STATUS' },
  control: {
    operator: 'STATUS OVERVIEW LOG LISTS STATE_DIR PART',
    admin:
      'DUMP RELOAD LOAD UNLOAD RESTART LEAVE MANAGE ROTATE_KEY MAINTAIN DEPLOY ACCEPT_LOSS ACKNOWLEDGE SKIP REPAIR DURABLE_STATE',
  },
  clm: { service: 'track trackStop nodeGet' },
  ckpt: {
    write: 'unlink retentionSet',
    read: 'open',
    service:
      'close activeSet status sectionCreate sectionDelete expirationSet write overwrite writeActive ' +
      'overwriteActive read readRest synchronize iterate iterateNext iterateEnd part whole track trackStop changes',
  },
  evt: { write: 'unlink clear', read: 'open', service: 'close publish subscribe unsubscribe taken retain' },
  lck: { write: 'open', service: 'close lock unlock purge acknowledge' },
  msg: {
    write: 'open unlink send sendReceive reply groupCreate groupInsert groupRemove groupDelete',
    read: 'status track',
    service: 'close take giveBack giveUp closedNow wait unwait trackStop retentionSet deliver got',
  },
  tmr: {},
  amf: {
    write:
      'register unregister respond quiescingComplete errorReport errorClear healthcheckStart healthcheckConfirm healthcheckStop ' +
      'healthcheckAnswer pmStart pmStop',
    read: 'haStateGet track',
    service: 'trackStop',
    operator:
      'serving reported failed late tree progress preview follow checked fenced departing editable settled inspect inspected restore trials probed history changes',
    admin: 'administer configure move freeze',
  },
  fence: {
    service: 'status history follow',
    operator: 'check ports confirm begin result demand membership readmit monitored expired external override',
    admin: 'fence acknowledge unfence join leave',
  },
  rgmanager: {
    operator:
      'status history follow explain preview introduce report release ordered saved settled retry carrier pastEvents',
    admin: 'request',
  },
  cman: { operator: '0' },
};

export function rowsOf(rows: Rows): Record<string, Right> {
  const pairs = Object.entries(rows).flatMap(([right, names]) => names.split(' ').map((name) => [name, right]));
  return Object.fromEntries(pairs) as Record<string, Right>;
}

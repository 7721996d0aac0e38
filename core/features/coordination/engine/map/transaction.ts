import type { CmapValue } from '../../../../services/cmap/protocol.js';
import {
  StateFull,
  limitRulesOf,
  refusalOf,
  sessionKeyBytes,
  timerBytes,
  type Budget,
  type Growth,
  type Usage,
} from '../../budget/budget.js';
import { MAX_CMAP_BYTES, MAX_CMAP_KEYS, checkSizes, MAX_STEPS, quoted, valueSize } from '../../protocol/map.js';
import { Action, type Step } from '../../protocol/map.proto.js';
import { ClusterError } from '../../../../client/protocol/sessions.js';
import { invalid, limitExceeded } from '../../protocol/values.js';
import { cmapSize } from './cluster-keys.js';
import { isClusterKey, toCmap } from './cmap-values.js';
import { storedSize } from './entry.js';
import type { MapState } from './state.js';

/** The facts outside the map's state on which its room depends. */
export interface MapRoom {
  readonly used: Usage;
  budget(): Budget;
  expires(key: string): boolean;
}

export interface CheckedTransaction extends Growth {
  readonly steps: readonly Step[];
  /** cmap's form of the `cluster.` keys that they set. */
  readonly cmapValues: Map<string, CmapValue> | undefined;
}

/** Throws a ClusterError unless all steps can be applied. */
export function checkTransaction(state: MapState, steps: readonly Step[], room: MapRoom): CheckedTransaction {
  checkSteps(steps);
  const { entries, cluster } = state;
  let cmapValues: Map<string, CmapValue> | undefined;
  const before = room.used;
  let { size, bytes, storedBytes, heapBytes } = before;
  let cmapKeys = 0;
  let cmapBytes = 0;
  for (const { action, key, value, ifRevision, ttlMs, session } of steps) {
    const old = entries.info(key);
    if (ifRevision !== undefined && ifRevision !== (old?.revision ?? 0)) throw conflict(key, ifRevision, old?.revision);
    if (action === Action.CHECK) continue;
    const isSet = action === Action.SET;
    const added = Number(isSet) - Number(old !== undefined);
    size += added;
    bytes += (isSet ? valueSize(value) : 0) - valueSize(old);
    const length = isSet ? value.length : 0;
    if (length !== old?.length) storedBytes += storedSize(key, length) - storedSize(key, old?.length ?? 0);
    if (isSet) heapBytes += heapSize(key, ttlMs > 0, session);
    if (old !== undefined && before.heapBytes > 0) heapBytes -= heapSize(key, room.expires(key), old.session !== '');
    if (!isClusterKey(key)) continue;
    const cmap = isSet ? toCmap(key, value, cluster.get(key)) : undefined;
    if (cmap !== undefined) (cmapValues ??= new Map()).set(key, cmap);
    cmapKeys += added;
    cmapBytes += cmapSize(key, cmap) - cmapSize(key, cluster.get(key));
  }
  const after = { size, bytes, storedBytes, heapBytes };
  if (size > before.size || bytes > before.bytes || storedBytes > before.storedBytes || heapBytes > before.heapBytes)
    checkBudget(room.budget(), before, after);
  if (cmapValues !== undefined) {
    checkLimit(cluster.size, cmapKeys, MAX_CMAP_KEYS, 'the "cluster." keys have reached cmap\'s limit of 5000 keys');
    checkLimit(cluster.bytes, cmapBytes, MAX_CMAP_BYTES, 'the "cluster." keys would exceed cmap\'s limit of 4 MiB');
  }
  return { steps, cmapValues, before, after };
}

function checkBudget(budget: Budget, before: Usage, after: Usage): void {
  const text = limitRulesOf(budget).mapRefusal?.(before, after);
  if (text !== undefined) throw new StateFull(text);
  const refusal = refusalOf('the map', budget, before, after);
  if (refusal !== undefined) throw refusal;
}

function heapSize(key: string, expires: boolean, hasSession: boolean): number {
  return (expires ? timerBytes(key) : 0) + (hasSession ? sessionKeyBytes(key) : 0);
}

function checkSteps(steps: readonly Step[]): void {
  if (steps.length > MAX_STEPS) {
    throw limitExceeded(`a transaction has ${steps.length} steps, and the limit is ${MAX_STEPS}`);
  }
  const written = steps.length > 1 ? new Set<string>() : undefined;
  for (const { action, key, value } of steps) {
    checkSizes(key, value);
    if (action === Action.CHECK) continue;
    if (key === '' || (action === Action.SET ? value.length === 0 : action !== Action.DELETE)) {
      throw invalid('the daemon cannot read a step of the transaction: match library and daemon');
    }
    if (written?.has(key) === true) {
      throw invalid(`a transaction changes ${quoted(key)} twice: give each key once`);
    }
    written?.add(key);
  }
}

/** A change that takes no more room is always allowed. */
function checkLimit(used: number, growth: number, limit: number, text: string): void {
  if (growth > 0 && used + growth > limit) throw new StateFull(`${text}: delete keys first`);
}

function conflict(key: string, expected: number, present: number | undefined): ClusterError {
  const is = present === undefined ? 'does not exist' : `has revision ${present}`;
  const wanted = expected === 0 ? 'it was expected not to exist' : `revision ${expected} was expected`;
  return new ClusterError('CONFLICT', `${quoted(key)} ${is}, but ${wanted}: read it again`);
}

import type { CmapValue } from '../../../protocol/cmap.js';
import {
  MAX_CMAP_BYTES,
  MAX_CMAP_KEYS,
  checkSizes,
  MAX_KEYS,
  MAX_STEPS,
  MAX_TOTAL_BYTES,
  quoted,
  valueSize,
} from '../../protocol/map.js';
import { Action } from '../../protocol/map.proto.js';
import type { Step } from '../../protocol/map.proto.js';
import { ClusterError } from '../../../protocol/sessions.js';
import { invalid, limitExceeded } from '../../protocol/values.js';
import { cmapSize } from './cluster-keys.js';
import { isClusterKey, toCmap } from './cmap-values.js';
import type { MapState } from './state.js';

/** Throws a ClusterError unless all steps can be applied. Returns cmap's form of the `cluster.` keys that they set. */
export function checkTransaction(state: MapState, steps: readonly Step[]): Map<string, CmapValue> | undefined {
  checkSteps(steps);
  const { entries, cluster } = state;
  let cmapValues: Map<string, CmapValue> | undefined;
  let keys = 0;
  let bytes = 0;
  let cmapKeys = 0;
  let cmapBytes = 0;
  for (const { action, key, value, ifRevision } of steps) {
    const old = entries.get(key);
    if (ifRevision !== undefined && ifRevision !== (old?.revision ?? 0)) throw conflict(key, ifRevision, old?.revision);
    if (action === Action.CHECK) continue;
    const isSet = action === Action.SET;
    const added = Number(isSet) - Number(old !== undefined);
    keys += added;
    bytes += (isSet ? valueSize(value) : 0) - valueSize(old);
    if (!isClusterKey(key)) continue;
    const cmap = isSet ? toCmap(key, value, cluster.get(key)) : undefined;
    if (cmap !== undefined) (cmapValues ??= new Map()).set(key, cmap);
    cmapKeys += added;
    cmapBytes += cmapSize(key, cmap) - cmapSize(key, cluster.get(key));
  }
  checkLimit(entries.size, keys, MAX_KEYS, 'the map has reached its limit of 100,000 keys');
  checkLimit(state.bytes, bytes, MAX_TOTAL_BYTES, 'the values of the map would exceed its limit of 256 MiB');
  checkLimit(cluster.size, cmapKeys, MAX_CMAP_KEYS, 'the "cluster." keys have reached cmap\'s limit of 5000 keys');
  checkLimit(cluster.bytes, cmapBytes, MAX_CMAP_BYTES, 'the "cluster." keys would exceed cmap\'s limit of 4 MiB');
  return cmapValues;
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
  if (growth > 0 && used + growth > limit) throw limitExceeded(`${text}: delete keys first`);
}

function conflict(key: string, expected: number, present: number | undefined): ClusterError {
  const is = present === undefined ? 'does not exist' : `has revision ${present}`;
  const wanted = expected === 0 ? 'it was expected not to exist' : `revision ${expected} was expected`;
  return new ClusterError('CONFLICT', `${quoted(key)} ${is}, but ${wanted}: read it again`);
}

import { CsErrorCode, type CsErrorNumber } from '../../../../base/errors.js';
import type { ReadRoom } from '../../../../host/causal/missing-entries.js';
import {
  adjustedValue,
  checkValue,
  sameValue,
  VALUE_LIMIT,
  type CmapValue,
  type ValueType,
} from '../../../../services/cmap/protocol.js';
import { limitRulesOf, type Budget } from '../../budget/budget.js';
import { MAX_CMAP_BYTES, MAX_CMAP_KEYS, CmapChangeKind, MapOperations, valueSize } from '../../protocol/map.js';
import type { CmapChange, Import } from '../../protocol/map.proto.js';
import { unavailable, type Availability } from '../../../../replication/durable/availability.js';
import type { PartHost } from '../../../../replication/sessions/part.js';
import { cmapSize, cmapValue, type ClusterKeys, type DurableListener } from './cluster-keys.js';
import { fromCmap } from './cmap-values.js';
import { Entry } from './entry.js';
import type { MapState } from './state.js';

const { OK, ERR_INVALID_PARAM, ERR_NO_SPACE, ERR_NOT_EXIST } = CsErrorCode;
const STOPPED = unavailable('waiting', 'the coordination service has stopped on this node');

/** Makes one change of the map. `cmap` is the value's other form, for a `cluster.` key. */
export type Write = (entry: Entry, cmap: CmapValue | undefined, imported: boolean) => void;

/** The changes that reach the map through cmap: its clients' writes, and imports from a copy of the keys. */
export class CmapWrites {
  listener: DurableListener | undefined;
  /** The engine has stopped. */
  isStopped = false;

  constructor(
    private readonly host: PartHost<MapState>,
    private readonly write: Write,
    private readonly budget: () => Budget,
  ) {
    host.serveCommand(MapOperations.cmapChange, (change, { node }) => {
      const result = this.keys.shared ? undefined : this.apply(change);
      this.listener?.applied(change, node, result);
    });
    host.serveCommand(MapOperations.import, (changes, { node }) => {
      this.applyImport(changes);
      this.listener?.imported(node);
    });
  }

  get keys(): ClusterKeys {
    return this.host.state.cluster;
  }

  get availability(): Availability {
    return this.isStopped ? STOPPED : this.host.status;
  }

  get readRoom(): ReadRoom | undefined {
    return this.host.readRoom;
  }

  /** See `CausalLog.isStarting`. */
  get isStarting(): boolean {
    return !this.isStopped && this.host.causal?.isStarting === true;
  }

  get isOvertaken(): boolean {
    return this.host.causal?.isOvertaken === true;
  }

  /** A membership change may drop a `change` or an `import`, but does not reorder them. */
  change(change: CmapChange): void {
    this.host.command(MapOperations.cmapChange, change);
  }

  import(changes: Import): void {
    this.host.command(MapOperations.import, changes);
  }

  private apply({ change, key, type, value: bytes, step }: CmapChange): CsErrorNumber {
    if (change === CmapChangeKind.CONFIRM) return OK;
    const old = this.keys.get(key);
    let value: CmapValue | undefined;
    if (change === CmapChangeKind.SET) value = checkValue({ type: type as ValueType, bytes }, VALUE_LIMIT);
    else if (old === undefined) return ERR_NOT_EXIST;
    else if (change === CmapChangeKind.ADJUST) value = adjustedValue(old, step);
    if (value === undefined && change !== CmapChangeKind.DELETE) return ERR_INVALID_PARAM;
    if (value !== undefined && old !== undefined && sameValue(value, old) && this.isPermanent(key)) return OK;
    if (value !== undefined && !this.hasRoom(key, value, old)) return ERR_NO_SPACE;
    this.put(key, value, this.host.nextRevision(), false);
    return OK;
  }

  private isPermanent(key: string): boolean {
    return this.host.state.entries.info(key)?.session === '' && this.host.timerRemaining(key) === undefined;
  }

  /** These keys have small limits of their own, so the budget does not apply: a full map must not stop the cluster's system programs. */
  private hasRoom(key: string, value: CmapValue, old: CmapValue | undefined): boolean {
    const { entries, bytes, cluster } = this.host.state;
    const { mapCeiling } = limitRulesOf(this.budget());
    if (old === undefined && (cluster.size >= MAX_CMAP_KEYS || entries.size >= (mapCeiling?.size ?? Infinity)))
      return false;
    const growth = cmapSize(key, value) - cmapSize(key, old);
    if (growth <= 0) return true;
    const total = bytes + valueSize(fromCmap(value)) - valueSize(entries.info(key));
    return cluster.bytes + growth <= MAX_CMAP_BYTES && total <= (mapCeiling?.bytes ?? Infinity);
  }

  /** The imported changes were acknowledged already, so the limits do not apply to them. */
  private applyImport({ keys: changes, marker, shared, revision }: Import): void {
    const { keys } = this;
    keys.confirm(marker);
    keys.shared = shared;
    const valid = changes.filter(({ key }) => !keys.isNewer(key, marker));
    if (valid.length === 0) return;
    // `runtime.cluster_map.revision` goes on from the copy's count.
    keys.count = Math.max(keys.count, revision - valid.length);
    for (const change of valid) {
      const [value, old] = [cmapValue(change), keys.get(change.key)];
      const isSame = value === undefined || old === undefined ? value === old : sameValue(value, old);
      if (!isSame) this.put(change.key, value, this.host.nextRevision(), true);
    }
  }

  private put(key: string, value: CmapValue | undefined, revision: number, imported: boolean): void {
    this.write(new Entry(key, value === undefined ? new Uint8Array(0) : fromCmap(value), revision), value, imported);
  }
}

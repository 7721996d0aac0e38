import { u32At } from '../../base/bytes.js';
import { attempt } from '../../base/errors.js';
import { DEPLOYMENTS } from '../../protocol/deployment.js';
import { OPERATION_BYTES, operationOf } from '../engine-wire.js';
import { Command, Counters } from '../sessions/messages.proto.js';
import { ImportOutline, type SnapshotHeader } from './messages.proto.js';
import { ENTRY_HEADER_BYTES, EntryField, EntryKind } from './wire.js';

/*
 * Tells the user's data from Chorale's own bookkeeping. A log is also judged without its engine, before a node starts, so this file
 * knows the few stored forms of the services that every daemon runs. Whatever it does not know counts as data.
 */

const COORDINATION = 'coordination';
/** The operation with which a session engine logs its own commands, and the map's command that imports `cluster.` keys. */
const [COMMAND, IMPORT] = [19, 22];

/** By service: a test for each record of a state in which nothing is stored. Any other service has no record then. */
const EMPTY_STATES = new Map<string, readonly ((record: Uint8Array) => boolean)[]>([
  // Each session that has ended has started a timer. The second record is the head of the map.
  [COORDINATION, [(record) => attempt(() => Counters.decode(record.subarray(1)))?.timers === 0, () => true]],
  [DEPLOYMENTS, [(record) => new TextDecoder().decode(record).startsWith('{"listed":')]],
]);

/** Whether this entry makes the log of a service used. Every membership change logs a START, and every graceful stop a GONE. */
export function isUse(service: string, entry: Uint8Array): boolean {
  const kind = u32At(entry, EntryField.KIND);
  if (kind === EntryKind.START || kind === EntryKind.GONE) return false;
  return !(
    kind === EntryKind.OPERATION &&
    service === COORDINATION &&
    isEmptyImport(entry.subarray(ENTRY_HEADER_BYTES))
  );
}

/** The map logs an import without keys whenever a node without durable state, such as Corosync, joins or leaves. */
function isEmptyImport(operation: Uint8Array): boolean {
  if (operationOf(operation) !== COMMAND) return false;
  const command = attempt(() => Command.view(operation.subarray(OPERATION_BYTES)));
  const outline = command?.operation === IMPORT ? attempt(() => ImportOutline.view(command.body)) : undefined;
  return outline?.keys.length === 0 && outline.marker === 0;
}

/** Whether a snapshot is used. Releases up to 0.6.0 have set that flag for bookkeeping too, so their records decide. */
export class SnapshotUse {
  private records = 0;
  private hasData = false;

  constructor(private readonly service: string) {}

  /** Takes each record after the header. */
  add(record: Uint8Array): void {
    this.hasData ||= EMPTY_STATES.get(this.service)?.[this.records++]?.(record) !== true;
  }

  isUsed({ used, ignoresBookkeeping, replies, deadlines }: SnapshotHeader): boolean {
    return used && (ignoresBookkeeping === true || this.hasData || replies !== 0 || deadlines > 0);
  }
}

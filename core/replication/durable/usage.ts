import { u32At } from '../../base/bytes.js';
import { attempt } from '../../base/errors.js';
import { OPERATION_BYTES, operationOf } from '../engine-wire.js';
import { Command } from '../sessions/messages.proto.js';
import { ImportOutline } from './messages.proto.js';
import { ENTRY_HEADER_BYTES, EntryField, EntryKind } from './wire.js';

/*
 * Tells the user's data from Chorale's own bookkeeping. A log is also judged without its engine, before a node starts, so this file
 * knows the few stored forms of the services that every daemon runs. Whatever it does not know counts as data.
 */

const COORDINATION = 'coordination';
/** The operation with which a session engine logs its own commands, and the map's command that imports `cluster.` keys. */
const [COMMAND, IMPORT] = [19, 22];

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

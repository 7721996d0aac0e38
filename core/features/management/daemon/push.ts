import { SERVICE_SETTINGS, hasPasswords } from '../../../base/passwords.js';
import { ConfigText } from '../../../daemon/config/config-text.js';
import { MAX_MANAGED_BYTES, MAX_MANAGED_VERSION } from '../../../daemon/config/managed.js';
import { RECORDED_SECRET, hasInlineSecret } from '../../../daemon/config/service-settings.js';
import { sectionsAt } from '../../../daemon/config/syntax/tree.js';
import { decodeConfig } from '../../../platform/text/decode.js';
import { parseInteger } from '../../../daemon/config/values.js';
import { PUSH_FAILURES, type PushReply, type PushRequest } from '../../../client/protocol/management.js';
import { Refusal } from '../../../client/protocol/refusals.js';
import { codeOf, type Outcome, type Request } from '../engine/contract.js';
import { tooLarge } from './config-file.js';
import type { NodeConfig } from './node-config.js';

/** Serves `chorale config push`, and the undo and redo of one. */
export async function push(
  { kind, text: sent, name, allowDown, force = false, previous = kind === 'rollback', reverses, user }: PushRequest,
  config: NodeConfig,
  request: (request: Request) => Promise<Outcome>,
): Promise<PushReply> {
  if (!['push', 'rollback', 'check'].includes(kind))
    throw new Refusal('request-unknown', `this daemon does not know "${kind}": upgrade it`);
  const { file, totem } = config.stored;
  const dryRun = kind === 'check';
  const reversed = previous ? await reversalOf(reverses, config) : undefined;
  const bytes = reversed?.bytes ?? (sent === undefined ? await config.file.read() : Buffer.from(sent, 'base64'));
  const written = checkedVersion(bytes, name ?? file);
  // Another copy with the same content is more likely out of date than meant to undo a change.
  const isPrevious = name?.endsWith('.previous') === true && (await config.file.previous())?.equals(bytes) === true;
  const isRollback = reversed !== undefined || isPrevious;
  const version = isRollback || force ? Math.max(written, Number(totem.configVersion)) : written;
  // The nodes report why a file cannot be loaded.
  const { differences, warnings } = await config.preview(bytes).catch(() => ({ differences: [], warnings: [] }));
  const outcome = await request({
    kind: 'push',
    text: bytes.toString('base64'),
    version,
    allowDown,
    force,
    dryRun,
    rollback: reversed?.isUndo === true,
    origin: config.originOf(user, reversed?.id),
  });
  if (outcome.kind === 'applied')
    return { version: outcome.version, differences, notes: [...warnings, ...outcome.notes] };
  const code = codeOf(outcome);
  const undoesNodes = isRollback && code === 'config-changes-nodes';
  const reason = undoesNodes
    ? 'the last change added or removed a node: use "chorale node" to undo it'
    : outcome.reason;
  if (dryRun)
    return { version: Number(totem.configVersion), differences, notes: [], refusal: reason, refusalCode: code };
  const lines = [PUSH_FAILURES[outcome.kind], reason];
  if (outcome.kind === 'refused' && (await config.isEdited()))
    lines.push(`${file} still has your edits, and the next start would use them: correct or undo them.`);
  throw new Refusal(code, lines.join('\n'));
}

/** Throws if this node cannot reverse that entry of the history. */
async function reversalOf(wanted: string | undefined, config: NodeConfig) {
  const history = await config.history();
  const id = wanted ?? history.undoable;
  if (id === undefined) throw new Error('there is nothing to undo: see "chorale config history"');
  const isUndo = history.changes.find((change) => change.id === id)?.kind !== 'undo';
  return { id, isUndo, bytes: history.before(id) };
}

/** The `config_version` of a file that may be sent to all nodes. */
export function checkedVersion(bytes: Buffer, shown: string): number {
  if (bytes.length > MAX_MANAGED_BYTES) throw tooLarge(shown, bytes.length);
  const text = new ConfigText(bytes, shown);
  if (text.get('totem.key') !== undefined) throw new Error(`${shown} has totem.key: use totem.keyfile instead`);
  // The nodes would refuse the file too, but only after they have recorded it.
  const start = sectionsAt(text.root, 'fencing')[0]?.origin.line ?? Infinity;
  const fencing = decodeConfig(bytes).split('\n').slice(start).join('\n');
  const isRecorded = (text.get('system.flight_recorder') ?? 'no') !== 'no';
  if (isRecorded && sectionsAt(text.root, SERVICE_SETTINGS).some(hasInlineSecret))
    throw new Error(`${shown} has a secret in ${SERVICE_SETTINGS}, ${RECORDED_SECRET}`);
  if (isRecorded && hasPasswords(fencing))
    throw new Error(
      `${shown} has passwords, which all nodes would record: use password_script, or remove system.flight_recorder`,
    );
  const version = Number(parseInteger(text.get('totem.config_version') ?? '0') ?? -1);
  if (version < 0 || version > MAX_MANAGED_VERSION) {
    throw new Error(`${shown}: totem.config_version must be a number from 0 to ${MAX_MANAGED_VERSION}`);
  }
  return version;
}

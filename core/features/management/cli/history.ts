import { messageOf } from '../../../base/errors.js';
import { printable } from '../../../base/printable.js';
import type { ChangeSource, ReversalOptions } from '../../../client/command/change-source.js';
import type { CommandContext } from '../../../client/command/command-io.js';
import { failed, withControl } from '../../../client/command/context.js';
import { show, type JsonOption } from '../../../client/command/options.js';
import { nextReversals, type PastChange } from '../../../client/protocol/change-history.js';
import { refusalOf } from '../../../client/protocol/refusals.js';
import { ask, pushConfig } from './manage.js';

/** The changes that a service keeps, if it has any. */
export type FindChanges = (service: string) => Promise<ChangeSource | undefined>;

interface Listed extends PastChange {
  /** `settings`, or the name of a service. */
  readonly subject: string;
}

const SETTINGS = 'settings';

const settings: ChangeSource = {
  list: (context) =>
    ask({ kind: 'history' }, context).catch((error: unknown) => {
      if (refusalOf(error) === 'not-managed') return { changes: [] };
      throw error;
    }),
  reverse: ({ id }, options, context) => pushConfig('rollback', undefined, { ...options, reverses: id }, context),
};

export async function showHistory(options: JsonOption, context: CommandContext, find: FindChanges): Promise<void> {
  const { io } = context;
  const { changes, doubts } = await read(context, find);
  for (const doubt of doubts) io.err(`Warning: ${printable(doubt)}`);
  const { undo, redo } = nextReversals(changes);
  const nextOf = (change: Listed) => (change === undo ? 'undo' : change === redo ? 'redo' : undefined);
  const linesOf = (change: Listed): string[] => [
    headOf(change) + (nextOf(change) ? io.style.dim(`  (reversed by the next ${nextOf(change)})`) : ''),
    ...change.lines.map((line) => `    ${printable(line)}`),
  ];
  const data = changes.map((change) => {
    const { id, subject, version, kind, of, timeMs, author, lines } = change;
    return { id, subject, version, kind, of, timeMs, author, lines, next: nextOf(change) };
  });
  show(io, options, data, () => changes.flatMap(linesOf).join('\n') || 'no changes');
}

export async function reverse(
  action: 'undo' | 'redo',
  options: ReversalOptions,
  context: CommandContext,
  find: FindChanges,
): Promise<void> {
  const found = await read(context, find).catch((error: unknown) => {
    // The package has been upgraded, and the daemon has not been restarted yet.
    if (action === 'undo' && refusalOf(error) === 'request-unknown') return undefined;
    throw error;
  });
  if (found === undefined) return pushConfig('rollback', undefined, options, context);
  const { changes, doubts, sources } = found;
  const remedy = 'Correct that, or push the file that you want; the last one is corosync.conf.previous';
  if (doubts.length > 0) throw failed([...doubts.map(printable), `The last change is unknown. ${remedy}`].join('\n'));
  const change = nextReversals(changes)[action];
  if (change === undefined) throw failed(`there is nothing to ${action}: see "chorale config history"`);
  context.io.err(`This reverses: ${headOf(change)}`);
  await sources.get(change.subject)!.reverse(change, options, context);
}

async function read(context: CommandContext, find: FindChanges) {
  const sources = new Map([[SETTINGS, settings]]);
  let changes: Listed[] = (await settings.list(context)).changes.map((one) => ({ ...one, subject: SETTINGS }));
  const doubts: string[] = [];
  const { services } = await withControl(context.daemon(), (control) => control.status());
  for (const { service: subject } of services) {
    const source = await find(subject);
    if (source === undefined) continue;
    sources.set(subject, source);
    const listed = await source.list(context).catch((error: unknown) => ({ changes: [], doubt: messageOf(error) }));
    if (listed.doubt !== undefined) doubts.push(`service ${subject} may have further changes: ${listed.doubt}`);
    changes = merged(
      changes,
      listed.changes.map((one) => ({ ...one, subject })),
    );
  }
  return { changes, doubts, sources };
}

/** Puts each of a service's entries behind the settings under which it was made. Both lists keep their order. */
export function merged<Change extends PastChange>(known: readonly Change[], added: readonly Change[]): Change[] {
  const latest = Math.max(0, ...known.map(({ version }) => version));
  // A version that these settings have never had is of a push that has failed, or of the cluster that a backup came from.
  const isAfter = (one: Change, other: Change): boolean =>
    other.version > latest ? (one.timeMs ?? 0) > (other.timeMs ?? 0) : one.version > other.version;
  const [rest, result] = [[...known], [] as Change[]];
  for (const change of added.toReversed()) {
    while (rest.length > 0 && isAfter(rest.at(-1)!, change)) result.push(rest.pop()!);
    result.push(change);
  }
  return [...rest, ...result.reverse()];
}

function headOf({ timeMs, subject, version, kind, author }: Listed): string {
  const time = timeMs === undefined ? 'time unknown'.padEnd(19) : new Date(timeMs).toLocaleString('sv-SE');
  const what = subject === SETTINGS ? `${SETTINGS}, version ${version}` : subject;
  const how = kind === 'change' || kind === 'note' ? '' : ` (${kind})`;
  return printable(`${time}  ${what}${how}${author === undefined ? '' : `, by ${author}`}`);
}

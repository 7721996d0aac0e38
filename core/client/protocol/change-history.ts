/** An entry of `chorale config history`. The settings and each plugin keep their own, and the command puts them into one order. */
export interface PastChange {
  /** It is the same on all nodes, and no other source uses it. */
  readonly id: string;
  /** The `config_version` that was in use after it. No clock is needed for the order, because a plugin's change lies between two. */
  readonly version: number;
  /** A `rollback` is the cluster's own undo of a change that has failed. A `note` cannot be undone, and an undo passes over it. */
  readonly kind: 'change' | 'undo' | 'redo' | 'rollback' | 'note';
  /** The id of the entry that an undo, a redo or a rollback reverses. That of a redo is an undo. */
  readonly of?: string | undefined;
  /** Milliseconds since 1970. It is missing with the author if the change was not recorded when it was made. */
  readonly timeMs?: number | undefined;
  readonly author?: string | undefined;
  /** The differences, without secrets. */
  readonly lines: readonly string[];
}

/** The number of entries that a source keeps. */
export const MAX_CHANGES = 50;
const MAX_LINES = 20;
const MAX_LINE_LENGTH = 200;

/** The entries that the next undo and the next redo reverse. As in an editor, a new change ends what could be redone. */
export function nextReversals<Change extends PastChange>(changes: readonly Change[]) {
  let [done, undone]: [Change[], Change[]] = [[], []];
  for (const change of changes) {
    const { kind, of } = change;
    done = done.filter(({ id }) => id !== of);
    undone = kind === 'change' ? [] : undone.filter(({ id }) => id !== of);
    if (kind === 'change' || kind === 'redo') done.push(change);
    if (kind === 'undo') undone.push(change);
  }
  return { undo: done.at(-1), redo: undone.at(-1) };
}

/** The kind of the entry that reverses this one. */
export function reversalOf({ kind }: PastChange): 'undo' | 'redo' {
  return kind === 'undo' ? 'redo' : 'undo';
}

/** The lines as an entry keeps them. */
export function boundedLines(lines: readonly string[]): string[] {
  const kept =
    lines.length > MAX_LINES ? [...lines.slice(0, MAX_LINES - 1), `and ${lines.length - MAX_LINES + 1} more`] : lines;
  return kept.map((line) => (line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH - 3)}...` : line));
}

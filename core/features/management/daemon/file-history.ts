import { attempt } from '../../../base/errors.js';
import { ConfigText } from '../../../daemon/config/config-text.js';
import {
  MAX_CHANGES,
  boundedLines,
  nextReversals,
  reversalOf,
  type PastChange,
} from '../../../client/protocol/change-history.js';

/** The history is parsed on the event loop. This is room for ten undos of a file of 100 KiB. */
const MAX_TEXT_BYTES = 3 * 1024 * 1024;

/** A version of the file. A node lacks the text of one that it has missed. */
interface Entry extends PastChange {
  /** In base64. */
  readonly text?: string | undefined;
}

/** The part of an entry that only the node that was asked knows. It travels with the change, as JSON. */
export type Origin = Pick<PastChange, 'author' | 'timeMs' | 'of'>;

/** A file, and its `config_version`. */
export interface Version {
  readonly version: number;
  readonly bytes: Buffer;
}

/** The differences between two files, without secrets. */
export type Describe = (before: Buffer, after: Buffer) => Promise<string[]>;

/**
 * The versions of a node's file, the oldest first. The last entry always has the settings in use, so an entry is reversed by pushing
 * the text of the one before it. This JSON is beside users' files.
 */
export class FileHistory {
  private constructor(
    private readonly entries: readonly Entry[],
    private readonly describe: Describe,
  ) {}

  /**
   * @param stored the result of `bytes`, or the earlier files of a node that has none yet, the oldest first
   * @param inUse may have been edited by hand, or be older than the last entry after a crash
   */
  static async of(stored: Buffer | readonly Version[], inUse: Version, describe: Describe): Promise<FileHistory> {
    const isFile = Buffer.isBuffer(stored);
    const entries = isFile ? entriesIn(stored.toString()).filter(({ version }) => version <= inUse.version) : [];
    let history = new FileHistory(entries, describe);
    for (const file of [...(isFile ? [] : stored), inUse]) {
      const last = history.entries.at(-1);
      if (last === undefined || !isAlike(textOf(last), file.bytes)) history = await history.with(file, {});
    }
    return history;
  }

  get bytes(): Buffer {
    return Buffer.from(`${JSON.stringify(this.entries)}\n`);
  }

  get changes(): PastChange[] {
    return this.entries.map(withoutText);
  }

  /** The id of the last change of the settings that has not been undone. */
  get undoable(): string | undefined {
    return nextReversals(this.entries).undo?.id;
  }

  /** The file that an entry has replaced. Throws if pushing it would not reverse exactly that entry. */
  before(id: string): Buffer {
    const at = this.entries.findIndex((entry) => entry.id === id);
    if (at <= 0) throw new Error('the history has no earlier file: push one');
    const [before, after] = [textOf(this.entries[at - 1]!), textOf(this.entries[at]!)];
    if (before === undefined || after === undefined)
      throw new Error('this node was down during that change, and lacks the earlier file: try another node');
    if (!isAlike(after, textOf(this.entries.at(-1)!)))
      throw new Error('another change has come first: see "chorale config history"');
    return before;
  }

  async with({ version, bytes }: Version, origin: Origin): Promise<FileHistory> {
    const last = this.entries.at(-1);
    const before = last && textOf(last);
    const isChange = before !== undefined && !isAlike(before, bytes);
    const reversed = this.entries.find(({ id }) => id === origin.of);
    const lines = isChange ? await this.describe(before, bytes) : [];
    const entry: Entry = {
      // An edit by hand may keep the version.
      id: last?.version === version ? `${last.id}+` : `settings ${version}`,
      version,
      kind: reversed ? reversalOf(reversed) : isChange ? 'change' : 'note',
      ...origin,
      lines: lines.length > 0 ? boundedLines(lines) : [last ? 'no effective setting differs' : 'the history begins'],
      text: bytes.toString('base64'),
    };
    return this.bounded([...this.entries, entry]);
  }

  /**
   * The history of a node that takes this file over from another.
   * @param theirs that node's `changes`, as JSON. They replace this node's, which may have a version that the cluster has superseded
   */
  async caughtUp(file: Version, theirs: string | undefined): Promise<FileHistory> {
    const changes = entriesIn(theirs ?? '');
    if (changes.at(-1)?.version === file.version) {
      const texts = new Map(this.entries.map(({ id, text }) => [id, text]));
      texts.set(changes.at(-1)!.id, file.bytes.toString('base64'));
      return this.bounded(changes.map((change) => ({ ...change, text: texts.get(change.id) })));
    }
    const history = await this.with(file, {});
    if (file.version === this.entries.at(-1)!.version + 1) return history;
    // One undo must not reverse several changes.
    const version = file.version - 1;
    const gap: Entry = { id: `settings ${version}`, version, kind: 'note', lines: ['this node was down'] };
    return this.bounded(history.entries.toSpliced(-1, 0, gap));
  }

  private bounded(entries: readonly Entry[]): FileHistory {
    let size = 0;
    const tooOld = entries.findLastIndex(({ text = '' }) => (size += text.length) > MAX_TEXT_BYTES);
    return new FileHistory(entries.slice(tooOld + 1).slice(-MAX_CHANGES), this.describe);
  }
}

function withoutText(entry: Entry): PastChange {
  const change = { ...entry };
  delete change.text;
  return change;
}

function textOf({ text }: Entry): Buffer | undefined {
  return text === undefined ? undefined : Buffer.from(text, 'base64');
}

/** Comments and `config_version` do not count. */
export function isAlike(one: Buffer | undefined, other: Buffer | undefined): boolean {
  if (one === undefined || other === undefined) return false;
  return attempt(() => new ConfigText(one, '').settings === new ConfigText(other, '').settings) ?? one.equals(other);
}

/** A damaged history must not block changes, so it begins again. */
function entriesIn(json: string): Entry[] {
  const isEntry = ({ id, version, lines, text = '' }: Entry): boolean =>
    typeof id === 'string' && Number.isFinite(version) && Array.isArray(lines) && typeof text === 'string';
  const entries = attempt(() => JSON.parse(json) as Entry[]);
  return attempt(() => entries!.every(isEntry)) === true ? entries! : [];
}

import { MAX_CHANGES, boundedLines, reversalOf, type PastChange } from 'chorale/sdk/internal';
import type { ConfigurationText } from '../messages.proto.js';

/** The history is part of the definition's record, which has to fit into a message beside the text. */
const MAX_PATCH_BYTES = 128 * 1024;
const MAX_USER_LENGTH = 64;

/** An entry of `chorale config history`. This JSON is in users' state directories and backups. */
export interface StoredChange extends PastChange {
  /** The id of its trial. */
  readonly trial?: string | undefined;
  /** Turns the text after it into the text before it, and so may hold a password. Only an unbroken run of the latest entries has one. */
  readonly patch?: Patch | undefined;
}

type Patch = readonly [at: number, removed: number, inserted: string];

/** Texts that differ only in the space around them have one digest, so either may be stored. */
const normalized = (text: string): string => text.trim();

/**
 * The history once this text is in use.
 * @param before the text that it replaces; undefined if the last entry did not end with it, or the members have not loaded it
 */
export function withChange(
  changes: readonly StoredChange[],
  id: string,
  before: string | undefined,
  { file, text, base, trial, verdict, note, sender }: ConfigurationText,
  isFromClient: boolean,
): StoredChange[] {
  const reversed = changes.findLast((one) => (verdict ? one.trial === verdict.id : one.id === note?.reverses));
  const kindOfCommand = reversed ? reversalOf(reversed) : 'change';
  const user = isFromClient ? (note?.user ?? 'a program').slice(0, MAX_USER_LENGTH) : 'AMF';
  const line = verdict ? `the change has failed its first start: ${verdict.failure}` : `${file} is loaded`;
  const change: StoredChange = {
    id,
    version: sender?.configVersion ?? changes.at(-1)?.version ?? 0,
    // A node's own file would undo an undo, and its `amf` section belongs to the settings.
    kind: isFromClient ? kindOfCommand : verdict ? 'rollback' : 'note',
    ...(reversed && { of: reversed.id }),
    ...(sender && { timeMs: sender.timeMs, author: `${user} on ${sender.node}` }),
    lines: boundedLines(note?.lines.length ? note.lines : [line]),
    ...(trial && base !== undefined && { trial: base }),
    ...(before !== undefined && { patch: patchOf(normalized(text), normalized(before)) }),
  };
  let size = 0;
  const all = [...changes, change].slice(-MAX_CHANGES);
  const last = all.findLastIndex(({ patch }) => !patch || (size += bytesOf(patch)) > MAX_PATCH_BYTES);
  return all.map((one, at) => (at > last ? one : withoutPatch(one)));
}

export function withoutPatch(stored: StoredChange): StoredChange {
  const change = { ...stored };
  delete change.patch;
  return change;
}

/** The texts before and after an entry, or undefined if they are no longer known. */
export function textsAround(changes: readonly StoredChange[], id: string, latest: string) {
  let after = normalized(latest);
  for (const change of changes.toReversed()) {
    if (change.patch === undefined) return undefined;
    const [at, removed, inserted] = change.patch;
    const before = after.slice(0, at) + inserted + after.slice(at + removed);
    if (change.id === id) return { before, after };
    after = before;
  }
  return undefined;
}

function patchOf(from: string, to: string): Patch {
  const shorter = Math.min(from.length, to.length);
  let [head, tail] = [0, 0];
  while (head < shorter && from.charCodeAt(head) === to.charCodeAt(head)) head++;
  while (head + tail < shorter && from.charCodeAt(from.length - 1 - tail) === to.charCodeAt(to.length - 1 - tail))
    tail++;
  return [head, from.length - head - tail, to.slice(head, to.length - tail)];
}

function bytesOf([, , inserted]: Patch): number {
  return inserted.length > MAX_PATCH_BYTES ? Infinity : new TextEncoder().encode(JSON.stringify(inserted)).length;
}

// AMF's part of `chorale config history`, `undo` and `redo`.
import { withService, type CommandContext } from 'chorale/sdk/cli';
import { boundedLines, type ChangeSource, type PastChange } from 'chorale/sdk/internal';
import { changedParts, differencesOf } from '../configuration/differences.js';
import { Document } from '../configuration/document.js';
import { readForNodes } from '../configuration/index.js';
import type { AmfTree } from '../index.js';
import { Operations } from '../protocol.js';
import { isSameJson } from '../reconfiguration.js';
import { textsAround, withoutPatch, type StoredChange } from '../storage/changes.js';
import { FILE, assertInactiveElsewhere, editConfiguration, type Current, type Edit, type EditOptions } from './edit.js';
import { shortOf } from './names.js';
import { openAmf, retried, type OpenAmf } from './open.js';
import { untilGone, untilRunning } from './outcome.js';
import { allowStops, stoppedBy } from './removals.js';
import { failed } from './stack.js';

export const changes: ChangeSource = {
  list: ({ daemon }) =>
    withService(
      daemon(),
      (where) => retried(() => openAmf(where)),
      async (amf) => {
        const { all, doubt } = await changesOf(amf);
        if (all.length === 0) return { changes: beginningOf(await amf.tree()), doubt };
        return { changes: all.map(withoutPatch), doubt };
      },
    ),
  reverse({ id }, given, context) {
    const options = { ...given, wait: true };
    let edit: Edit;
    const change = async (current: Current, amf: OpenAmf) => (edit = await reversal(id, options, current, amf));
    return editConfiguration(undefined, options, context, change, (amf) => outcomeOf(edit, amf, context));
  },
};

export async function changesOf(amf: OpenAmf) {
  const { json, ...rest } = await amf.perform(Operations.changes, {});
  return { ...rest, all: JSON.parse(json) as StoredChange[] };
}

/** Applications may be older than the history. */
function beginningOf({ applications = [] }: Partial<AmfTree>): PastChange[] {
  const lines = boundedLines(applications.map(({ name }) => `the history begins with ${shortOf(name)}`));
  return lines.length === 0 ? [] : [{ id: 'amf', version: 0, kind: 'note', lines }];
}

async function reversal(id: string, options: EditOptions, current: Current, amf: OpenAmf): Promise<Edit> {
  const { all, version } = await changesOf(amf);
  if (version !== current.version || all.some(({ of }) => of === id))
    throw failed('another change has come first: see "chorale config history"');
  const texts = textsAround(all, id, current.text);
  if (texts === undefined)
    throw failed(
      'the configuration before that change is no longer stored: use "chorale amf load" or "chorale config push"',
    );
  const document = withoutChange(current.document, Document.of(texts.before, FILE), Document.of(texts.after, FILE));
  const kept = readForNodes(document.text, FILE, current.candidates).applications;
  const warnings = allowStops(stoppedBy(kept, current.tree), options);
  await assertInactiveElsewhere(amf, current, document.text, FILE, options.dryRun === true);
  const parts = changedParts(current.document, document).filter(({ path }) => path.length > 1);
  const applications = parts.map(({ path, next }) => ({ name: path[1]!, isKept: next !== undefined }));
  return { document, summary: differencesOf(current.document, document), warnings, reverses: id, applications };
}

/** A failed first start or a node's file may have changed other applications since. Those stay as they are. */
export function withoutChange(current: Document, before: Document, after: Document): Document {
  if (changedParts(after, current).length === 0) return before;
  let document = current;
  for (const { path, old, next } of changedParts(before, after)) {
    const now = current.valueAt(path);
    if (!isSameJson(now, next) && !isSameJson(now, old))
      throw failed(`${path.at(-1)} has been changed in another way since: see "chorale config history"`);
    document = document.with(path, old);
  }
  return document;
}

async function outcomeOf({ applications = [] }: Edit, amf: OpenAmf, context: CommandContext): Promise<string> {
  const lines: string[] = [];
  for (const { name, isKept } of applications)
    lines.push(await (isKept ? untilRunning : untilGone)(amf, name, context));
  return lines.join('\n') || 'No application has changed.';
}

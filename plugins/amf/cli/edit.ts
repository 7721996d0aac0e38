import { done, followService, printable } from 'chorale/sdk/cli';
import type { CommandContext, JsonOption } from 'chorale/sdk/cli';
import { Document } from '../configuration/document.js';
import { readForNodes } from '../configuration/index.js';
import type { ClusterConfiguration } from '../configuration/types.js';
import type { Editable, NodeFindings } from '../messages.proto.js';
import { Operations } from '../operations.js';
import { activeElsewhere } from './checks.js';
import type { RunChecks } from './checks.js';
import { openAmf, retried } from './open.js';
import type { OpenAmf } from './open.js';
import { failed, refuse } from './stack.js';

/** The name of a configuration that a command has edited, in messages. */
const FILE = 'the stored configuration';

export interface EditOptions extends JsonOption {
  readonly dryRun?: true;
  readonly force?: true;
  readonly wait: boolean;
}

/** The configuration in use. */
export interface Current extends Editable {
  readonly document: Document;
  readonly configuration: ClusterConfiguration;
  /** Asks every member about these agents. */
  inspect(agents: readonly string[]): Promise<NodeFindings[]>;
  readonly runChecks: RunChecks;
}

export interface Edit {
  readonly document: Document;
  /** One line for each difference, without passwords. */
  readonly summary: readonly string[];
  readonly warnings?: readonly string[];
}

/**
 * Changes the cluster's configuration by compare-and-set: `change` is called again if another change comes first.
 * @param outcome waits for the effect, and describes it
 */
export async function editConfiguration(
  name: string,
  options: EditOptions,
  context: CommandContext,
  change: (current: Current) => Edit | Promise<Edit>,
  outcome: (amf: OpenAmf, name: string, context: CommandContext) => Promise<string>,
): Promise<void> {
  const { io, daemon } = context;
  await followService(
    daemon(),
    (where) => retried(() => openAmf(where)),
    async (amf) => {
      const inspect = inspector(amf);
      const { edit, plan, notes } = await retried(async () => {
        const current = await currentOf(amf, inspect);
        const edit = await change(current);
        const notes = checkMembers(await inspect([]));
        if (!options.force) await assertInactiveElsewhere(amf, current, edit.document.text, FILE);
        const source = { file: FILE, text: edit.document.text, base: current.version };
        return {
          edit,
          notes,
          plan: await amf.perform(options.dryRun ? Operations.preview : Operations.configure, source),
        };
      });
      const warnings = [...(edit.warnings ?? []), ...notes, ...notStored(plan)];
      for (const warning of warnings) io.err(`Warning: ${printable(warning)}`);
      const facts = { name, changes: plan.lines, warnings };
      if (options.dryRun) {
        const lines = [...edit.summary, ...plan.lines, 'Nothing was changed.'];
        return done(io, options, lines.map(printable).join('\n'), { ...facts, done: false });
      }
      if (!options.json) for (const line of edit.summary) io.out(printable(line));
      const text = options.wait ? await outcome(amf, name, context) : 'The change has begun.';
      done(io, options, text, { ...facts, stored: plan.notStored === undefined });
    },
  );
}

export function notStored(reply: { readonly notStored?: string }): string[] {
  if (reply.notStored === undefined) return [];
  return [`the change is not stored, and is lost when all nodes stop: ${reply.notStored}`];
}

async function currentOf(amf: OpenAmf, inspect: Current['inspect']): Promise<Current> {
  const editable = await amf.perform(Operations.editable, {});
  if (!editable.hasQuorum) throw failed('this node has no quorum: see "chorale status"');
  const document = Document.of(editable.text, editable.file);
  const configuration = readForNodes(document.text, FILE, editable.candidates);
  return { ...editable, document, configuration, inspect, runChecks: checker(amf) };
}

/** Throws if a resource that this text adds is active on a node that AMF would not probe. */
export async function assertInactiveElsewhere(amf: OpenAmf, current: Editable, text: string, file: string) {
  const { candidates, unfenced } = current;
  const before = current.text === '' ? undefined : readForNodes(current.text, current.file, candidates);
  const next = readForNodes(text, file, candidates);
  refuse(await activeElsewhere(before, next, [...candidates, ...unfenced], checker(amf), inspector(amf)), {});
}

function checker(amf: OpenAmf): RunChecks {
  return async (checks) => (await amf.perform(Operations.inspect, { agents: [], checks })).nodes;
}

/** Asks once for each list of agents. */
function inspector(amf: OpenAmf): Current['inspect'] {
  const known = new Map<string, NodeFindings[]>();
  return async (agents) => {
    const key = agents.join(' ');
    if (!known.has(key))
      known.set(key, (await amf.perform(Operations.inspect, { agents: [...agents], checks: [] })).nodes);
    return known.get(key)!;
  };
}

/** Returns the warnings about the members' own files. Throws if the change must not be sent. */
function checkMembers(members: readonly NodeFindings[]): string[] {
  const namesOf = (has: (member: NodeFindings) => unknown): string =>
    members.flatMap((member) => (has(member) ? member.node : [])).join(', ');
  const [sections, files] = [namesOf((it) => it.hasSection), namesOf((it) => it.file)];
  if (sections !== '') {
    const remedy = 'edit and push that section, or delete it: the stored applications stay';
    throw failed(`corosync.conf has an "amf" section on ${sections}, whose next change would undo this one: ${remedy}`);
  }
  if (files === '') return [];
  const remedy = 'delete it, or replace it with the output of "chorale amf export --passwords"';
  return [
    `${members.find(({ file }) => file)!.file} on ${files} lacks this change, and undoes it once it is edited: ${remedy}`,
  ];
}

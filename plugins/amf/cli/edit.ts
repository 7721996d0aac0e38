import { done, followService, printable, userName, type CommandContext, type JsonOption } from 'chorale/sdk/cli';
import { secretsIn } from 'chorale/sdk/engine';
import { boundedLines } from 'chorale/sdk/internal';
import { differencesOf } from '../configuration/differences.js';
import { Document } from '../configuration/document.js';
import { readForNodes } from '../configuration/index.js';
import type { ClusterConfiguration, GroupConfiguration } from '../configuration/types.js';
import type { AmfTree } from '../index.js';
import type { ChangeNote, Editable, Findings, NodeFindings, TrialRequest, TrialState } from '../messages.proto.js';
import { Operations } from '../protocol.js';
import { activeElsewhere, misspeltParameters, type RunChecks } from './checks.js';
import { openAmf, retried, type OpenAmf } from './open.js';
import { applicationIn, assertPassed, assertStopped, nodesOf, untilGone, untilTried } from './outcome.js';
import { review, type Change, type Members, type Review, type ReviewOptions } from './review.js';
import { failed, noApplication, refuse, resourcesOf, type Resource } from './stack.js';

/** The name of a configuration that a command has edited, in messages. */
export const FILE = 'the stored configuration';

export interface EditOptions extends JsonOption, ReviewOptions {
  readonly wait: boolean;
}

/** The configuration in use. */
export interface Current extends Editable, Members {
  readonly document: Document;
  readonly configuration: ClusterConfiguration;
  readonly trials: readonly TrialState[];
  readonly tree: Partial<AmfTree>;
  /** The nodes on which an application is active. */
  nodesOf(application: string): string[];
}

export interface Edit {
  readonly document: Document;
  /** One line for each difference, without passwords. */
  readonly summary: readonly string[];
  readonly warnings?: readonly string[];
  readonly trial?: TrialRequest;
  readonly hasOutsideCopy?: boolean;
  /** The id of the entry of the history that it undoes or redoes, and the applications that this changes. */
  readonly reverses?: string;
  readonly applications?: readonly { readonly name: string; readonly isKept: boolean }[];
  /** For `--json`. */
  readonly facts?: object;
}

/**
 * Changes the cluster's configuration by compare-and-set: `change` is called again if another change comes first.
 * @param name the application, unless the change may concern several
 * @param outcome waits for the effect, and describes it
 */
export async function editConfiguration(
  name: string | undefined,
  options: EditOptions,
  context: CommandContext,
  change: (current: Current, amf: OpenAmf) => Edit | Promise<Edit>,
  outcome: (amf: OpenAmf, name: string, context: CommandContext) => Promise<string>,
): Promise<void> {
  const { io, daemon } = context;
  await followService(
    daemon(),
    (where) => retried(() => openAmf(where)),
    async (amf) => {
      // A removal is the way out of a trial that does not end.
      const awaitsTrial = outcome !== untilGone && !options.dryRun;
      const { edit, plan, notes, trial } = await submit(amf, name, { ...options, awaitsTrial }, context, change);
      const warnings = [...(edit.warnings ?? []), ...notes, ...notStored(plan)];
      for (const warning of warnings) io.err(`Warning: ${printable(warning)}`);
      const facts = { name, changes: plan.lines, warnings, ...edit.facts };
      if (options.dryRun) {
        const lines = [...edit.summary, ...plan.lines, 'Nothing was changed.'];
        return done(io, options, lines.map(printable).join('\n'), { ...facts, done: false });
      }
      if (!options.json) for (const line of edit.summary) io.out(printable(line));
      if (options.wait && trial !== undefined) await assertPassed(amf, edit.trial!, trial, context);
      const text = options.wait ? await outcome(amf, name!, context) : 'The change has begun.';
      done(io, options, text, { ...facts, stored: plan.notStored === undefined });
    },
  );
}

export function noteOf(before: Document, after: Document, reverses?: string): ChangeNote {
  return { user: userName(), lines: boundedLines(differencesOf(before, after)), ...(reverses && { reverses }) };
}

export function notStored(reply: { readonly notStored?: string }): string[] {
  if (reply.notStored === undefined) return [];
  return [`the change is not stored, and is lost when all nodes stop: ${reply.notStored}`];
}

/** Makes the edit and sends it, after the trial of an earlier change of the application. `trial` is the id of its own. */
async function submit(
  amf: OpenAmf,
  name: string | undefined,
  options: EditOptions & { readonly awaitsTrial: boolean },
  context: CommandContext,
  change: (current: Current, amf: OpenAmf) => Edit | Promise<Edit>,
) {
  const members = { inspect: inspector(amf), runChecks: checker(amf) };
  let awaited: string | undefined;
  for (;;) {
    const result = await retried(async () => {
      const current = await currentOf(amf, members);
      const earlier = current.trials.find((one) => one.application === name && one.failure === undefined);
      if (options.awaitsTrial && earlier !== undefined && earlier.id !== awaited) return earlier.id;
      const edit = await change(current, amf);
      const notes = checkMembers(await members.inspect([]));
      const { trial } = edit;
      const source = {
        file: FILE,
        text: edit.document.text,
        base: current.version,
        note: noteOf(current.document, edit.document, edit.reverses),
        ...(trial && { trial }),
        ...(edit.hasOutsideCopy && { unprobed: name! }),
      };
      const plan = await amf.perform(options.dryRun ? Operations.preview : Operations.configure, source);
      return { edit, notes, plan, trial: trial && current.version };
    });
    if (typeof result !== 'string') return result;
    await untilTried(amf, name!, (awaited = result), context);
  }
}

async function currentOf(amf: OpenAmf, members: Members): Promise<Current> {
  const editable = await amf.perform(Operations.editable, {});
  if (!editable.hasQuorum) throw failed('this node has no quorum: see "chorale status"');
  if (editable.outdated !== undefined) throw failed(editable.outdated);
  const document = Document.of(editable.text, editable.file);
  const configuration = readForNodes(document.text, FILE, editable.candidates);
  const { trials } = await amf.perform(Operations.trials, {});
  const tree = await amf.tree();
  const activeNodesOf = (name: string): string[] => {
    const application = applicationIn(tree, name);
    return application === undefined ? [] : nodesOf(application);
  };
  return { ...editable, ...members, document, configuration, trials, tree, nodesOf: activeNodesOf };
}

/** Throws if there is no such application. */
export function groupsIn({ configuration: { applications } }: Current, name: string): readonly GroupConfiguration[] {
  return (
    applications.find((one) => one.name === name)?.groups ??
    noApplication(
      name,
      applications.map((one) => one.name),
    )
  );
}

/** Reviews new or changed resources of an application with these AMF nodes. */
export async function reviewIn(
  current: Current,
  { nodes, ...change }: Pick<Change, 'name' | 'resources' | 'isEverywhere'> & { readonly nodes: readonly string[] },
  options: EditOptions,
): Promise<Review> {
  assertNotRecorded(change.resources, await current.inspect([]));
  // The change would stop its application, and then wait for that stop.
  for (const { application, failure } of current.trials) {
    const failing = failure === undefined || options.force ? undefined : applicationIn(current.tree, application);
    if (failing !== undefined) assertStopped(failing);
  }
  const hostOf = (node: string): string => current.configuration.nodes.find(({ name }) => name === node)?.host ?? node;
  const others = resourcesOf(current.configuration);
  const before = others.get(change.name) ?? [];
  others.delete(change.name);
  const places = { hosts: nodes.map(hostOf), activeOn: current.nodesOf(change.name).map(hostOf) };
  return review({ ...change, ...places, before, others }, current, options);
}

function assertNotRecorded(resources: readonly Resource[], members: readonly NodeFindings[]): void {
  const recording = members.flatMap(({ node, isRecording }) => (isRecording ? node : [])).join(', ');
  const values = resources.flatMap(({ parameters }) => Object.entries(parameters));
  const [secret] = values.find(([key, value]) => secretsIn(key, value).length > 0) ?? [];
  if (secret !== undefined && recording !== '')
    throw failed(`${secret} has a password, which ${recording} would record: remove system.flight_recorder first`);
}

/** Throws if a resource that this text adds is active outside its nodes. */
export async function assertInactiveElsewhere(
  amf: OpenAmf,
  current: Editable,
  text: string,
  file: string,
  isDryRun: boolean,
) {
  const { candidates, unfenced } = current;
  const before = current.text === '' ? undefined : readForNodes(current.text, current.file, candidates);
  const next = readForNodes(text, file, candidates);
  refuse(await activeElsewhere(before, next, [...candidates, ...unfenced], checker(amf, isDryRun), inspector(amf)), {});
}

/** The parameters that this text adds to existing applications, and that their agents do not declare. */
export async function misspeltIn(amf: OpenAmf, current: Editable, text: string, file: string): Promise<string[]> {
  if (current.text === '') return [];
  const read = (source: string, name: string) => readForNodes(source, name, current.candidates);
  return misspeltParameters(read(current.text, current.file), read(text, file), inspector(amf));
}

function checker(amf: OpenAmf, isReadOnly = false): RunChecks {
  return once((checks) =>
    amf.perform(Operations.inspect, { agents: [], checks: checks.map((one) => ({ isReadOnly, ...one })) }),
  );
}

function inspector(amf: OpenAmf): Current['inspect'] {
  return once((agents) => amf.perform(Operations.inspect, { agents: [...agents], checks: [] }));
}

/** Agents are slow, so an edit that is repeated keeps their answers. AMF probes again before a start. */
function once<Q>(ask: (question: Q) => Promise<Findings>): (question: Q) => Promise<NodeFindings[]> {
  const known = new Map<string, NodeFindings[]>();
  return async (question) => {
    const key = JSON.stringify(question);
    if (!known.has(key)) known.set(key, (await ask(question)).nodes);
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

import {
  CommandError,
  CommandExit,
  TooLargeError,
  countOption,
  decodeConfig,
  done,
  messageOf,
  readFileUpTo,
  show,
  userName,
  withExamples,
  withJson,
  withService,
  type Command,
  type CommandContext,
  type CommandFamily,
  type CountOption,
  type JsonOption,
} from 'chorale/sdk/cli';
import { SaError } from 'chorale/sdk/library';
import { usesAgents } from '../configuration/agents.js';
import { Document } from '../configuration/document.js';
import { checkConfiguration, readConfiguration } from '../configuration/index.js';
import { MAX_FILE_BYTES } from '../configuration/limits.js';
import { hasMaskedPassword } from '../configuration/masks.js';
import { portableText } from '../configuration/portable.js';
import { withoutOtherSections } from '../configuration/text.js';
import { configurationSchema } from '../index.js';
import type { ChangeNote, Editable } from '../messages.proto.js';
import { Operations } from '../protocol.js';
import { addOperations } from './administer.js';
import { addApplicationCommands } from './applications.js';
import { changes } from './changes.js';
import { assertInactiveElsewhere, misspeltIn, noteOf, notStored } from './edit.js';
import { recordingHazard } from './hazards.js';
import { openAmf, retried, type OpenAmf } from './open.js';
import { allowStops, stoppedBy } from './removals.js';
import { addSupervisionCommands } from './supervision.js';
import { treeLines } from './tree-lines.js';
import { watchAmf } from './watch.js';

interface LoadOptions extends JsonOption {
  readonly preview?: true;
  readonly dryRun?: true;
  readonly force?: true;
}

/** The time that a starting AMF gets to read its stored configuration. */
const STORE_MS = 5000;
const UNKNOWN_CONFIGURATION = ['SA_AIS_ERR_TRY_AGAIN', 'SA_AIS_ERR_BAD_OPERATION'];

/** The words of systemctl, pcs and clusvcadm, with AMF's command and its effect. */
const OTHER_WORDS: readonly (readonly [words: readonly string[], command: string, effect: string])[] = [
  [['stop', 'disable'], 'lock', 'stop an application and keep it stopped'],
  [['start', 'enable'], 'unlock', 'start a locked application'],
  [['relocate', 'migrate'], 'move', 'move an application'],
  [['delete'], 'remove', 'remove an application'],
  [['cleanup'], 'repaired', "forget an application's failures"],
  [['unmanage'], 'freeze', 'suspend its checks and failover'],
  [['manage', 'thaw'], 'unfreeze', 'resume its checks and failover'],
];

const amfFamily: CommandFamily = (program, context) => {
  const amf = program
    .command('amf')
    .summary('highly available applications (AMF)')
    .description(
      'Shows and administers the applications of chorale/amf: their service groups (SG), service units (SU) and service instances (SI).',
    );
  withExamples(amf, [
    [
      'Run an address and a web server on one node, change the address, and move both:',
      [
        'chorale amf add shop ocf:heartbeat:IPaddr2 ip=192.0.2.100 cidr_netmask=24 systemd:nginx',
        'chorale amf set shop ip=192.0.2.101',
        'chorale amf move shop n2',
      ],
    ],
    [
      'Take a node out of service, and put it back:',
      ['chorale amf lock safAmfNode=n2', 'chorale amf unlock safAmfNode=n2'],
    ],
    [
      'Change any setting:',
      ['chorale amf export >amf.json', 'chorale amf load --dry-run amf.json', 'chorale amf load amf.json'],
    ],
    [
      'For completion in an editor, name the schema in its first line, "$schema": "amf.schema.json":',
      ['chorale amf schema >amf.schema.json'],
    ],
  ]);
  amf.hook('preSubcommand', redirect);
  addShowing(amf, context);
  addApplicationCommands(amf, context);
  addSupervisionCommands(amf, context);
  addOperations(amf, context);
  addConfiguration(amf, context);
};

export default Object.assign(amfFamily, { changes });

function redirect(amf: Command): void {
  const [word = '', name = 'NAME'] = amf.args;
  const [, command, effect] = OTHER_WORDS.find(([words]) => words.includes(word)) ?? [];
  if (command !== undefined)
    amf.error(`error: there is no command 'amf ${word}'. To ${effect}, run: chorale amf ${command} ${name}`);
}

function addShowing(amf: Command, { io, daemon }: CommandContext): void {
  withJson(
    amf
      .command('status', { isDefault: true })
      .summary('the state of each application (the default)')
      .description(
        "Shows each application's state, its node, since when, and why; then its service units (SU) and service instances (SI).",
      ),
  ).action(async (json: JsonOption) => {
    const tree = await withService(daemon(), openAmf, (amf) => amf.tree());
    show(io, json, tree, () => treeLines(tree, io.style).join('\n'));
  });
  withJson(amf.command('watch'), 'one JSON object a change')
    .summary('live status, or each change as it happens')
    .description(
      'On a terminal: the tree, live, with the last changes below it. Elsewhere, or with --plain, a line for each change. Until Ctrl-C.',
    )
    .option('--plain', 'a line for each change, also on a terminal')
    .addOption(countOption('exit after this many changes'))
    .action((options: JsonOption & CountOption & { readonly plain?: true }) => watchAmf(daemon(), options, io));
}

function addConfiguration(amf: Command, context: CommandContext): void {
  const { io, daemon } = context;
  withJson(
    amf
      .command('load')
      .summary('change the configuration at run time')
      .description(
        'Replaces the whole configuration with a file: openais\'s amf.conf, JSON, or a corosync.conf with a section "amf". ' +
          'It needs --force if the file lacks a part of an application that is not locked, or adds an unknown parameter. SUs that need a restart restart one at a time. The cluster stores the configuration.',
      )
      .argument('<file>', 'the configuration')
      .option('--dry-run', 'only show the planned changes')
      .option('--preview', 'the same as --dry-run')
      .option(
        '--force',
        'stop what the file lacks, and accept unknown parameters; if there are none, go on although a new resource is active outside its nodes',
      ),
  ).action(async (file: string, options: LoadOptions) => {
    const preview = options.preview ?? options.dryRun;
    const text = readText(file);
    const plan = await withService(daemon(), openAmf, async (amf) => {
      const source = await sourceOf(amf, text, file, options, context);
      return amf.perform(preview ? Operations.preview : Operations.configure, source);
    });
    for (const warning of notStored(plan)) io.err(`Warning: ${warning}`);
    show(io, options, { done: !preview, changes: plan.lines }, () => plan.lines.join('\n'));
  });
  withJson(
    amf
      .command('check')
      .summary('validate a configuration (needs no daemon)')
      .description('Validates a configuration and reports an error with its line number.')
      .argument('<file>', 'openais\'s amf.conf, JSON, or a corosync.conf with a section "amf"'),
  ).action(async (file: string, json: JsonOption) => {
    const { applications, nodes } = checkConfiguration(readText(file), file, (text) => io.err(`Warning: ${text}`));
    const groups = applications.flatMap((one) => one.groups);
    const units = groups.flatMap((one) => one.units);
    const counts = {
      nodes: nodes.length,
      applications: applications.length,
      groups: groups.length,
      units: units.length,
    };
    const words = Object.entries(counts).map(([what, count]) => `${count} ${count === 1 ? what.slice(0, -1) : what}`);
    done(io, json, `${file} is valid: ${words.join(', ')}`, { file, ...counts });
  });
  amf
    .command('schema')
    .description('the JSON Schema of the configuration, for editors')
    .action(() => io.out(JSON.stringify(configurationSchema(), undefined, 2)));
}

/** Throws if the file is invalid, so that it costs the daemons no time. */
async function sourceOf(
  amf: OpenAmf,
  text: string,
  file: string,
  { force, dryRun, preview }: LoadOptions,
  context: CommandContext,
) {
  const { io } = context;
  const configuration = readConfiguration(text, file);
  const hazard = await recordingHazard(configuration, amf);
  if (hazard !== undefined) io.err(`Warning: ${hazard}`);
  const isDryRun = dryRun ?? preview;
  const hasAgents = usesAgents(configuration);
  text = withoutOtherSections(text);
  // First, because the tree is empty until AMF has its stored configuration.
  const current = await editableOf(amf);
  const isKnown = !(current instanceof SaError);
  const stops = stoppedBy(configuration.applications, await amf.tree());
  if (!isKnown && current.spec === 'SA_AIS_ERR_TRY_AGAIN')
    stops.push(`the applications that would stop are unknown, because ${current.advice}`);
  if (isKnown && hasAgents) stops.push(...(await retried(() => misspeltIn(amf, current, text, file))));
  for (const warning of allowStops(stops, { force, dryRun: isDryRun })) io.err(`Warning: ${warning}`);
  // An operator who agrees to a stop has not agreed to a second copy.
  const skipsProbes = force === true && stops.length === 0;
  if (hasMaskedPassword(text)) {
    if (!isKnown) throw current;
    text = Document.of(text, file).withPasswordsOf(Document.of(current.text, current.file), file).text;
  }
  const obstacle =
    hasAgents && !skipsProbes ? await probeElsewhere(amf, current, text, file, Boolean(isDryRun)) : undefined;
  if (obstacle !== undefined)
    io.err(
      `Warning: new resources are not probed outside their nodes, so check that none is active there: ${obstacle}`,
    );
  return {
    file,
    text,
    note: await noteOfLoad(amf, text, file),
    ...(skipsProbes && hasAgents && { unprobed: configuration.applications.map(({ name }) => name).join() }),
  };
}

/** A load must work where the configuration in use is unknown, or has no equivalent in JSON. Its entry then names only the file. */
async function noteOfLoad(amf: OpenAmf, text: string, file: string): Promise<ChangeNote> {
  try {
    const current = await amf.perform(Operations.editable, {});
    return noteOf(Document.of(current.text, current.file), Document.of(text, file));
  } catch {
    return { user: userName(), lines: [] };
  }
}

/** The configuration in use, or the reason why it is unknown. A first load must be possible without quorum, and any with a failed store. */
async function editableOf(amf: OpenAmf): Promise<Editable | SaError> {
  try {
    return await retried(() => amf.perform(Operations.editable, {}), STORE_MS);
  } catch (error) {
    if (error instanceof SaError && UNKNOWN_CONFIGURATION.includes(error.spec)) return error;
    throw error;
  }
}

/** Throws if a new resource is active outside its nodes. Returns the cause if the nodes cannot be probed. */
async function probeElsewhere(
  amf: OpenAmf,
  current: Editable | SaError,
  text: string,
  file: string,
  isDryRun: boolean,
): Promise<string | undefined> {
  if (current instanceof SaError) return current.advice;
  if (!current.hasQuorum) return 'this node has no quorum';
  await retried(() => assertInactiveElsewhere(amf, current, text, file, isDryRun));
  return undefined;
}

function readText(file: string): string {
  try {
    // The limit is for UTF-8, and a file in UTF-16 is twice as long.
    return portableText(decodeConfig(readFileUpTo(file, 2 * MAX_FILE_BYTES + 2)));
  } catch (error) {
    const cause =
      error instanceof TooLargeError ? `it is too long, and the limit is ${MAX_FILE_BYTES} bytes` : messageOf(error);
    throw new CommandError(CommandExit.FAILED, `${file} cannot be read: ${cause}`);
  }
}

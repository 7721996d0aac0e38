import {
  done,
  followService,
  printable,
  withJson,
  withService,
  type Command,
  type CommandContext,
  type JsonOption,
} from 'chorale/sdk/cli';
import { Document } from '../configuration/document.js';
import { Operations } from '../protocol.js';
import { add, type AddOptions } from './add.js';
import { editConfiguration, groupsIn, type Current, type Edit, type EditOptions } from './edit.js';
import { shortOf } from './names.js';
import { openAmf, retried, type OpenAmf } from './open.js';
import { applicationIn, nodesOf, reasonOf, unitsOf, untilGone, untilRunning, type Application } from './outcome.js';
import { activityOf, allowStops } from './removals.js';
import { set, type SetOptions } from './set.js';
import { failed, noApplication } from './stack.js';

const TAKE_OVER = "stop the copies that are active on the application's nodes already";
const FORCE = 'like --take-over, and go on despite a missing agent or a possible second copy';
const OP = '"op monitor|start|stop [interval=TIME] [timeout=TIME]"';

/** The commands that change applications without a file. */
export function addApplicationCommands(amf: Command, context: CommandContext): void {
  const editing = (name: string, summary: string, description: string): Command =>
    withJson(amf.command(name).summary(summary).description(description).argument('<name>', 'the application'))
      .option('--dry-run', 'only check the change, and say what would start, stop or restart')
      .option('--no-wait', 'return when the change is stored');
  editing(
    'add',
    'make a stack of agents highly available',
    'Adds an application whose components run on one node, start in this order, and stop in reverse. Loads AMF if necessary, probes ' +
      "all nodes, and starts the application on one. If that fails, it is removed again, and the agent's reason is shown.",
  )
    .argument(
      '<agent...>',
      `ocf:PROVIDER:TYPE, systemd:UNIT or lsb:SCRIPT, each followed by its KEY=VALUE parameters and any ${OP}`,
    )
    .option('--nodes <names>', 'only these nodes, the preferred one first; default: all that can be fenced')
    .option('--everywhere', 'run it on all of its nodes at once')
    .option(
      '--apart-from <application>',
      'never run it on a node with that one, which has priority; may be repeated',
      (names: string, earlier: string[] = []) => [...new Set([...earlier, ...names.split(',')])],
    )
    .option('--take-over', TAKE_OVER)
    .option('--allow-down', 'load AMF although a node is down')
    .option('--force', FORCE)
    .action((name: string, words: string[], options: AddOptions) => add(name, words, options, context));
  editing(
    'set',
    "change an application's parameters",
    'Changes parameters, and restarts the application with them. If that fails, the change is rolled back.',
  )
    .argument(
      '[parameter...]',
      `KEY=VALUE, KEY= to unset it, or ${OP}; name the component first if several have that key`,
    )
    .option('--short-names', 'give its OCF agents resource names as "add" does: short, and equal on all nodes')
    .option('--take-over', TAKE_OVER)
    .option('--force', `${FORCE}, or a parameter that the agent does not declare`)
    .action((name: string, words: string[], options: SetOptions) =>
      editConfiguration(name, options, context, (current) => set(name, words, options, current), untilRunning),
    );
  editing(
    'remove',
    'stop and remove an application',
    'Removes an application, and prints its definition. With --force, one that runs is stopped first, in reverse order.',
  )
    .option('--force', 'stop it if it runs')
    .action((name: string, options: EditOptions) =>
      editConfiguration(name, options, context, (current) => remove(name, options, current), untilGone),
    );
  withJson(amf.command('move').summary('move an application to another node'))
    .description('Stops an application, and starts it on another node. It leaves no constraint behind.')
    .argument('<name>', 'the application')
    .argument('[node]', 'default: its standby')
    .option('--dry-run', 'only say what would restart')
    .action((name: string, node: string | undefined, options: EditOptions) => move(name, node, options, context));
  withJson(amf.command('export').summary('print the configuration as a file for "load"'))
    .description('Prints the configuration in JSON. "load" keeps the passwords that are masked in it.')
    .option('--passwords', 'do not mask passwords, as for another cluster')
    .action((options: JsonOption & { readonly passwords?: true }) => exportFile(options, context));
}

function remove(name: string, options: EditOptions, current: Current): Edit {
  groupsIn(current, name);
  const { document, tree } = current;
  const application = applicationIn(tree, name);
  const activity = application && activityOf(application);
  const stops = activity === undefined ? [] : [`${activity}, and would stop`];
  const definition = document.withoutPasswords().valueAt(['applications', name]);
  return {
    document: document.withoutApplication(name),
    summary: JSON.stringify({ applications: { [name]: definition } }, undefined, 2).split('\n'),
    warnings: allowStops(stops, options),
    facts: { definition },
  };
}

async function move(
  name: string,
  node: string | undefined,
  options: EditOptions,
  context: CommandContext,
): Promise<void> {
  const { io, daemon } = context;
  await followService(daemon(), openAmf, async (amf) => {
    await movableOf(amf, name);
    // An earlier command may still be starting or moving it.
    await untilRunning(amf, name, context);
    const application = await movableOf(amf, name);
    const instance = application.instances[0]!;
    const [from] = nodesOf(application);
    if (from === undefined) throw failed(`${name} does not run: see "chorale status"`);
    const units = unitsOf(application);
    const usable = units.flatMap((unit) => (unit.readiness === 'IN_SERVICE' ? shortOf(unit.node) : []));
    const standby = units.find((unit) => unit.name === instance.standby[0]);
    const to = node ?? (standby ? shortOf(standby.node) : usable.find((one) => one !== from));
    const target = units.find((unit) => shortOf(unit.node) === to);
    if (to === undefined || !usable.includes(to)) {
      const what = node === undefined ? 'has no standby' : `cannot run on ${printable(node)} now`;
      const remedy = `see "chorale amf". After a failed start, wait for its retry, or run "chorale amf repaired ${name}"`;
      throw failed(`${name} ${what}; it can run on ${usable.join(', ')}: ${remedy}`);
    }
    if (to === from) return done(io, options, `${name} runs on ${to} already.`, { name, node: to });
    if (options.dryRun)
      return done(io, options, `${name} would stop on ${from}, and start on ${to}.`, { name, node: to, done: false });
    await retried(() => amf.perform(Operations.move, { instance: instance.name, unit: target!.name }));
    const text = await untilRunning(amf, name, context);
    const after = applicationIn(await amf.tree(), name);
    if (after !== undefined && !nodesOf(after).includes(to))
      throw failed(`${name} has not started on ${to}, or was moved again: ${reasonOf(after)}\n${text}`);
    done(io, options, text, { name, node: to });
  });
}

async function movableOf(amf: OpenAmf, name: string): Promise<Application> {
  const tree = await amf.tree();
  const application =
    applicationIn(tree, name) ?? noApplication(name, tree.applications?.map((one) => shortOf(one.name)) ?? []);
  if (application.instances.length === 0 || application.groups.length > 1)
    throw failed(`${name} does not have exactly one SG with work: move its SIs with "chorale amf swap"`);
  if (application.groups[0]!.model === 'nwayactive')
    throw failed(`${name} runs on all of its nodes: stop it on one with "chorale amf lock ${name}/NODE"`);
  return application;
}

async function exportFile(
  { passwords, json }: JsonOption & { readonly passwords?: true },
  { io, daemon }: CommandContext,
): Promise<void> {
  const { text, file } = await withService(daemon(), openAmf, (amf) => amf.perform(Operations.editable, {}));
  const document = Document.of(text, file);
  const shown = passwords ? document : document.withoutPasswords();
  io.out(json ? shown.compact : shown.text.trimEnd());
}

import { done, followService, printable, withJson, withService } from 'chorale/sdk/cli';
import type { Command, CommandContext, JsonOption } from 'chorale/sdk/cli';
import { maskedValue, secretsIn } from 'chorale/sdk/engine';
import { Document } from '../configuration/document.js';
import { ALL_NODES } from '../configuration/short-forms.js';
import type { NodeFindings } from '../messages.proto.js';
import { without } from '../model/records.js';
import { Operations } from '../operations.js';
import { isSameJson } from '../reconfiguration.js';
import { validationProblems } from './checks.js';
import { editConfiguration } from './edit.js';
import type { Current, Edit, EditOptions } from './edit.js';
import { shortOf } from './names.js';
import { openAmf, retried } from './open.js';
import type { OpenAmf } from './open.js';
import { applicationIn, nodesOf, reasonOf, unitsOf, untilGone, untilRunning } from './outcome.js';
import type { Application } from './outcome.js';
import { inspectHere, isLoaded, loadForGood, validateHere } from './service.js';
import { clausesOf, duplicatesOf, failed, problemsOf, refuse, resourcesOf, stackOf, usage } from './stack.js';
import type { Resource } from './stack.js';

interface AddOptions extends EditOptions {
  readonly nodes?: string;
  readonly allowDown?: true;
}

const NAME = /^[A-Za-z0-9][\w.-]{0,99}$/;
const NO_FENCING =
  'the cluster has no fencing. A node that hangs or is cut off may keep running this application while another starts it, ' +
  'which destroys shared data, and a failed stop blocks the failover. Set it up with "chorale fence add"';

/** The commands that change applications without a file. */
export function addApplicationCommands(amf: Command, context: CommandContext): void {
  const editing = (name: string, summary: string, description: string): Command =>
    withJson(amf.command(name).summary(summary).description(description).argument('<name>', 'the application'))
      .option('--dry-run', 'only check the change, and say what would start, stop or restart')
      .option('--no-wait', 'return when the change is stored');
  const FORCE = 'skip the checks of agents, parameters and resources that exist already';
  editing(
    'add',
    'make a stack of agents highly available',
    'Adds an application whose components run on one node, start in this order, and stop in reverse. Loads AMF if necessary, checks ' +
      "the agents and parameters on each node, and returns when the application runs, or with the agent's reason.",
  )
    .argument('<agent...>', 'ocf:PROVIDER:TYPE, systemd:UNIT or lsb:SCRIPT, each followed by its KEY=VALUE parameters')
    .option('--nodes <names>', 'only these nodes, the preferred one first; default: all that can be fenced')
    .option('--allow-down', 'load AMF although a node is down')
    .option('--force', FORCE)
    .action((name: string, words: string[], options: AddOptions) => add(name, words, options, context));
  editing('set', "change an application's parameters", 'Changes parameters, and restarts the application with them.')
    .argument('<parameter...>', 'KEY=VALUE, or KEY= to unset it; name the component first if several have that key')
    .option('--force', FORCE)
    .action((name: string, words: string[], options: EditOptions) =>
      editConfiguration(name, options, context, (current) => set(name, words, options, current), untilRunning),
    );
  editing('remove', 'stop and remove an application', 'Stops an application in reverse order, and removes it.').action(
    (name: string, options: EditOptions) =>
      editConfiguration(name, options, context, (current) => remove(name, current), untilGone),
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

async function add(name: string, words: string[], options: AddOptions, context: CommandContext): Promise<void> {
  if (!NAME.test(name))
    throw usage("give the application's name first: up to 100 letters, digits, dots, dashes or underscores");
  const resources = stackOf(words);
  if (options.dryRun && !(await isLoaded(context))) {
    const findings = await inspectHere(resources.map(({ agent }) => agent));
    refuse(problemsOf(resources, [findings]), options);
    refuse(await validationProblems(resources, findings.agents, [], validateHere), options);
    const lines = [
      ...summaryOf(name, resources),
      'AMF would be loaded. Without it, only this node has checked the agents.',
    ];
    return done(context.io, options, [...lines.map(printable), 'Nothing was changed.'].join('\n'), {
      name,
      done: false,
    });
  }
  if (!options.dryRun) await loadForGood(context, options.allowDown === true);
  await editConfiguration(name, options, context, (current) => added(name, resources, options, current), untilRunning);
}

async function added(name: string, resources: Resource[], options: AddOptions, current: Current): Promise<Edit> {
  const { document, candidates, unfenced } = current;
  const existing = resourcesOf(current.configuration).get(name);
  // A script may repeat the command.
  if (isSameJson(existing, resources) && options.nodes === undefined)
    return { document, summary: [`${name} exists already, with these settings.`] };
  if (existing !== undefined)
    throw failed(`${name} exists already: change it with "chorale amf set", or remove it first`);
  const chosen = options.nodes?.split(/[\s,]+/).filter(Boolean);
  const all = [...new Set([...candidates, ...unfenced])];
  const unknown = chosen?.find((node, at) => !all.includes(node) || chosen.indexOf(node) < at);
  if (unknown !== undefined || chosen?.length === 0) throw usage(`--nodes takes some of ${all.join(',')}, each once`);
  const nodes = chosen ?? candidates;
  const warnings = await check(name, resources, resources, nodes, options, current);
  const risky = unfenced.filter((node) => (chosen ?? all).includes(node));
  if (unfenced.length === all.length) warnings.push(NO_FENCING);
  else if (risky.length > 0) {
    const effect = risky.some((node) => nodes.includes(node))
      ? 'a failover from there waits for you'
      : 'is no candidate yet';
    warnings.push(`${risky.join(', ')} cannot be fenced, and ${effect}: see "chorale fence add"`);
  }
  const components = resources.map(({ name: own, agent, parameters }, level) => [
    own,
    { agent, level, ...(Object.keys(parameters).length > 0 && { parameters }) },
  ]);
  const application = {
    nodes: chosen ?? ALL_NODES,
    retry: true,
    fenceOnStopFailure: true,
    components: Object.fromEntries(components) as object,
  };
  return {
    document: document.with(['applications', name], application),
    summary: summaryOf(name, resources),
    warnings,
  };
}

function summaryOf(name: string, resources: readonly Resource[]): string[] {
  return [`${name} starts ${resources.map((one) => one.name).join(', then ')}.`];
}

async function set(name: string, words: string[], options: EditOptions, current: Current): Promise<Edit> {
  const before = resourcesIn(name, current);
  if (!current.document.has(['applications', name, 'components']) || before.length === 0)
    throw failed(`${name} is not a stack of agents: edit the output of "chorale amf export", and load it`);
  const [known] = await current.inspect(before.map(({ agent }) => agent));
  const changed = new Map<Resource, Record<string, string>>();
  const summary: string[] = [];
  for (const { subject, values } of clausesOf(words)) {
    if (values.size === 0) throw usage(`give KEY=VALUE after ${subject}`);
    for (const [key, value] of values) {
      const resource = ownerOf(key, subject, before, known!);
      const old = resource.parameters[key] ?? '';
      if (old === value) continue;
      const parameters = { ...(changed.get(resource) ?? resource.parameters), [key]: value };
      changed.set(resource, value === '' ? without(parameters, key) : parameters);
      summary.push(
        `${resource.name} ${key}: ${maskedValue(key, old) || 'unset'} -> ${maskedValue(key, value) || 'unset'}`,
      );
    }
  }
  if (changed.size === 0) return { document: current.document, summary: ['No parameter differs.'] };
  const stack = before.map((one) => (changed.has(one) ? { ...one, parameters: changed.get(one)! } : one));
  const resources = stack.filter((one) => !before.includes(one));
  const [group] = current.configuration.applications.find((one) => one.name === name)!.groups;
  const warnings = await check(
    name,
    stack,
    resources,
    group!.units.map(({ node }) => node),
    options,
    current,
  );
  const document = resources.reduce(
    (edited, { name: own, parameters }) =>
      edited.with(['applications', name, 'components', own, 'parameters'], parameters),
    current.document,
  );
  return { document, summary, warnings };
}

/** The component that is named, or else the one that has this parameter: set, or only in its metadata. */
function ownerOf(
  key: string,
  subject: string | undefined,
  resources: readonly Resource[],
  { agents }: NodeFindings,
): Resource {
  const matches =
    subject === undefined
      ? resources.filter(
          ({ parameters }, at) =>
            Object.hasOwn(parameters, key) || agents[at]!.parameters.some(({ name }) => name === key),
        )
      : resources.filter(({ name, agent }) => name === subject || agent === subject);
  const setting = matches.filter(({ parameters }) => Object.hasOwn(parameters, key));
  const [found, other] = subject === undefined && setting.length > 0 ? setting : matches;
  if (found !== undefined && other === undefined) return found;
  const names = (found ? matches : resources).map(({ name }) => name).join(', ');
  if (found !== undefined) throw failed(`write one of these components before ${key}: ${names}`);
  if (subject !== undefined) throw failed(`there is no component "${subject}"; there are ${names}`);
  throw failed(`no component has a parameter "${key}": write one of ${names} before it to see its parameters`);
}

function remove(name: string, current: Current): Edit {
  resourcesIn(name, current);
  return { document: current.document.with(['applications', name], undefined), summary: [] };
}

function resourcesIn(name: string, { configuration }: Current): Resource[] {
  const all = resourcesOf(configuration);
  return all.get(name) ?? noApplication(name, [...all.keys()]);
}

function noApplication(name: string, known: readonly string[]): never {
  throw failed(printable(`there is no application "${name}"; there are ${known.join(', ') || 'none'}`));
}

/** Throws if the changed resources of a stack cannot run on one of these nodes. Returns the warnings. */
async function check(
  name: string,
  stack: readonly Resource[],
  changed: readonly Resource[],
  nodes: readonly string[],
  options: EditOptions,
  current: Current,
): Promise<string[]> {
  const members = await current.inspect(stack.map(({ agent }) => agent));
  assertNotRecorded(changed, members);
  const hosts = nodes.map((node) => current.configuration.nodes.find((one) => one.name === node)?.host ?? node);
  const findings = members.filter(({ node }) => hosts.includes(node));
  const others = resourcesOf(current.configuration);
  others.delete(name);
  const ofChanged = findings.map((one) => ({ ...one, agents: changed.map((it) => one.agents[stack.indexOf(it)]!) }));
  refuse([...problemsOf(changed, ofChanged), ...duplicatesOf(changed, others, ofChanged)], options);
  if (!options.force && findings.length > 0) {
    const isChanged = (resource: Resource): boolean => changed.includes(resource);
    refuse(await validationProblems(stack, findings[0]!.agents, hosts, current.runChecks, isChanged), options);
  }
  const absent = hosts.filter((host) => !members.some(({ node }) => node === host));
  return absent.length === 0 ? [] : [`${absent.join(', ')} is down or lacks AMF, and has not checked the agents`];
}

function assertNotRecorded(resources: readonly Resource[], members: readonly NodeFindings[]): void {
  const recording = members.flatMap(({ node, isRecording }) => (isRecording ? node : [])).join(', ');
  const values = resources.flatMap(({ parameters }) => Object.entries(parameters));
  const [secret] = values.find(([key, value]) => secretsIn(key, value).length > 0) ?? [];
  if (secret !== undefined && recording !== '')
    throw failed(`${secret} has a password, which ${recording} would record: remove system.flight_recorder first`);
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
      throw failed(`${name} ${what}; it can run on ${usable.join(', ')}: see "chorale amf"`);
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

import { done, printable, type CommandContext } from 'chorale/sdk/cli';
import { ALL_NODES } from '../configuration/short-forms.js';
import type { GroupConfiguration } from '../configuration/types.js';
import { isSameJson } from '../reconfiguration.js';
import { editConfiguration, groupsIn, reviewIn, type Current, type Edit, type EditOptions } from './edit.js';
import { withShortNames } from './identity.js';
import { untilRunning } from './outcome.js';
import { review } from './review.js';
import { isLoaded, loadForGood } from './service.js';
import { failed, resourcesOf, stackOf, timingIn, usage, type NewResource } from './stack.js';
import { THIS_NODE, thisHost } from './this-host.js';

export interface AddOptions extends EditOptions {
  readonly nodes?: string;
  readonly allowDown?: true;
  readonly everywhere?: true;
  readonly apartFrom?: readonly string[];
}

const NAME = /^[A-Za-z0-9][\w.-]{0,99}$/;

export async function add(name: string, words: string[], options: AddOptions, context: CommandContext): Promise<void> {
  if (!NAME.test(name))
    throw usage("give the application's name first: up to 100 letters, digits, dots, dashes or underscores");
  if (options.apartFrom?.includes(name)) throw usage('--apart-from takes another application');
  const warnings: string[] = [];
  const stack = stackOf(words, warnings);
  if (options.dryRun && !(await isLoaded(context))) return dryRunHere(name, stack, warnings, options, context);
  if (!options.dryRun) await loadForGood(context, options.allowDown === true);
  await editConfiguration(
    name,
    options,
    context,
    (current) => added(name, stack, warnings, options, current),
    untilRunning,
  );
}

async function dryRunHere(
  name: string,
  stack: NewResource[],
  notes: readonly string[],
  options: AddOptions,
  { io }: CommandContext,
): Promise<void> {
  if (options.apartFrom !== undefined) throw failed('--apart-from takes an application, and there is none yet');
  const change = { name, resources: withShortNames(name, stack, []), before: [], others: new Map() };
  const places = { hosts: [THIS_NODE], activeOn: [], isEverywhere: options.everywhere === true };
  const warnings = [...notes, ...(await review({ ...change, ...places }, thisHost, options)).warnings];
  for (const warning of warnings) io.err(`Warning: ${printable(warning)}`);
  const lines = [
    summaryOf(name, stack, options),
    'AMF would be loaded. Without it, only this node has checked the agents and looked for active copies.',
    'Nothing was changed.',
  ];
  done(io, options, lines.map(printable).join('\n'), { name, warnings, done: false });
}

async function added(
  name: string,
  stack: NewResource[],
  notes: readonly string[],
  options: AddOptions,
  current: Current,
): Promise<Edit> {
  const { document, configuration, candidates, unfenced } = current;
  const { everywhere, apartFrom } = options;
  const chosen = options.nodes?.split(/[\s,]+/).filter(Boolean);
  const existing = configuration.applications.find((one) => one.name === name);
  // A script may repeat the command.
  if (existing?.groups.length === 1 && isAsGiven(existing.groups[0]!, stack, chosen, options))
    return { document, summary: [`${name} exists already, with these settings.`] };
  if (existing !== undefined)
    throw failed(`${name} exists already: change it with "chorale amf set", or remove it first`);
  const all = [...new Set([...candidates, ...unfenced])];
  const unknown = chosen?.find((node, at) => !all.includes(node) || chosen.indexOf(node) < at);
  if (unknown !== undefined || chosen?.length === 0) throw usage(`--nodes takes some of ${all.join(',')}, each once`);
  const nodes = chosen ?? candidates;
  if (apartFrom !== undefined) assertRoom(apartFrom, nodes, current);
  const resources = withShortNames(name, stack, [...resourcesOf(configuration).values()].flat());
  const { warnings, spared, hasOutsideCopy } = await reviewIn(
    current,
    { name, resources, nodes, isEverywhere: everywhere === true },
    options,
  );
  const application = {
    nodes: chosen ?? ALL_NODES,
    ...(everywhere && { model: 'nwayactive' }),
    ...(apartFrom && { apartFrom }),
    retry: true,
    fenceOnStopFailure: true,
    components: Object.fromEntries(resources.map((one, level) => [one.name, componentOf(one, level)])),
  };
  return {
    document: document.with(['applications', name], application),
    summary: [summaryOf(name, resources, options)],
    warnings: [...notes, ...warnings, ...fencingWarnings(chosen, current), ...(current.caveat ? [current.caveat] : [])],
    trial: { application: name, spared },
    hasOutsideCopy,
  };
}

function componentOf({ agent, parameters, instance, timings }: NewResource, level: number): object {
  return {
    agent,
    level,
    ...(Object.keys(parameters).length > 0 && { parameters }),
    ...(instance !== undefined && { environment: { OCF_RESOURCE_INSTANCE: instance } }),
    ...Object.fromEntries(timings),
  };
}

function isAsGiven(
  group: GroupConfiguration,
  stack: readonly NewResource[],
  nodes: string[] | undefined,
  options: AddOptions,
): boolean {
  const components = group.units[0]?.components ?? [];
  const isSame = ({ name, agent, parameters, timings }: NewResource, at: number): boolean => {
    const own = components[at]!;
    if (!isSameJson([name, agent, parameters], [own.name, own.agent?.name, own.agent?.parameters])) return false;
    return [...timings].every(([key, value]) => timingIn(own, key) === value);
  };
  return (
    components.length === stack.length &&
    stack.every(isSame) &&
    (nodes === undefined || nodes.join() === group.units.map(({ node }) => node).join()) &&
    (group.model === 'nwayactive') === (options.everywhere === true) &&
    isSameJson(group.apartFrom, options.apartFrom)
  );
}

function assertRoom(apartFrom: readonly string[], nodes: readonly string[], current: Current): void {
  for (const other of apartFrom) groupsIn(current, other);
  const taken = apartFrom.flatMap((other) => current.nodesOf(other));
  if (nodes.every((node) => taken.includes(node)))
    throw failed(
      `no node is left beside ${apartFrom.join(', ')} on ${taken.join(', ')}: move that first, or give other --nodes`,
    );
}

function fencingWarnings(chosen: readonly string[] | undefined, { candidates, unfenced }: Current): string[] {
  const risky = unfenced.filter((node) => chosen?.includes(node) ?? true);
  if (risky.length === 0) return [];
  const isUsed = risky.some((node) => (chosen ?? candidates).includes(node));
  const effect = isUsed ? 'a failover from there waits for "chorale fence ack"' : 'is no candidate yet';
  return [`${risky.join(', ')} cannot be fenced, and ${effect}: see "chorale fence add"`];
}

function summaryOf(name: string, stack: readonly NewResource[], { everywhere, apartFrom }: AddOptions): string {
  const apart = apartFrom
    ? ` It never shares a node with ${apartFrom.join(' or ')}, and stops if no other is left.`
    : '';
  return `${name} starts ${stack.map((one) => one.name).join(', then ')}${everywhere ? ', on each of its nodes' : ''}.${apart}`;
}

import { maskedValue } from 'chorale/sdk/engine';
import type { NodeFindings } from '../messages.proto.js';
import { without } from '../model/records.js';
import { isSameJson } from '../reconfiguration.js';
import { groupsIn, reviewIn, type Current, type Edit, type EditOptions } from './edit.js';
import { withShortNames } from './identity.js';
import { timingsOf } from './op-clauses.js';
import { clausesOf, failed, resourcesOf, timingIn, usage, type NewResource, type Resource } from './stack.js';

export interface SetOptions extends EditOptions {
  readonly shortNames?: true;
}

export async function set(name: string, words: string[], options: SetOptions, current: Current): Promise<Edit> {
  if (words.length === 0 && !options.shortNames) throw usage('give KEY=VALUE, "op ACTION KEY=VALUE" or --short-names');
  const [group, second] = groupsIn(current, name);
  const all = resourcesOf(current.configuration);
  const before = all.get(name)!;
  const path = ['applications', name, 'components'];
  if (!current.document.has(path) || before.length === 0 || second !== undefined)
    throw failed(`${name} is not a stack of agents: edit the output of "chorale amf export", and load it`);
  const [known] = await current.inspect(before.map(({ agent }) => agent));
  const [summary, notes]: [string[], string[]] = [[], []];
  const edited = withClauses(before, words, known!, notes);
  const stack = options.shortNames ? withShortNames(name, edited, [...all.values()].flat()) : edited;
  const resources = new Set<Resource>();
  let { document } = current;
  for (const [at, resource] of stack.entries()) {
    const { name: own, parameters, instance, timings } = resource;
    const old = before[at]!;
    const component = group!.units[0]!.components.find((one) => one.name === own)!;
    const write = (key: string, value: unknown): void => void (document = document.with([...path, own, key], value));
    if (!isSameJson(parameters, old.parameters)) {
      write('parameters', parameters);
      summary.push(...differences(old, resource));
      resources.add(resource);
    }
    if (instance !== old.instance) {
      write('environment', { ...component.environment, OCF_RESOURCE_INSTANCE: instance });
      summary.push(`${own} gets the resource name ${instance}`);
      resources.add(resource);
    }
    for (const [key, time] of timings) {
      if (time === timingIn(component, key)) continue;
      write(key, time);
      summary.push(`${own} ${key}: ${timeText(timingIn(component, key))} -> ${timeText(time)}`);
    }
  }
  if (summary.length === 0) summary.push('No parameter differs.');
  // Other times need no restart.
  if (resources.size === 0) return { document, summary, warnings: notes };
  const change = {
    name,
    resources: [...resources],
    nodes: group!.units.map(({ node }) => node),
    isEverywhere: group!.model === 'nwayactive',
  };
  const { warnings, spared, hasOutsideCopy } = await reviewIn(current, change, options);
  const trial = { application: name, before: current.document.textAt(path), spared };
  return { document, summary, warnings: [...notes, ...warnings], trial, hasOutsideCopy };
}

/** An `op` without a component is for those whose parameters precede it, or else for all. */
function withClauses(
  before: readonly Resource[],
  words: readonly string[],
  known: NodeFindings,
  warnings: string[],
): NewResource[] {
  const stack = new Map(before.map((one): [Resource, NewResource] => [one, { ...one, timings: new Map() }]));
  for (const { subject, values, ops } of clausesOf(words)) {
    if (values.size + ops.length === 0) throw usage(`give KEY=VALUE after ${subject}`);
    const owners = [...values].map(([key, value]) => {
      const owner = ownerOf(key, subject, before, known);
      const { parameters, ...rest } = stack.get(owner)!;
      stack.set(owner, {
        ...rest,
        parameters: value === '' ? without(parameters, key) : { ...parameters, [key]: value },
      });
      return owner;
    });
    if (owners.length === 0) owners.push(...(subject === undefined ? before : [ownerOf('op', subject, before, known)]));
    for (const [key, time] of timingsOf(ops, warnings))
      for (const owner of owners) stack.get(owner)!.timings.set(key, time);
  }
  return [...stack.values()];
}

function differences(old: Resource, next: Resource): string[] {
  const shown = ({ parameters }: Resource, key: string): string => maskedValue(key, parameters[key] ?? '') || 'unset';
  return Object.keys({ ...old.parameters, ...next.parameters })
    .filter((key) => old.parameters[key] !== next.parameters[key])
    .map((key) => `${old.name} ${key}: ${shown(old, key)} -> ${shown(next, key)}`);
}

function timeText(milliseconds: number | undefined): string {
  return milliseconds === undefined ? 'default' : `${milliseconds / 1000} s`;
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
  // The metadata may lack a parameter that the agent reads.
  if (subject === undefined && resources.length === 1) return resources[0]!;
  const [found, other] = subject === undefined && setting.length > 0 ? setting : matches;
  if (found !== undefined && other === undefined) return found;
  const names = (found ? matches : resources).map(({ name }) => name).join(', ');
  if (found !== undefined) throw failed(`write one of these components before ${key}: ${names}`);
  if (subject !== undefined) throw failed(`there is no component "${subject}"; there are ${names}`);
  throw failed(`no component has a parameter "${key}": write one of ${names} before it to see its parameters`);
}

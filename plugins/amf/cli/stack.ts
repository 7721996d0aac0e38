import { posix } from 'node:path';
import { parseResourceAgent } from 'chorale/sdk/agents';
import { CommandError, CommandExit, messageOf, printable } from 'chorale/sdk/cli';
import type { ClusterConfiguration } from '../configuration/types.js';
import type { NodeFindings, Parameter } from '../messages.proto.js';

/** An agent with its parameters, as one component of an application. */
export interface Resource {
  readonly name: string;
  readonly agent: string;
  readonly parameters: Readonly<Record<string, string>>;
}

/** A word of the command line, and the assignments that follow it. */
interface Clause {
  readonly subject: string | undefined;
  readonly values: Map<string, string>;
}

const TYPES: Readonly<Record<string, readonly [pattern: RegExp, wanted: string]>> = {
  integer: [/^[-+]?\d+$/, 'an integer'],
  boolean: [/^(true|false|yes|no|on|off|1|0)$/i, 'true or false'],
};

/** Debian's agents do not mark these as unique, although two resources that share one destroy their data. */
const IDENTIFYING = ['pgdata', 'datadir', 'device'];

export const usage = (text: string): CommandError => new CommandError(CommandExit.USAGE, text);
export const failed = (text: string): CommandError => new CommandError(CommandExit.FAILED, text);

export function clausesOf(words: readonly string[]): Clause[] {
  const clauses: Clause[] = [];
  for (const word of words) {
    const at = word.indexOf('=');
    if (at < 0 || clauses.length === 0) clauses.push({ subject: at < 0 ? word : undefined, values: new Map() });
    if (at < 0) continue;
    const [key, { values }] = [word.slice(0, at), clauses.at(-1)!];
    if (!/^[\w-]+$/.test(key)) throw usage(`"${key}" is not a parameter's name: write KEY=VALUE`);
    if (values.has(key)) throw usage(`${key} is given twice: keep one`);
    values.set(key, word.slice(at + 1).trim());
  }
  return clauses;
}

/** Reads `AGENT [KEY=VALUE...]...`. */
export function stackOf(words: readonly string[]): Resource[] {
  const taken = new Set<string>();
  return clausesOf(words).map(({ subject: agent, values }) => {
    if (agent === undefined) throw usage(`${[...values.keys()][0]} has no agent: write AGENT before its parameters`);
    try {
      if (parseResourceAgent(agent).kind !== 'ocf' && values.size > 0)
        throw new Error(`${agent} takes no parameters: only an OCF agent does`);
    } catch (error) {
      throw usage(messageOf(error));
    }
    const type = agent
      .replace(/^(ocf:[^:]*|\w+):/, '')
      .replaceAll('\\', '')
      .slice(0, 90);
    let name = type;
    for (let count = 2; taken.has(name); count++) name = `${type}-${count}`;
    taken.add(name);
    return { name, agent, parameters: Object.fromEntries(values) };
  });
}

/** The components with agents of each application's first SU. */
export function resourcesOf({ applications }: ClusterConfiguration): Map<string, Resource[]> {
  return new Map(
    applications.map(({ name, groups }) => [
      name,
      groups
        .flatMap(({ units }) => units[0]?.components ?? [])
        .flatMap((one) =>
          one.agent ? { name: one.name, agent: one.agent.name, parameters: one.agent.parameters } : [],
        ),
    ]),
  );
}

/** The problems that the agents' metadata shows. `findings` are for these resources, in their order. */
export function problemsOf(resources: readonly Resource[], findings: readonly NodeFindings[]): string[] {
  const problemsOn = ({ agents }: NodeFindings): string[] =>
    resources.flatMap((resource, at) => {
      const { problem, parameters } = agents[at]!;
      return problem === undefined ? parameterProblems(resource, parameters) : `${resource.agent}: ${problem}`;
    });
  return byNodes(findings.flatMap((one) => problemsOn(one).map((problem) => [one.node, problem] as const)));
}

/** Each problem once, after the nodes that have it. */
export function byNodes(problems: readonly (readonly [node: string, problem: string])[]): string[] {
  const nodes = new Map<string, Set<string>>();
  for (const [node, problem] of problems) nodes.set(problem, (nodes.get(problem) ?? new Set<string>()).add(node));
  return [...nodes].map(([problem, names]) => `${[...names].join(', ')}: ${problem}`);
}

/** Throws if there are problems, unless the operator has given --force. */
export function refuse(problems: readonly string[], { force }: { readonly force?: true }): void {
  if (problems.length > 0 && !force)
    throw failed([...problems.map(printable), 'No application was changed. --force skips these checks.'].join('\n'));
}

/** It quotes no value, which could be a password. */
function parameterProblems({ agent, parameters }: Resource, known: readonly Parameter[]): string[] {
  const given = Object.entries(parameters).flatMap(([key, value]) => {
    const parameter = known.find(({ name }) => name === key);
    if (parameter === undefined)
      return `${agent} has no parameter "${key}"; it has ${known.map(({ name }) => name).join(', ') || 'none'}`;
    const [pattern, wanted] = TYPES[parameter.type] ?? [];
    return pattern?.test(value) === false ? `${key} of ${agent} must be ${wanted}` : [];
  });
  const missing = known.filter(({ name, isRequired }) => isRequired && !parameters[name]);
  return [...given, ...missing.map(({ name }) => `${agent} needs the parameter "${name}"`)];
}

/** The resources that another application has too, and could thus be active on two nodes. */
export function duplicatesOf(
  resources: readonly Resource[],
  others: ReadonlyMap<string, readonly Resource[]>,
  [findings]: readonly NodeFindings[],
): string[] {
  return resources.flatMap((resource, at) => {
    const { agent } = resource;
    const identifying = identifyingOf(resource, findings?.agents[at]?.parameters ?? []);
    // Without such parameters, an OCF agent tells its resources apart by their names.
    if (agent.startsWith('ocf:') && identifying.length === 0) return [];
    const what = identifying.length === 0 ? agent : `${agent} with the same ${identifying.join(' and ')}`;
    const hasIt = (own: readonly Resource[]): boolean => own.some((one) => isSameResource(resource, one, identifying));
    return [...others].flatMap(([name, own]) => (hasIt(own) ? `application ${name} has ${what} already` : []));
  });
}

/** The given parameters that tell a resource from others of its agent. */
export function identifyingOf({ parameters }: Resource, known: readonly Parameter[]): string[] {
  const isUnique = (key: string): boolean => known.some((one) => one.name === key && one.isUnique);
  return Object.keys(parameters).filter((key) => IDENTIFYING.includes(key) || (parameters[key] && isUnique(key)));
}

export function isSameResource(one: Resource, other: Resource, identifying: readonly string[]): boolean {
  const valueOf = ({ parameters }: Resource, key: string): string | undefined =>
    parameters[key]?.startsWith('/') ? posix.resolve(parameters[key]) : parameters[key];
  return one.agent === other.agent && identifying.every((key) => valueOf(one, key) === valueOf(other, key));
}

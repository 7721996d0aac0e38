import { parseResourceAgent } from 'chorale/sdk/agents';
import { CommandError, CommandExit, messageOf, printable } from 'chorale/sdk/cli';
import { timeoutIn } from '../configuration/agents.js';
import type { ClusterConfiguration, ComponentConfiguration } from '../configuration/types.js';
import { REPLICATION } from './doubts.js';
import { typeOf } from './identity.js';
import { ACTIONS, timingsOf, type OpClause, type Timing, type Timings } from './op-clauses.js';

/** An agent with its parameters, as one component of an application. */
export interface Resource {
  readonly name: string;
  readonly agent: string;
  readonly parameters: Readonly<Record<string, string>>;
  /** Its OCF_RESOURCE_INSTANCE, if that is configured. */
  readonly instance?: string | undefined;
}

/** A resource as a command line gives it. */
export interface NewResource extends Resource {
  readonly timings: Timings;
}

/** A word of the command line, and the assignments that follow it. */
interface Clause {
  readonly subject: string | undefined;
  readonly values: Map<string, string>;
  readonly ops: OpClause[];
}

/** Words of pcs that have no equivalent in this place. */
const REMEDIES = new Map([
  ['meta', 'leave it out with its attributes; "chorale amf export" and "load" change other settings'],
  ['clone', 'give --everywhere instead'],
  ['promotable', `AMF does not promote or replicate. ${REPLICATION}`],
]);

export const usage = (text: string): CommandError => new CommandError(CommandExit.USAGE, text);
export const failed = (text: string): CommandError => new CommandError(CommandExit.FAILED, text);

export function noApplication(name: string, known: readonly string[]): never {
  throw failed(printable(`there is no application "${name}"; there are ${known.join(', ') || 'none'}`));
}

export function clausesOf(words: readonly string[]): Clause[] {
  const clauses: Clause[] = [];
  for (const [index, word] of words.entries()) {
    const at = word.indexOf('=');
    const isAction = ACTIONS.includes(word) && (words[index - 1] === 'op' || Boolean(clauses.at(-1)?.ops.length));
    const isSubject = at < 0 && word !== 'op' && !isAction;
    if (word === 'op' && !ACTIONS.includes(words[index + 1] ?? ''))
      throw usage('"op" takes monitor, start or stop, as in "op monitor interval=30s timeout=20s"');
    if (isSubject || clauses.length === 0)
      clauses.push({ subject: isSubject ? word : undefined, values: new Map(), ops: [] });
    const clause = clauses.at(-1)!;
    if (isAction) clause.ops.push({ action: word, values: new Map() });
    if (at < 0) continue;
    const [key, { values }] = [word.slice(0, at), clause.ops.at(-1) ?? clause];
    if (!/^[\w-]+$/.test(key)) throw usage(`"${key}" is not a parameter's name: write KEY=VALUE`);
    if (values.has(key)) throw usage(`${key} is given twice: keep one`);
    const value = word.slice(at + 1);
    // Every member's parser drops them.
    if (value !== value.trim()) throw usage(`the value of ${key} cannot begin or end with white space: remove it`);
    values.set(key, value);
  }
  return clauses;
}

/** Reads `AGENT [KEY=VALUE...] [op ACTION KEY=VALUE...]...`, and adds to `warnings`. */
export function stackOf(words: readonly string[], warnings: string[]): NewResource[] {
  const taken = new Set<string>();
  return clausesOf(words).map(({ subject: agent, values, ops }) => {
    if (agent === undefined)
      throw usage(`${[...values.keys()][0] ?? 'op'} has no agent: write AGENT before its parameters`);
    if (REMEDIES.has(agent)) throw usage(`"${agent}" of pcs is not supported: ${REMEDIES.get(agent)}`);
    try {
      if (parseResourceAgent(agent).kind !== 'ocf' && values.size > 0)
        throw new Error(`${agent} takes no parameters: only an OCF agent does`);
    } catch (error) {
      throw usage(messageOf(error));
    }
    const type = typeOf({ agent }).replaceAll('\\', '').slice(0, 90);
    let name = type;
    for (let count = 2; taken.has(name); count++) name = `${type}-${count}`;
    taken.add(name);
    return { name, agent, parameters: Object.fromEntries(values), timings: timingsOf(ops, warnings) };
  });
}

/** The components with agents of each application's first SU. */
export function resourcesOf({ applications }: ClusterConfiguration): Map<string, Resource[]> {
  return new Map(
    applications.map(({ name, groups }) => [
      name,
      groups.flatMap(({ units }) => units[0]?.components ?? []).flatMap((one) => (one.agent ? resourceOf(one) : [])),
    ]),
  );
}

export function resourceOf({ name, agent, environment }: ComponentConfiguration): Resource {
  return { name, agent: agent!.name, parameters: agent!.parameters, instance: environment['OCF_RESOURCE_INSTANCE'] };
}

/** Undefined if the agent's advice applies. */
export function timingIn(component: ComponentConfiguration, key: Timing): number | undefined {
  if (key === 'monitorInterval') return component.agent!.monitorInterval;
  return component.agent!.advised?.includes(key) ? undefined : timeoutIn(component, key);
}

/** Each problem once, after the nodes that have it. */
export function byNodes(problems: readonly (readonly [node: string, problem: string])[]): string[] {
  const nodes = new Map<string, Set<string>>();
  for (const [node, problem] of problems) nodes.set(problem, (nodes.get(problem) ?? new Set<string>()).add(node));
  return [...nodes].map(([problem, names]) => `${[...names].join(', ')}: ${problem}`);
}

/** Throws if there are problems, unless the operator has given --force. */
export function refuse(problems: readonly string[], { force }: { readonly force?: true | undefined }): void {
  if (problems.length > 0 && !force)
    throw failed([...problems.map(printable), 'No application was changed. --force skips these checks.'].join('\n'));
}

// The checks that the members run before a change: `validate-all` where a resource may run, and a probe elsewhere.
import { execFile } from 'node:child_process';
import { basename } from 'node:path';
import type { ClusterConfiguration } from '../configuration/types.js';
import { MAX_AGENTS } from '../inspection.js';
import type { AgentFindings, Check, NodeFindings } from '../messages.proto.js';
import { byNodes, identifyingOf, isSameResource } from './stack.js';
import type { Resource } from './stack.js';

/** Has every member run at most `MAX_AGENTS` checks. */
export type RunChecks = (checks: Check[]) => Promise<NodeFindings[]>;

/** A resource, and the nodes that are configured to run it. */
interface Placed extends Resource {
  readonly application: string;
  readonly hosts: Set<string>;
}

const ADDRESS_AGENT = /:(IPaddr2?|IPv6addr)$/;
/** As ocf-shellfuncs says it. */
const MISSING_PROGRAM = /couldn't find command: (\S+)/;

/**
 * The agents' objections to these resources on these hosts.
 * @param stack in the order of its start
 * @param metadata of the agents in `stack`
 * @param isChanged selects the resources to validate
 */
export async function validationProblems(
  stack: readonly Resource[],
  metadata: readonly AgentFindings[],
  hosts: readonly string[],
  run: RunChecks,
  isChanged: (resource: Resource) => boolean = () => true,
): Promise<string[]> {
  const resources = stack.filter((resource, at) => metadata[at]!.canValidate && isChanged(resource));
  if (resources.length === 0) return [];
  const problems: [node: string, problem: string][] = [];
  for (const { node, objections } of await run(resources.map((one) => checkOf(one, hosts, false)))) {
    for (const [index, objection] of objections.entries()) {
      const resource = resources[index]!;
      const at = stack.indexOf(resource);
      const [, program] = MISSING_PROGRAM.exec(objection) ?? [];
      // An earlier component, such as a file system, may provide what the agent misses now.
      const isIndependent = isAddress(resource) || stack.slice(0, at).every(isAddress);
      if (program !== undefined && (isIndependent || /^(\/usr\/|\/s?bin\/|[^/]*$)/.test(program)))
        problems.push([node, await missingProgram(resource, metadata[at]!, program)]);
      else if (objection !== '' && isIndependent) problems.push([node, objection]);
    }
  }
  return byNodes(problems);
}

/**
 * The new resources that are active on a node that is not configured to run them. AMF probes only the nodes that are,
 * and would start a second copy.
 * @param nodes the names of all nodes
 */
export async function activeElsewhere(
  before: ClusterConfiguration | undefined,
  next: ClusterConfiguration,
  nodes: readonly string[],
  run: RunChecks,
  inspect: (agents: string[]) => Promise<NodeFindings[]>,
): Promise<string[]> {
  const [known, wanted] = [placesOf(before), placesOf(next)];
  const added = [...wanted].flatMap(([key, one]) => (known.has(key) ? [] : one));
  const removed = [...known].flatMap(([key, one]) => (wanted.has(key) ? [] : one));
  const partial: Placed[] = [];
  for (const one of added.filter(({ hosts }) => nodes.some((node) => !hosts.has(node)))) {
    const parameters = (await inspect([one.agent])).flatMap(({ agents }) => agents[0]!.parameters);
    const identifying = identifyingOf(one, parameters);
    // With other settings or another name, it is still the resource that AMF has been running.
    if (!removed.some((old) => isSameResource(one, old, identifying))) partial.push(one);
  }
  const problems: [node: string, problem: string][] = [];
  while (partial.length > 0) {
    const batch = partial.splice(0, MAX_AGENTS);
    for (const { node, objections } of await run(batch.map((one) => checkOf(one, [...one.hosts], true)))) {
      for (const { name, application } of batch.filter((_, at) => objections[at]))
        problems.push([node, `${name} is active there, outside the nodes of ${application}: stop it first`]);
    }
  }
  return byNodes(problems);
}

/** By agent and parameters. */
function placesOf(configuration: ClusterConfiguration | undefined): Map<string, Placed> {
  const places = new Map<string, Placed>();
  const hostOf = new Map(configuration?.nodes.map(({ name, host }) => [name, host]));
  for (const { name: application, groups } of configuration?.applications ?? []) {
    for (const { node, components } of groups.flatMap(({ units }) => units)) {
      for (const { name, agent } of components) {
        if (agent === undefined) continue;
        const { parameters } = agent;
        const key = JSON.stringify([agent.name, Object.entries(parameters).sort()]);
        if (!places.has(key)) places.set(key, { name, application, agent: agent.name, parameters, hosts: new Set() });
        places.get(key)!.hosts.add(hostOf.get(node) ?? node);
      }
    }
  }
  return places;
}

function checkOf({ agent, parameters }: Resource, hosts: readonly string[], isProbe: boolean): Check {
  const assignments = Object.entries(parameters).map(([name, value]) => ({ name, value }));
  return { agent, parameters: assignments, hosts: [...hosts], isProbe };
}

function isAddress({ agent }: Resource): boolean {
  return ADDRESS_AGENT.test(agent);
}

/** Names the parameter that selects the program, and the places where this host has one of that name. */
async function missingProgram(resource: Resource, { parameters }: AgentFindings, program: string): Promise<string> {
  const problem = `${resource.agent} needs the program ${program}`;
  const key = parameters.find(
    ({ name, defaultValue }) => (resource.parameters[name] ?? defaultValue) === program,
  )?.name;
  if (key === undefined) return `${problem}: install it`;
  const script = 'ls -d /usr/*bin/"$1" /usr/*/bin/"$1" /usr/lib/*/*/bin/"$1"';
  const listed = await new Promise<string>((resolve) =>
    execFile('sh', ['-c', script, 'sh', basename(program)], (_error, stdout) => resolve(stdout)),
  );
  const paths = listed.split('\n').filter((path) => path !== '' && path !== program);
  if (paths.length === 0) return `${problem}: install it, or give its path with ${key}=PATH`;
  return `${problem}, which is missing: give it ${paths.map((path) => `${key}=${path}`).join(' or ')}`;
}

// The probes before a load, which tell the operator at once what would keep an application from starting.
import type { ClusterConfiguration } from '../configuration/types.js';
import { MAX_AGENTS } from '../inspection.js';
import type { Check, NodeFindings } from '../messages.proto.js';
import { unknownParameters } from './doubts.js';
import { sharedIdentity } from './identity.js';
import { byNodes, resourceOf, resourcesOf, type Resource } from './stack.js';

/** Has every member run at most `MAX_AGENTS` checks. */
export type RunChecks = (checks: Check[]) => Promise<NodeFindings[]>;

/** A resource, and the nodes that are configured to run it. */
interface Placed extends Resource {
  readonly application: string;
  readonly hosts: Set<string>;
}

/**
 * The new resources that are active on a node that is not configured to run them.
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
    // With other settings or another name, it is still the resource that AMF has been running.
    if (!removed.some((old) => sharedIdentity(one, old, parameters))) partial.push(one);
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

/** The parameters that existing applications would be restarted with, and that their agents do not declare. */
export async function misspeltParameters(
  before: ClusterConfiguration,
  next: ClusterConfiguration,
  inspect: (agents: string[]) => Promise<NodeFindings[]>,
): Promise<string[]> {
  const known = resourcesOf(before);
  const problems: [node: string, problem: string][] = [];
  for (const [application, resources] of resourcesOf(next)) {
    for (const one of known.has(application) ? resources : []) {
      const same = known.get(application)!.find(({ name, agent }) => name === one.name && agent === one.agent);
      const old = same ?? { ...one, parameters: {} };
      if (Object.keys(one.parameters).every((key) => Object.hasOwn(old.parameters, key))) continue;
      for (const { node, agents } of await inspect([one.agent]))
        for (const text of unknownParameters(one, old, agents[0]!)) problems.push([node, `${application}: ${text}`]);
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
      for (const component of components) {
        const { agent } = component;
        if (agent === undefined) continue;
        const { parameters } = agent;
        const key = JSON.stringify([agent.name, Object.entries(parameters).sort()]);
        if (!places.has(key)) places.set(key, { ...resourceOf(component), application, hosts: new Set() });
        places.get(key)!.hosts.add(hostOf.get(node) ?? node);
      }
    }
  }
  return places;
}

export function checkOf({ agent, parameters, instance }: Resource, hosts: readonly string[], isProbe: boolean): Check {
  const assignments = Object.entries(parameters).map(([name, value]) => ({ name, value }));
  return { agent, parameters: assignments, hosts: [...hosts], isProbe, ...(instance !== undefined && { instance }) };
}

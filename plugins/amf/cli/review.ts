// The members' checks before `add` or `set` changes anything.
import type { NodeFindings } from '../messages.proto.js';
import { checkOf, type RunChecks } from './checks.js';
import { REPLICATION, agentDoubts, missingProgram, parameterDoubts, unknownParameters } from './doubts.js';
import { claimOf, sharedIdentity, typeOf } from './identity.js';
import { byNodes, refuse, type Resource } from './stack.js';

export interface Members {
  /** Asks every member about these agents. */
  inspect(agents: readonly string[]): Promise<NodeFindings[]>;
  readonly runChecks: RunChecks;
}

export interface Change {
  readonly name: string;
  /** The new or changed resources, and the application's earlier ones. */
  readonly resources: readonly Resource[];
  readonly before: readonly Resource[];
  /** The resources of the other applications. */
  readonly others: ReadonlyMap<string, readonly Resource[]>;
  /** The nodes that may run the application, and those that do. */
  readonly hosts: readonly string[];
  readonly activeOn: readonly string[];
  readonly isEverywhere: boolean;
}

export interface ReviewOptions {
  readonly dryRun?: true;
  readonly force?: true | undefined;
  readonly takeOver?: true;
}

export interface Review {
  readonly warnings: string[];
  /** See `TrialRequest.spared`. */
  readonly spared: string[];
  /** The operator accepts a copy outside the application's nodes. */
  readonly hasOutsideCopy: boolean;
}

type OfNodes = [node: string, text: string][];

/** They can be mounted on several nodes at once. */
const SHAREABLE = /^(nfs\d?|cifs|smb\w*|gfs2|ocfs2|glusterfs|ceph|lustre|tmpfs|none|overlay|fuse\..*)$/;

/** Throws if an agent is missing, if a misspelt parameter would restart the application, or if the change could start a second copy or stop what the cluster has not started. */
export async function review(change: Change, members: Members, options: ReviewOptions): Promise<Review> {
  const { resources, before, hosts } = change;
  const all = await members.inspect(resources.map(({ agent }) => agent));
  const own = all.filter(({ node }) => hosts.includes(node));
  const [missing, unknown, doubts]: [OfNodes, OfNodes, OfNodes] = [[], [], []];
  for (const { node, agents } of own) {
    for (const [at, findings] of agents.entries()) {
      if (findings.problem !== undefined && !findings.isInstalled)
        missing.push([node, `${resources[at]!.agent}: ${findings.problem}`]);
      else for (const doubt of parameterDoubts(resources[at]!, findings)) doubts.push([node, doubt]);
      const old = before.find(({ name }) => name === resources[at]!.name);
      for (const text of old ? unknownParameters(resources[at]!, old, findings) : []) unknown.push([node, text]);
    }
  }
  const findingsOf = (one: Resource) => all.map(({ agents }) => agents[resources.indexOf(one)]!);
  const identity = (one: Resource, other: Resource): string[] | undefined =>
    sharedIdentity(
      one,
      other,
      findingsOf(one).flatMap(({ parameters }) => parameters),
    );
  const problems = [
    ...byNodes(missing),
    ...resources.flatMap((one) => [...duplicatesOf(one, change, identity), ...misusesOf(one, change)]),
  ];
  refuse([...problems, ...byNodes(unknown)], options);
  // An operator who insists on a parameter has not agreed to a second copy.
  const isForced = options.force === true && unknown.length === 0;
  // With other settings, it is still the resource that AMF has been running.
  const fresh = resources.filter((one) => !before.some((old) => identity(one, old)));
  const [copies, programs] = await Promise.all([
    probe(fresh, change, members, isForced ? options : { ...options, force: undefined }),
    missingPrograms(change, own, members),
  ]);
  const absent = hosts.filter((host) => !own.some(({ node }) => node === host)).join(', ');
  const warnings = [
    ...problems,
    ...byNodes([...doubts, ...programs]),
    ...new Set(before.length > 0 ? [] : resources.flatMap((one) => agentDoubts(one, findingsOf(one)))),
    ...copies.warnings,
    ...(absent ? [`${absent} is down or lacks AMF, and is not probed: a copy there is stopped when it returns`] : []),
  ];
  // AMF probes the others when its own copy has stopped, so what it finds then is not the cluster's either.
  const spared = options.takeOver || isForced ? [] : resources.map(({ name }) => name);
  // `set` has not probed the whole stack.
  return { warnings, spared, hasOutsideCopy: copies.hasOutsideCopy || (isForced && before.length > 0) };
}

/** A resource that another application has too could be active on two nodes. */
function duplicatesOf(
  resource: Resource,
  { others }: Change,
  identity: (one: Resource, other: Resource) => string[] | undefined,
): string[] {
  return [...others].flatMap(([name, stack]) =>
    stack.flatMap((other) => {
      const keys = identity(resource, other);
      // Without such parameters, an OCF agent tells its resources apart by their names.
      if (keys === undefined || (keys.length === 0 && other.agent.startsWith('ocf:'))) return [];
      return `application ${name} has ${other.agent}${keys.length > 0 ? ` with the same ${keys.join(' and ')}` : ''} already`;
    }),
  );
}

/** The mistakes whose trial would do harm. */
function misusesOf(resource: Resource, { isEverywhere }: Change): string[] {
  const { agent, parameters } = resource;
  // In these modes even a probe edits postgresql.conf, after which the server does not start.
  if (typeOf(resource) === 'pgsql' && /^a?sync$/.test(parameters['rep_mode'] ?? ''))
    return [
      `${agent} with rep_mode needs a promotion, and AMF does not promote or replicate: put the data on shared storage. ${REPLICATION}`,
    ];
  const claim = claimOf(resource);
  const isShareable =
    SHAREABLE.test(parameters['fstype'] ?? '') ||
    parameters['activation_mode'] === 'shared' ||
    parameters['nic'] === 'lo';
  return isEverywhere && claim !== undefined && !isShareable
    ? [`all nodes would use the ${claim} of ${resource.name} at once: add it as an application without --everywhere`]
    : [];
}

async function probe(
  resources: readonly Resource[],
  change: Change,
  members: Members,
  options: ReviewOptions,
): Promise<Omit<Review, 'spared'>> {
  if (resources.length === 0) return { warnings: [], hasOutsideCopy: false };
  const [inside, outside, unknown]: [OfNodes, OfNodes, OfNodes] = [[], [], []];
  const checks = resources.map((one) => ({ ...checkOf(one, [], true), isReadOnly: options.dryRun === true }));
  for (const { node, objections, doubts } of await members.runChecks(checks)) {
    for (const [at, resource] of resources.entries()) {
      const { name } = resource;
      // The agent may take the running copy for the changed one. AMF probes again when that has stopped.
      if (change.activeOn.includes(node) && claimOf(resource) !== 'address') continue;
      if (!change.hosts.includes(node)) {
        // Such a node often lacks the resource's programs, so an error there counts for nothing.
        if (objections[at] && !change.isEverywhere)
          outside.push([node, `${name} is active there, outside the nodes of ${change.name}`]);
      } else if (objections[at]) inside.push([node, `${name} is active there already`]);
      else if (doubts[at])
        (options.dryRun ? unknown : inside).push([node, `${name} may be active there (${doubts[at]})`]);
    }
  }
  const remedy = 'check its parameters, stop it first, or give --take-over';
  const stops = options.takeOver ? [] : byNodes(inside).map((text) => `${text}, and would be stopped: ${remedy}`);
  refuse([...byNodes(outside).map((text) => `${text}: stop it first`), ...stops], options);
  const stopped = byNodes(inside).map((text) => `${text}, and ${options.dryRun ? 'would be' : 'is'} stopped first`);
  return { warnings: [...stopped, ...byNodes([...outside, ...unknown])], hasOutsideCopy: outside.length > 0 };
}

/** The trial covers only one node. The other objections of `validate-all` are too often wrong to be shown. */
async function missingPrograms(
  { resources, hosts }: Change,
  own: readonly NodeFindings[],
  members: Members,
): Promise<OfNodes> {
  const metadataOf = (one: Resource) => own[0]?.agents[resources.indexOf(one)];
  const validated = resources.filter((one) => metadataOf(one)?.canValidate);
  if (validated.length === 0) return [];
  const found: OfNodes = [];
  const checks = validated.map((one) => ({ ...checkOf(one, hosts, false), isReadOnly: true }));
  for (const { node, objections } of await members.runChecks(checks)) {
    for (const [at, resource] of validated.entries()) {
      const text = await missingProgram(resource, metadataOf(resource)!, objections[at]!);
      if (text !== undefined) found.push([node, text]);
    }
  }
  return found;
}

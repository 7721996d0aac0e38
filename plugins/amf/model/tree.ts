import type { Steps } from 'chorale/sdk/engine';
import type { FailedLeftovers } from '../leftovers.js';
import {
  AdminState,
  AssignmentState,
  HaState,
  Presence,
  nameOf,
  type AssignmentState as Assignment,
} from '../states.js';
import type { AmfNode, Application, Cluster, Group, Instance, Unit } from './entities.js';
import { waitsForProxy } from './proxies.js';

/** AMF's status for operators. States have the specification's names. */
export interface AmfTree {
  readonly name: string;
  readonly admin: string;
  /** SIs are being assigned: all nodes have joined, or the startup timeout has expired. */
  readonly started: boolean;
  readonly nodes: readonly ReturnType<typeof nodeTree>[];
  /** Components that may still be active outside their assignments, because their nodes have failed to stop them. */
  readonly leftovers?: readonly FailedLeftovers[];
  readonly applications: readonly ReturnType<typeof applicationTree>[];
}

/** An application in one row. */
export interface ApplicationSummary {
  /**
   * `degraded`: it runs, but has failed recently, or one of its nodes lacks a carrier or cannot start it. `unconfirmed`: it may still
   * run on `nodes`, which are lost.
   */
  readonly state: 'running' | 'degraded' | 'unconfirmed' | 'down' | 'frozen' | 'locked';
  readonly nodes: readonly string[];
  /** Milliseconds since 1970, if the history has the event. */
  readonly sinceMs?: number;
  readonly reason: string;
}

export function* treeOf(
  cluster: Cluster,
  assignmentOf: (instance: Instance) => Assignment,
  awaitingFence: readonly number[],
  leftovers: readonly FailedLeftovers[],
  outageOf: (instance: Instance) => string | undefined,
  unconfirmedOf: (instance: Instance) => readonly string[],
  summaryOf?: (application: Application) => ApplicationSummary,
): Steps<AmfTree> {
  const applications: ReturnType<typeof applicationTree>[] = [];
  for (const application of cluster.applications) {
    const groups: ReturnType<typeof groupTree>[] = [];
    for (const group of application.groups) {
      groups.push(groupTree(group));
      yield;
    }
    const outage = (one: Instance): OutageTree => outageTree(one, outageOf(one), unconfirmedOf);
    applications.push(applicationTree(application, groups, assignmentOf, outage, summaryOf?.(application)));
  }
  return {
    name: cluster.name,
    admin: nameOf(AdminState, cluster.state.admin),
    started: cluster.state.started === true,
    nodes: cluster.nodes.map((node) => nodeTree(node, awaitingFence)),
    ...(leftovers.length > 0 && { leftovers }),
    applications,
  };
}

function nodeTree({ name, state, isUp, configuration }: AmfNode, awaitingFence: readonly number[]) {
  return {
    name,
    host: configuration.host,
    ...(state.member !== undefined && { nodeId: state.member }),
    admin: nameOf(AdminState, state.admin),
    operational: operational(state.disabled),
    isUp,
    ...(awaitingFence.includes(state.member!) && { awaitsFencing: true }),
  };
}

function applicationTree(
  application: Application,
  groups: ReturnType<typeof groupTree>[],
  assignmentOf: (instance: Instance) => Assignment,
  outageOf: (instance: Instance) => OutageTree,
  summary: ApplicationSummary | undefined,
) {
  const { name, state, instances } = application;
  return {
    name,
    admin: nameOf(AdminState, state.admin),
    ...(summary && { summary }),
    ...(application.isFrozen && { frozen: true }),
    groups,
    instances: instances.map((instance) => ({
      name: instance.name,
      group: instance.group.name,
      admin: nameOf(AdminState, instance.state.admin),
      assignment: nameOf(AssignmentState, assignmentOf(instance)),
      active: instance.holders(HaState.ACTIVE).map((unit) => unit.name),
      standby: instance.holders(HaState.STANDBY).map((unit) => unit.name),
      ...outageOf(instance),
    })),
  };
}

interface OutageTree {
  readonly outage?: string;
  /** The lost nodes on which it may still run. */
  readonly unconfirmed?: readonly string[];
}

function outageTree(
  instance: Instance,
  cause: string | undefined,
  unconfirmedOf: (instance: Instance) => readonly string[],
): OutageTree {
  if (cause === undefined) return {};
  const [{ lastError }, unconfirmed] = [instance.group.state, unconfirmedOf(instance)];
  const outage = lastError === undefined ? cause : `${cause}. Last error: ${lastError}`;
  return { outage, ...(unconfirmed.length > 0 && { unconfirmed }) };
}

function groupTree({ name, state, configuration, units, isIndependent }: Group) {
  const { admin, lastError } = state;
  return {
    name,
    model: configuration.model,
    ...(isIndependent && { independent: true }),
    admin: nameOf(AdminState, admin),
    units: units.map(unitTree),
    ...(lastError !== undefined && { lastError }),
  };
}

function unitTree(unit: Unit) {
  return {
    name: unit.name,
    node: unit.node.name,
    admin: nameOf(AdminState, unit.state.admin),
    operational: operational(unit.state.disabled),
    presence: nameOf(Presence, unit.presence),
    readiness: unit.isInService ? 'IN_SERVICE' : unit.isShuttingDown ? 'STOPPING' : 'OUT_OF_SERVICE',
    ...(unit.components.some(waitsForProxy) && { waitsForProxy: true }),
    assignments: unit.assignments.map(([instance, { ha, rank }]) => ({
      instance,
      ha: nameOf(HaState, ha),
      ...(rank > 0 && { rank }),
    })),
    components: unit.components.map(({ name, state }) => ({ name, presence: nameOf(Presence, state.presence) })),
  };
}

function operational(disabled: true | undefined): 'ENABLED' | 'DISABLED' {
  return disabled ? 'DISABLED' : 'ENABLED';
}

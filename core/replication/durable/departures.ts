import { nodeList, withName, type NodeNames } from '../../base/node-list.js';
import { stays, type Departure, type DepartureAnswer } from '../../host/contract/departure.js';
import { mayGoOn } from './authority.js';
import { ELECTING, type Availability } from './availability.js';
import { elect } from './election.js';
import { hasBegun, type EpochView } from './epoch-view.js';
import type { Voters } from './messages.proto.js';
import { isMajority, nodeOf, votesOf, votingNodes, without, type Nodes } from './voters.js';
import { STOPPED_RUN, comparePositions, type Report } from './wire.js';

/** The result of a round. */
export interface RoundOutcome {
  readonly ringMembers: readonly number[];
  readonly reports: readonly Report[];
  readonly epoch: EpochView | undefined;
  /** Why there is no epoch. */
  readonly verdict: Availability | undefined;
}

/**
 * Answers whether a durable service can go on without some nodes. It uses only the reports and the ordered acknowledgements,
 * so all members give the same answer.
 */
export class Departures {
  private last: RoundOutcome = { ringMembers: [], reports: [], epoch: undefined, verdict: undefined };
  private isElecting = true;

  constructor(
    private readonly service: string,
    private readonly names: NodeNames,
  ) {}

  decided(outcome: RoundOutcome): void {
    this.last = outcome;
    this.isElecting = false;
  }

  endRound(): void {
    this.isElecting = true;
  }

  /** @param isUsed some member's state has had a change */
  check(departure: Departure, ringMembers: readonly number[], isUsed: boolean): DepartureAnswer {
    const { reports } = this.last;
    const mayHaveData = isUsed || reports.length === 0 || reports.some(({ loading }) => loading);
    // Beside Corosync, for example, the service is loaded although nobody can rely on it.
    if (!mayHaveData && reports.length < this.last.ringMembers.length) return {};
    const catchingUp = ringMembers.filter((node) => this.isCatchingUp(node));
    const answer = this.objection(departure, mayHaveData);
    // A node that stops or fails keeps its files.
    const mayLose = answer.obstacle !== undefined && mayHaveData && departure.kind === 'removal';
    const keepsCopy = (node: number): boolean => !departure.nodes.includes(node) && this.hasState(node);
    return {
      ...answer,
      ...(mayLose && !ringMembers.some(keepsCopy) && { losesState: true }),
      ...(catchingUp.length > 0 && { catchingUp }),
    };
  }

  /** Why other members do not count, unless they are catching up or stopping. `shouldRun` tells which could run the service. */
  faultsOfOthers(nodeId: number, shouldRun: Nodes): string {
    const { epoch, ringMembers } = this.last;
    if (this.isElecting || epoch === undefined) return '';
    const isFaulty: Nodes = (node) => {
      const report = this.reportOf(node);
      return report === undefined ? shouldRun(node) : epoch.failing.has(node) || report.lagging === true;
    };
    return this.explain(ringMembers.filter((node) => node !== nodeId && isFaulty(node)));
  }

  private objection(departure: Departure, mayHaveData: boolean): DepartureAnswer {
    const { epoch, reports } = this.last;
    if (this.isElecting) return { obstacle: ELECTING.text };
    if (epoch === undefined) return this.servesAfter(departure, mayHaveData) ? {} : this.unavailability(departure);
    const { voters } = epoch.plan.start;
    if (!hasBegun(epoch)) return { obstacle: this.explain(reports.map(nodeOf)) || ELECTING.text };

    const { configured } = this.reportOf(epoch.plan.source)!;
    const listed = configured.nodes.length > 0 ? configured : voters;
    const remains: Nodes = (node) => stays(departure, node);
    const counts: Nodes = (node) => this.counts(node);
    const hasServer = reports.some(({ member: { node } }) => remains(node) && this.hasState(node));
    if (hasServer && canGoOn(voters, listed, departure, counts)) return {};

    const others = [...new Set([...votingNodes(listed), ...reports.map(nodeOf)])].filter(remains);
    if (others.length === 0) return { obstacle: 'no other node has the state; add a node first', isPermanent: true };
    const causes = this.explain(others);
    const eventual = voters.unanimous ? { ...voters, ...listed, unanimous: true } : listed;
    const mayGrow = configured.nodes.length === 0 && causes !== '';
    if (mayGrow || canGoOn(eventual, listed, departure, () => true))
      return { obstacle: causes || 'the voters are not yet those of the nodelist' };
    return {
      obstacle: `too few votes would remain on ${nodeList(others, this.names)}; add a node first`,
      isPermanent: true,
    };
  }

  /** Nodes that are being removed are not expected back, so it is no use to wait if only they are missing. */
  private unavailability({ kind, nodes }: Departure): DepartureAnswer {
    const { verdict, reports, ringMembers } = this.last;
    const { reason, text } = verdict!;
    const absent = reports.flatMap(({ configured }) => configured.nodes).filter((node) => !ringMembers.includes(node));
    const removesAll = kind === 'removal' && absent.length > 0 && absent.every((node) => nodes.includes(node));
    if (reason !== 'waiting' || !removesAll || reports.some(({ resigns }) => resigns)) return { obstacle: text };
    return {
      obstacle: `${text}; to give up the absent nodes in all services, run: chorale recover`,
      isPermanent: true,
    };
  }

  /** Whether the removal of absent nodes lets a waiting service go on with every committed change. */
  private servesAfter(departure: Departure, mayHaveData: boolean): boolean {
    const { ringMembers, reports } = this.last;
    const { kind, nodes } = departure;
    if (kind !== 'removal' || nodes.length === 0 || nodes.some((node) => ringMembers.includes(node))) return false;
    const after = reports
      .filter((report) => stays(departure, nodeOf(report)))
      .map((report) => ({ ...report, quorate: true, configured: without(report.configured, nodes) }));
    if (after.length === 0) return false;
    const outcome = elect(this.service, after.map(nodeOf), after, this.names);
    if (!('epoch' in outcome) || outcome.start.members.length < after.length) return false;
    return !(outcome.start.first && mayHaveData);
  }

  private reportOf(node: number): Report | undefined {
    return this.last.reports.find((report) => nodeOf(report) === node);
  }

  /** Its disk has the log and keeps up with it. The log of a member that has diverged is right too. */
  private counts(node: number): boolean {
    const { epoch } = this.last;
    return epoch?.durable.has(node) === true && !epoch.failing.has(node) && this.reportOf(node)?.resigns === false;
  }

  private hasState(node: number): boolean {
    return this.counts(node) && this.reportOf(node)!.member.run !== STOPPED_RUN;
  }

  /** The last round's answer holds during an election, so that a catch-up does not seem to end at each change of the ring. */
  private isCatchingUp(node: number): boolean {
    const { epoch, ringMembers } = this.last;
    const report = this.reportOf(node);
    if (report === undefined) return !ringMembers.includes(node);
    if (epoch === undefined) return report.loading;
    // A member that has the adopted log only has to store the epoch's first entry.
    const hasLog = report.metadata.intact && comparePositions(report.last, epoch.plan.last) === 0;
    if (!(hasLog || epoch.durable.has(node)) || report.storing) return true;
    const { voters } = epoch.plan.start;
    const isListed = report.configured.nodes.length === 0 || votesOf(report.configured, node) > 0;
    return isListed && report.ownVotes > 0 && !report.resigns && votesOf(voters, node) === 0;
  }

  /** Why some of these nodes cannot take over. Empty if all can. */
  private explain(nodes: readonly number[]): string {
    return nodes.flatMap((node) => this.problemOf(node) ?? []).join(', and ');
  }

  private problemOf(node: number): string | undefined {
    const { epoch, ringMembers } = this.last;
    const report = this.reportOf(node);
    if (!ringMembers.includes(node)) return `node ${withName(node, this.names)} is absent`;
    if (report === undefined) return `node ${withName(node, this.names)} does not run the service`;
    if (report.loading) return `node ${withName(node, this.names)} is reading its state from disk`;
    if (!report.quorate) return `node ${withName(node, this.names)} has no quorum`;
    if (!epoch!.plan.start.members.some((member) => member.node === node))
      return `node ${withName(node, this.names)} has the state of another cluster`;
    if (epoch!.failing.has(node)) return `the disk of node ${withName(node, this.names)} is full or failing`;
    if (this.isCatchingUp(node)) return `node ${withName(node, this.names)} is catching up`;
    if (report.stopping) return `node ${withName(node, this.names)} is shutting down`;
    if (report.lagging) return `the disk of node ${withName(node, this.names)} is slow`;
    return report.member.run === STOPPED_RUN ? `node ${withName(node, this.names)} has diverged` : undefined;
  }
}

/** Whether the nodes that remain and count can succeed these voters. `listed` has the votes of the nodelist. */
function canGoOn(voters: Voters, listed: Voters, departure: Departure, counts: Nodes): boolean {
  const { kind, nodes, stopping = [] } = departure;
  const has: Nodes = (node) => stays(departure, node) && counts(node);
  if (voters.unanimous) {
    // A voter that leaves on purpose resigns first, so a single other one is enough.
    if (kind !== 'failure') return votingNodes(voters).some(has);
    return mayGoOn(voters, has);
  }
  if (kind !== 'removal') return isMajority(voters, has);
  // The old voters, with those that are being removed, commit the change to the new ones.
  const canChange = isMajority(voters, (node) => counts(node) && !stopping.includes(node));
  return canChange && isMajority(without(listed, nodes), has);
}

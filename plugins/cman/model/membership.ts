import type { Ballot, Configuration, Logger, QuorumReport, QuorumRules, RingId } from 'chorale/sdk/engine';
import { withName } from 'chorale/sdk/internal';
import { LeaveReason, NodeState, VERSION } from '../libcman/protocol.js';
import type { CmanConfiguration } from './configuration.js';
import { votingDeviceOf, type QuorumDevice } from './device.js';
import { digestsDiffer } from './document-of.js';
import { encodeFenceStatus, encodeKill, KillReason, MAX_CLUSTER_NAME, type Transition } from './messages.js';
import { NodeTable, type CmanNode } from './node-table.js';
import { count, votesOf, type Count, type CountingRules } from './quorum.js';

export interface MembershipListener {
  /** Sends to all nodes, or to one. */
  send(body: Uint8Array, target?: number): void;
  /** Reports to the quorum service. */
  decide(report: QuorumReport): void;
  /** Notifies clients of a state change. */
  stateChanged(): void;
  /** Another node has a newer configuration. */
  isOutdated(newer: CmanNode): void;
  /** Announces this node's votes and version again. */
  introduce(): void;
  /** Stops the daemon. */
  end(cause: string): void;
  nowUs(): bigint;
  /** The monotonic clock. */
  nowMs(): number;
}

interface CountBefore {
  readonly votes: ReadonlyMap<number, number>;
  readonly rules: Pick<CountingRules, 'twoNode' | 'minQuorum'>;
}

/** A node that was fenced while a member still counts as fenced if it leaves within this time. */
const FENCED_FOR_SECONDS = 120n;
/** With two_node, a starting node is quorate alone until it has found the others, which takes less time than this. */
const SETTLE_MS = 10_000;
const NOWHERE: RingId = { representative: 0, seq: 0 };

/**
 * Cluster membership, which is stricter than ring membership, and quorum. Quorum is lost at once, but gained only after service
 * synchronization.
 */
export class Membership {
  readonly nodes = new NodeTable();
  readonly own: CmanNode;
  device: QuorumDevice | undefined;
  /** A device has registered since this daemon started. */
  hasHadDevice = false;
  quorum = 0;
  totalVotes = 0;
  ringId = NOWHERE;
  /** The configuration that this node should have could not be read. */
  isMisconfigured = false;
  /** This node has not been on a ring with others yet. */
  private isFirst = true;
  /** It changes only with the ring, so that all nodes judge by the same introductions. */
  private isSettled = false;
  private quorateSince = Infinity;
  private synchronizing = true;
  /** The newest version of the configuration among this ring's nodes that are no newcomers. */
  private clusterVersion = 0;
  /** By sender: the introductions that `clusterVersion` decides. That is known only when all nodes have introduced themselves. */
  private readonly undecided = new Map<CmanNode, Transition>();
  /** The nodes of this ring that have started with a newer configuration, and become members when this node has it too. */
  private readonly ahead = new Map<CmanNode, Transition>();
  /** This node is one of those, and stays without quorum until the others have introduced themselves with its version. */
  isAhead = false;
  /** The sequence number of the ring whose messages are being delivered. */
  messageRing = 0;
  /** The votes and rules before a change that other nodes may not have delivered. */
  private before: CountBefore | undefined;
  private reported: QuorumReport = { quorate: false, members: [], ringId: NOWHERE };

  constructor(
    ownId: number,
    ownName: string,
    private configuration: CmanConfiguration,
    private readonly startedAt: bigint,
    private readonly log: Logger,
    private readonly listener: MembershipListener,
  ) {
    this.nodes.configure(configuration.nodes);
    this.own = this.nodes.seen(ownId);
    if (!configuration.nodes.some(({ id }) => id === ownId)) this.own.name = ownName;
    this.own.expectedVotes = configuration.expectedVotes;
  }

  /** As last reported. */
  get isQuorate(): boolean {
    return this.reported.quorate;
  }

  get expectedVotes(): number {
    return Math.max(0, ...this.nodes.members.map((node) => node.expectedVotes));
  }

  get disallowed(): readonly CmanNode[] {
    return this.nodes.all.filter(({ state }) => state === NodeState.DISALLOWED);
  }

  /** The members that run another file with this node's version. A reload succeeds only with equal files, so it ends that. */
  get differing(): readonly CmanNode[] {
    const { version, digest } = this.configuration;
    return this.nodes.members.filter(
      ({ configuration: other }) => other.version === version && digestsDiffer(other.digest, digest),
    );
  }

  /** Applies a new configuration, which may lower the quorum. */
  reconfigure(configuration: CmanConfiguration): void {
    this.keepCount();
    this.configuration = configuration;
    this.nodes.configure(configuration.nodes);
    this.own.expectedVotes = configuration.expectedVotes;
    this.expectAtMost(configuration.expectedVotes);
    this.recount(true);
    const reached = [...this.ahead].filter(([, { configVersion }]) => configVersion <= configuration.version);
    for (const [node, transition] of reached) {
      this.ahead.delete(node);
      this.admit(node, transition);
    }
    if (reached.length > 0) this.listener.introduce();
  }

  ringChanged({ kind, left, members, ringId }: Configuration): void {
    this.synchronizing = true;
    this.ringId = ringId;
    this.device?.ringChanged();
    if (kind === 'regular') {
      this.messageRing = ringId.seq;
      this.isSettled ||= this.listener.nowMs() - this.quorateSince >= SETTLE_MS;
      this.clusterVersion = 0;
      this.undecided.clear();
      this.ahead.clear();
      this.isAhead = false;
      for (const id of members) this.nodes.seen(id);
      return;
    }
    // Removals come first, so that nodes that fail in the same change stay among the expected votes.
    const lost = left.map((id) => this.nodes.seen(id));
    for (const node of [...lost.filter(isRemoved), ...lost.filter((one) => !isRemoved(one))]) this.gone(node);
    if (left.length > 0) this.listener.stateChanged();
  }

  /** This node's TRANSITION message. */
  get transition(): Omit<Transition, 'major'> {
    const { clusterId, clusterName, version, digest } = this.configuration;
    const { votes, expectedVotes, isDirty, fencing } = this.own;
    return {
      isFirst: this.isFirst,
      isSettled: this.isSettled,
      clusterId,
      clusterName: clusterName.slice(0, MAX_CLUSTER_NAME),
      votes,
      expectedVotes,
      configVersion: version,
      configDigest: digest,
      isDirty,
      seesDisallowed: this.disallowed.length > 0,
      fencedAt: fencing.time,
      fencedBy: fencing.agent,
      startedAt: this.startedAt,
    };
  }

  /** Handles a node's TRANSITION: it becomes a member if it belongs to this cluster. */
  introduced(sender: number, transition: Transition): void {
    const node = this.nodes.seen(sender);
    const { votes, expectedVotes, configVersion } = transition;
    this.log.log('debug', `node ${sender} has ${votes} of ${expectedVotes} votes, and configuration ${configVersion}`);
    const mismatch = this.mismatchOf(transition);
    if (mismatch !== undefined) {
      const advice = 'give all nodes of the ring the same configuration';
      return this.log.log('error', `node ${withName(sender, this.log)} ${mismatch}: it is not a member; ${advice}`);
    }
    if (!isNewcomer(transition)) this.clusterVersion = Math.max(this.clusterVersion, configVersion);
    this.undecided.delete(node);
    if (!this.hasNewerNewcomer(transition)) this.admit(node, transition);
    else if (this.synchronizing) this.undecided.set(node, transition);
    else this.admitUnlessAhead(node, transition);
    if (this.isAhead && this.undecided.size === 0) this.synchronized();
  }

  private admit(node: CmanNode, transition: Transition): void {
    node.configuration = { version: transition.configVersion, digest: transition.configDigest };
    if (transition.configVersion > this.configuration.version) this.listener.isOutdated(node);
    node.isDirty = transition.isDirty;
    if (this.configuration.refusesDirty && this.isRefused(node, transition)) return;
    const { fencing } = node;
    if (node !== this.own && fencing.time > 0n && transition.fencedAt === 0n) {
      this.listener.send(encodeFenceStatus(node.id, false, fencing.time, fencing.agent), node.id);
    }
    node.votes = transition.votes;
    node.expectedVotes = transition.expectedVotes;
    this.own.expectedVotes = Math.max(this.own.expectedVotes, transition.expectedVotes);
    if (node.state === NodeState.DEAD || node.state === NodeState.LEAVING) {
      node.state = NodeState.MEMBER;
      node.joinedUs = this.listener.nowUs();
      node.incarnation = this.ringId.seq;
      node.leaveReason = LeaveReason.DOWN;
      node.hasBeenDown = false;
      node.fencing = { ...fencing, isFenced: false, whileUp: false };
    }
    this.recount(false);
  }

  /** A node has announced that it is leaving. */
  leaves(sender: number, reason: number): void {
    const node = this.nodes.seen(sender);
    node.leaveReason = reason;
    this.ahead.delete(node);
    if (node.state === NodeState.MEMBER || node.state === NodeState.DISALLOWED) node.state = NodeState.LEAVING;
    if (!isRemoved(node) || node.state !== NodeState.LEAVING) return;
    // Its votes no longer count, so the quorum has to fall before the ring changes. Clients learn of both with that change.
    this.expectMembers();
    this.quorum = count(this.nodes.members, this.rules(0)).quorum;
  }

  kill(node: CmanNode, reason: number): void {
    node.state = NodeState.LEAVING;
    node.leaveReason = LeaveReason.KILLED;
    this.listener.send(encodeKill(node.id, reason), node.id);
  }

  expectVotes(nodeId: number, votes: number): void {
    this.keepCount();
    this.nodes.seen(nodeId).expectedVotes = votes;
    this.expectAtMost(votes);
    this.recount(true);
  }

  setVotes(nodeId: number, votes: number): void {
    this.keepCount();
    this.nodes.seen(nodeId).votes = votes;
    this.recount(true);
  }

  /** A node was fenced, or another node reports its last fencing. */
  fenced(node: CmanNode, isFenced: boolean, time: bigint, agent: string): void {
    const whileUp = isFenced && node.state === NodeState.MEMBER;
    node.fencing = { isFenced, whileUp, time, agent };
  }

  /** The quorum that would result from other expected votes, or other votes of a node. */
  quorumWith(change: { readonly expectedVotes?: number; readonly votesOf?: readonly [number, number] }): Count {
    const members = this.nodes.members.map(({ id, votes, expectedVotes }) => ({
      votes: change.votesOf?.[0] === id ? change.votesOf[1] : votes,
      expectedVotes: change.expectedVotes ?? expectedVotes,
    }));
    return count(members, this.rules(0));
  }

  deviceChanged(cause: string, mayDecrease: boolean): void {
    this.log.log('notice', cause);
    this.recount(mayDecrease);
  }

  /** The next ring may take long to form, and other nodes may have formed theirs already. */
  ringLeft(survivors: readonly number[]): void {
    this.synchronizing = true;
    const present = this.nodes.members.filter(({ id }) => survivors.includes(id));
    const { quorum, total } = count(present, this.rules(this.quorum));
    if (quorum > total) this.lose();
  }

  /** Nodes on the ring that are not members of the cluster have no votes. One that has not introduced itself yet has its configured ones. */
  ballot(members: readonly number[]): Ballot {
    const counts = ({ id, state }: CmanNode): boolean =>
      members.includes(id) && (this.synchronizing ? state !== NodeState.DISALLOWED : state === NodeState.MEMBER);
    const votes = new Map(this.nodes.all.filter(counts).map(({ id, votes }) => [id, votes]));
    const ballot = { votes, needed: this.quorum || count([this.own], this.rules(0)).quorum };
    if (this.configuration.twoNode) return { ...ballot, obstacle: 'two_node is set' };
    return this.device === undefined ? ballot : { ...ballot, obstacle: 'a quorum device is in use' };
  }

  get quorumRules(): QuorumRules {
    const { nodes, expectedVotes, twoNode, discoversNodes } = this.configuration;
    const votes = new Map(discoversNodes ? [] : nodes.map(({ id, votes }) => [id, votes]));
    const { device } = this;
    const { diskVotes, devicePollMs } = this.configuration;
    // Other nodes may count a configured disk that this one has not registered yet.
    const deviceVotes = device ? Math.max(device.votes, diskVotes ?? 0) : diskVotes;
    const voting = () => ({
      votes,
      expectedVotes,
      twoNode,
      deviceVote: device?.vote(devicePollMs),
      device: deviceVotes === undefined ? undefined : votingDeviceOf(deviceVotes, devicePollMs),
      current: {
        votes: new Map(this.nodes.members.map(({ id, votes }) => [id, votes])),
        expectedVotes: this.expectedVotes || expectedVotes,
      },
    });
    const rules = { votes, ownVotes: this.own.votes, expectedVotes, voting, disjoint: twoNode || device !== undefined };
    const isFenced = (nodeId: number): boolean => this.nodes.get(nodeId)?.fencing.isFenced === true;
    if (twoNode) return { ...rules, isFenced, tieBreaker: { by: 'fencing' } };
    return { ...rules, ...(device && { tieBreaker: { by: 'device', device, verdict: this.verdictOf(device) } }) };
  }

  /** If the absent nodes cannot be quorate even with the device, they fence nobody, and this ring need not wait for its choice. */
  private verdictOf(device: QuorumDevice): 'pending' | 'won' | undefined {
    const { all, members, memberIds } = this.nodes;
    const [own, absent] = [votesOf(members), votesOf(all) - votesOf(members)];
    const isContested = device.isUp && own < this.quorum && absent > 0 && absent + device.votes >= this.quorum;
    if (!isContested) return undefined;
    return device.hasChosen(memberIds) ? 'won' : 'pending';
  }

  /** All nodes of the ring have introduced themselves. */
  synchronized(): void {
    for (const [node, transition] of this.undecided)
      if (!this.admitUnlessAhead(node, transition) && this.isNewcomer) return;
    this.undecided.clear();
    this.isAhead = false;
    if (this.nodes.members.length > 1) this.isFirst = false;
    this.synchronizing = false;
    this.publish();
  }

  configurationFailed(hasFailed: boolean): void {
    if (hasFailed === this.isMisconfigured) return;
    this.isMisconfigured = hasFailed;
    this.recount(false);
  }

  /** The reason why a node does not belong to this cluster. */
  private mismatchOf({ clusterName, clusterId, major }: Transition): string | undefined {
    const ours = this.transition;
    if (clusterName !== ours.clusterName) return `is in cluster "${clusterName}", this node in "${ours.clusterName}"`;
    if (clusterId !== ours.clusterId) return `has cluster id ${clusterId}, this node ${ours.clusterId}`;
    return major === VERSION.major ? undefined : `uses protocol ${major}, this node ${VERSION.major}`;
  }

  /** Of the sender and this node, only one has just started, and that one has the newer configuration. */
  private hasNewerNewcomer(transition: Transition): boolean {
    const lead = transition.configVersion - this.configuration.version;
    return isNewcomer(transition) !== this.isNewcomer && (this.isNewcomer ? lead < 0 : lead > 0);
  }

  private get isNewcomer(): boolean {
    return isNewcomer({ isFirst: this.isFirst, isSettled: this.isSettled });
  }

  /**
   * A node that starts with a newer configuration than the running cluster's must not stop that, so it waits. A member that has missed a
   * reload does not stand for the cluster: it has to catch up anyway.
   */
  private admitUnlessAhead(node: CmanNode, transition: Transition): boolean {
    const version = this.isNewcomer ? this.configuration.version : transition.configVersion;
    const isAhead = version > this.clusterVersion;
    const text = `has version ${version} of the configuration, and waits for the cluster, which uses version ${this.clusterVersion}`;
    if (!isAhead) this.admit(node, transition);
    else if (this.isNewcomer) this.isAhead = true;
    else this.ahead.set(node, transition);
    if (isAhead) this.log.log('warning', `${this.isNewcomer ? 'this node' : node.name} ${text}`);
    // With two_node, it has been quorate alone.
    if (this.isAhead) this.lose();
    return !isAhead;
  }

  /** Returns the reason to leave if no reload has brought the cluster to this node's version. */
  endWait(): string | undefined {
    const { version } = this.configuration;
    if (this.isAhead && version > this.clusterVersion)
      return `this node has version ${version} of the configuration: ${adviceFor(this.clusterVersion)}`;
    if (this.isAhead) this.synchronized();
    return undefined;
  }

  /** Prevents the merge of two partitions whose clients have diverged state. */
  private isRefused(node: CmanNode, transition: Transition): boolean {
    const { own, configuration } = this;
    if (node === own) return false;
    const others = this.disallowed.filter((one) => one !== node);
    if (this.isFirst && transition.seesDisallowed && others.length === 0) {
      this.listener.end(
        `node ${withName(node.id, this.log)} sees nodes that it has disallowed, and this node does not: restart the cluster`,
      );
      return true;
    }
    const isRefused =
      (transition.isDirty && (node.hasBeenDown || (transition.isFirst && own.isDirty))) ||
      (transition.isFirst && others.length > 0);
    if (!isRefused) return false;
    node.state = NodeState.DISALLOWED;
    this.log.log(
      'error',
      `node ${withName(node.id, this.log)} has joined with existing state and is disallowed: restart it`,
    );
    if (this.isQuorate && !(configuration.twoNode && node.id < own.id)) this.kill(node, KillReason.REJOINED);
    this.recount(false);
    return true;
  }

  private gone(node: CmanNode): void {
    const { fencing, state } = node;
    const since = this.listener.nowUs() / 1_000_000n - fencing.time;
    const staysFenced = fencing.whileUp && since < FENCED_FOR_SECONDS;
    node.fencing = { ...fencing, isFenced: staysFenced };
    node.hasBeenDown = true;
    node.ports = undefined;
    node.state = NodeState.DEAD;
    if (state === NodeState.DISALLOWED) return;
    if (isRemoved(node)) this.expectMembers();
    this.recount(isRemoved(node));
  }

  private expectMembers(): void {
    const { members } = this.nodes;
    for (const member of members) member.expectedVotes = members.length;
  }

  private expectAtMost(votes: number): void {
    for (const node of this.nodes.members) node.expectedVotes = Math.min(node.expectedVotes, votes);
  }

  private rules(minQuorum: number): CountingRules {
    const deviceVotes = this.device?.isUp === true ? this.device.votes : 0;
    return { deviceVotes, twoNode: this.configuration.twoNode, minQuorum };
  }

  private recount(mayDecrease: boolean): void {
    const { quorum, total } = count(this.nodes.members, this.rules(mayDecrease ? 0 : this.quorum));
    this.quorum = quorum;
    this.totalVotes = total;
    if (!this.synchronizing) this.publish();
    else if (!this.suffices) this.lose();
  }

  private get suffices(): boolean {
    return !this.isMisconfigured && this.quorum <= this.totalVotes && this.sufficedBefore;
  }

  /** Nodes that missed the last change still count the old way, and may have a majority that way. */
  private get sufficedBefore(): boolean {
    if (this.before === undefined) return true;
    const { votes, rules } = this.before;
    const members = this.nodes.members.map(({ id }) => ({ votes: votes.get(id) ?? 0, expectedVotes: 0 }));
    const { quorum, total } = count(members, { ...this.rules(0), ...rules });
    return quorum <= total;
  }

  /** A change reaches all nodes or none, except when it is delivered in a transitional configuration. */
  private keepCount(): void {
    if (this.messageRing === this.ringId.seq) return;
    this.before ??= {
      votes: new Map(this.nodes.all.map(({ id, votes }) => [id, votes])),
      rules: { twoNode: this.configuration.twoNode, minQuorum: this.quorum },
    };
  }

  private lose(): void {
    if (!this.reported.quorate) return;
    this.log.log(
      'notice',
      `node ${withName(this.own.id, this.log)} cannot count on enough votes: quorum is lost until they are on one ring again`,
    );
    this.report({ ...this.reported, quorate: false, interim: true });
  }

  private publish(): void {
    const wasQuorate = this.reported.quorate;
    this.report({ quorate: this.suffices, members: this.nodes.memberIds, ringId: this.ringId });
    // A majority by both counts rules out one elsewhere.
    if (this.reported.quorate) this.before = undefined;
    if (this.reported.quorate && !wasQuorate) for (const node of this.disallowed) this.kill(node, KillReason.REJOINED);
  }

  private report(report: QuorumReport): void {
    this.quorateSince = report.quorate ? Math.min(this.quorateSince, this.listener.nowMs()) : Infinity;
    this.reported = report;
    this.listener.decide(report);
    this.listener.stateChanged();
  }
}

function isNewcomer({ isFirst, isSettled }: Pick<Transition, 'isFirst' | 'isSettled'>): boolean {
  return isFirst && !isSettled;
}

function isRemoved({ leaveReason }: CmanNode): boolean {
  return leaveReason === LeaveReason.REMOVED;
}

function adviceFor(used: number): string {
  return `the cluster uses version ${used}. Load the newer one (copy the file to a member, and run "chorale config push" there), then start that node again`;
}

import type { Clock, Timer } from '../../base/clock.js';
import { CsError, CsErrorCode } from '../../base/errors.js';
import type { Ballot } from '../../base/leases.js';
import type { Logger } from '../../base/logger.js';
import { MalformedMessage, type MessageView } from '../../base/message-view.js';
import { nodeList, withName } from '../../base/node-list.js';
import type { Store } from '../../base/store.js';
import type { LiveVoting } from '../../base/voting.js';
import type { Client, RequestHandler } from '../../host/contract/client-handling.js';
import type { ServiceEngine } from '../../host/contract/service-engine.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import type { SyncParticipant } from '../../host/sync/participant.js';
import type { MessageReceiver, RingId } from '../../base/ring.js';
import type { Icmap } from '../cmap/icmap.js';
import { TrackEvent, ValueType } from '../cmap/protocol.js';
import type { KeyListener } from '../cmap/key-trackers.js';
import { Refusals, ringHandlers } from '../handlers.js';
import type { Departure, DepartureAnswer } from '../../host/contract/departure.js';
import type { QuorumRules } from '../../host/contract/durability.js';
import { Outbox } from '../../host/contract/outbox.js';
import { response, textAt } from '../../client/protocol/packet.js';
import type { QuorumReport } from '../../base/quorum-report.js';
import { Counting } from './counting.js';
import { checkVotes } from './departure.js';
import { Electorate, type NodeRecord } from './electorate.js';
import {
  NodeFlag,
  nodeInfoBody,
  NodeState,
  QDEVICE_NAME_BYTES,
  QDEVICE_NODE_ID,
  QdeviceOperation,
  qdeviceRegBody,
  Reconfigure,
  reconfigureBody,
  RingFn,
  Size,
} from './protocol.js';
import type { RemoteCount } from './observer.js';
import {
  READ_ONLY_KEYS,
  readDeviceRule,
  readOptions,
  formatProblem,
  tieBreakerFor,
  tieRank,
  withoutNode,
  type FixedOptions,
  type VotequorumOptions,
} from './options.js';
import { PollHistory } from './poll-history.js';
import { DEVICE_FLAGS, Qdevice } from './qdevice.js';
import { ADMINISTRATIVE, GRANTED, ResponseId, VotequorumRequests } from './requests.js';
import { Trackers } from './trackers.js';
import { readDeviceSettings, votingOf, type DeviceSettings } from './voting.js';

export interface VotequorumDependencies {
  readonly ring: ServiceRing;
  readonly logger: Logger;
  readonly clock: Clock;
  /** Persists the highest expected votes, with expected_votes_tracking. */
  readonly store: Store;
  /** Holds the configuration and receives the `runtime.votequorum` keys. */
  readonly map: Icmap;
  /** Reports to the quorum service. */
  readonly report: (report: QuorumReport) => void;
}

/**
 * Votequorum (service 5): decides by votes whether this partition is quorate. Every node counts the votes that the nodes announce, so
 * the same messages give all members the same result.
 */
export class VotequorumEngine implements ServiceEngine, SyncParticipant {
  readonly name = 'votequorum';
  readonly id = 5;
  readonly priority = 2;
  readonly version = 1;
  readonly messages: readonly MessageReceiver[];
  readonly requests: readonly RequestHandler[];
  readonly grantedRequests = GRANTED;
  readonly administrativeRequests = ADMINISTRATIVE;
  readonly sync: SyncParticipant = this;
  readonly electorate: Electorate;
  readonly qdevice: Qdevice;
  readonly polls: PollHistory;
  readonly trackers: Trackers;
  options: VotequorumOptions;
  /** Of the last synchronization. */
  ringId: RingId = { representative: 0, seq: 0 };
  private fixed: FixedOptions;
  /** The nodelist of the others, while this node is being removed. */
  private successors: ReadonlyMap<number, number> | undefined;
  private readonly counting: Counting;
  private readonly outbox: Outbox;
  readonly refusals: Refusals;
  private readonly clients: VotequorumRequests;
  private readonly lastManTimer: Timer;
  /** last_man_standing is in effect: it is configured, and no node has more than one vote. */
  lastManStanding: boolean;
  /** True from startup, or from leaving a ring, until synchronization completes. Quorum can be lost but not gained meanwhile. */
  private synchronizing = true;
  /** The members that may still be with this node meanwhile, and the members of the previous ring. */
  private survivors: readonly number[] = [];
  private previousMembers: readonly number[] = [];
  /** The last report to clients and services. */
  private reported: QuorumReport;
  private sentInSync = 0;
  private unfollow: (() => void)[] = [];

  /** Throws a CsError with the remedy if the configuration is contradictory. */
  constructor(private readonly dependencies: VotequorumDependencies) {
    const { ring, logger, clock, store, map } = dependencies;
    const { nodeId } = ring;
    this.outbox = new Outbox(ring, false);
    this.refusals = new Refusals(logger);
    const { options, fixed, problems } = readOptions(map);
    const contradiction = problems.find(({ isContradiction }) => isContradiction);
    if (contradiction !== undefined) {
      const text = `the quorum configuration contradicts itself: ${formatProblem(contradiction)}.`;
      throw new CsError('ERR_INVALID_PARAM', text);
    }
    for (const problem of problems) logger.log('crit', formatProblem(problem));
    this.fixed = fixed;
    this.options = options;
    this.lastManStanding = options.lastManStanding;
    this.lastManTimer = clock.timer(() => this.lastManWindowPassed());
    const expectedVotesRaised = (): void => this.trackers.sendExpectedVotes();
    const quorateChanged = (): void => this.quorateChanged();
    const electorate = new Electorate(nodeId);
    this.electorate = electorate;
    this.trackers = new Trackers(() => electorate);
    this.counting = new Counting({ electorate, logger, store, map, expectedVotesRaised, quorateChanged }, options);
    this.reported = { quorate: this.counting.quorate, members: [], ringId: this.ringId };
    if (fixed.tieBreaker.kind !== 'none') this.counting.publishTieBreaker(options);
    this.qdevice = new Qdevice(this.electorate.us, clock, logger, () => this.deviceChanged());
    this.polls = new PollHistory(clock);
    this.configureQdevice();
    for (const key of READ_ONLY_KEYS) map.markReadOnly(key, false);
    this.clients = new VotequorumRequests(this, this.outbox, this.refusals);
    this.requests = this.clients.handlers;
    this.messages = ringHandlers(this.refusals, [
      [Size.NODEINFO, (message, sender) => this.nodeInfo(message, sender)],
      [Size.RECONFIGURE, (message) => this.reconfigure(message)],
      [Size.QDEVICE_REG, (message, sender) => this.qdeviceReg(message, sender)],
      [Size.QDEVICE_RECONFIGURE, (message) => this.qdeviceRenamed(message)],
    ]);
  }

  /** A node's first message is sent before synchronization. */
  start(): void {
    const { map } = this.dependencies;
    const changed: KeyListener = ({ key }) => this.configurationKeyChanged(key);
    const reloads = map.track(RELOADING, TrackEvent.ADD | TrackEvent.MODIFY, changed);
    this.unfollow = [map.follow('nodelist.', changed), map.follow('quorum.', changed), () => map.untrack(reloads)];
    this.sendNodeInfo(this.us);
  }

  stop(): void {
    for (const unfollow of this.unfollow) unfollow();
    this.lastManTimer.stop();
    this.qdevice.stop();
    if (this.options.allowDownscale) {
      this.us.flags |= NodeFlag.LEAVING;
      this.sendNodeInfo(this.us);
    }
    this.outbox.close();
  }

  clientDisconnected(client: Client): void {
    this.trackers.remove(client);
    if (this.qdevice.registering === client) this.qdevice.registering = undefined;
  }

  /** The quorum device's vote for the previous ring counts until it polls on the new one. */
  get asksOutside(): boolean {
    return this.qdevice.registered;
  }

  dump(): unknown {
    const { nodes, quorum, members, qdevice } = this.electorate;
    return {
      quorate: this.quorate,
      quorum,
      members,
      nodes: nodes.map((node) => ({ ...node })),
      qdevice: { name: this.qdevice.name, votes: qdevice.votes },
      waitingForAll: this.counting.waitingForAll,
      refused: this.refusals.count,
    };
  }

  /**
   * Forming the next ring may take long, and another partition may already have formed its own. So a node whose survivors cannot be
   * quorate loses quorum now.
   */
  ringLeft(survivors: readonly number[]): void {
    this.synchronizing = true;
    this.setSurvivors(survivors, this.electorate.members);
  }

  ballot(members: readonly number[]): Ballot {
    const { twoNode, device, votesById } = this.options;
    const ballot = this.electorate.ballot(members, votesById);
    if (twoNode) return { ...ballot, obstacle: 'two_node is set' };
    return device.canOperate === undefined ? ballot : { ...ballot, obstacle: 'a quorum device is configured' };
  }

  checkDeparture(departure: Departure): DepartureAnswer {
    if (this.synchronizing) return { obstacle: 'the votes are being counted' };
    return checkVotes(departure, this.electorate, this.options, this.quorate, this.dependencies.logger);
  }

  quorumRules(): QuorumRules {
    const { votesById, votes, expectedVotes, twoNode, tieBreaker, allowDownscale, device } = this.votersOptions();
    const hasDevice = device.canOperate !== undefined || this.qdevice.registered;
    const rule = readDeviceRule(this.dependencies.map);
    return {
      votes: this.successors !== undefined || votesById.has(this.us.nodeId) ? votesById : new Map(),
      ownVotes: votes,
      expectedVotes,
      disjoint: twoNode || hasDevice || tieBreaker.kind !== 'none' || this.lastManStanding || allowDownscale,
      quorumVotes: this.electorate.fewestQuorateVotes(hasDevice, true),
      // A restarted node knows no lowest or highest member.
      restartQuorumVotes: this.electorate.fewestQuorateVotes(hasDevice, tieBreaker.kind === 'list'),
      tieBreaker: {
        by: twoNode && (votesById.size || expectedVotes) <= 2 ? 'fencing' : rule.isExclusive ? 'device' : 'node',
        rankOf: (nodeId) => tieRank(hasDevice ? rule.tieBreaker : tieBreaker, nodeId),
        ...(rule.isExclusive && { device: this.qdevice }),
      },
      voting: () => this.voting(),
    };
  }

  get deviceSettings(): DeviceSettings | undefined {
    return readDeviceSettings(this.dependencies.map, this.options);
  }

  private voting(): LiveVoting {
    const { electorate, qdevice, polls, options } = this;
    const settings = [this.deviceSettings, qdevice.registered ? polls.settings : undefined].flatMap((one) => one ?? []);
    const votes = new Map(electorate.present.map((node) => [node.nodeId, node.votes]));
    return {
      ...votingOf(options, settings, electorate.qdevice.votes),
      current: { votes, expectedVotes: this.us.expectedVotes },
      deviceVote: { since: qdevice.votesSince, isReliable: qdevice.votesSince < Infinity && polls.isReliable },
    };
  }

  syncInit(_transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    const { electorate } = this;
    this.synchronizing = true;
    this.sentInSync = 0;
    if (members.length > 1) this.us.flags &= ~NodeFlag.FIRST;
    const gone = electorate.members.filter((nodeId) => !members.includes(nodeId));
    for (const nodeId of gone) {
      const node = electorate.find(nodeId);
      if (node) node.state = NodeState.DEAD;
    }
    if (this.lastManStanding) this.startLastManWindow(members.length, gone.length > 0);
    electorate.previousMembers = electorate.members;
    electorate.members = members;
    this.ringId = ringId;
    this.qdevice.ringChanged();
    this.polls.ringChanged(members.length);
    // The quorum device must learn of the new ring even if synchronization keeps being interrupted.
    this.trackers.sendNodeList(ringId);
    this.setSurvivors(members, electorate.previousMembers);
  }

  syncProcess(): boolean {
    const { ring } = this.dependencies;
    const { name } = this.qdevice;
    const bodies: [number, Uint8Array][] = [
      [RingFn.NODEINFO, nodeInfoBody(this.us)],
      [RingFn.NODEINFO, nodeInfoBody(this.electorate.qdevice)],
    ];
    if (name !== '') bodies.push([RingFn.QDEVICE_REG, qdeviceRegBody(QdeviceOperation.REGISTER, name)]);
    for (; this.sentInSync < bodies.length; this.sentInSync++) {
      const [fn, body] = bodies[this.sentInSync]!;
      if (!ring.multicast(fn, [body])) return false;
    }
    return !(this.qdevice.registered && this.qdevice.awaited);
  }

  syncActivate(): void {
    this.counting.recalculate(false, false);
    this.synchronizing = false;
    this.reportQuorum();
  }

  syncAbort(): void {
    // The announced votes stay valid, and syncInit starts over.
  }

  /** The current count, for satellites and status reports. */
  get voteCount(): Pick<RemoteCount, 'expected' | 'total' | 'needed' | 'flags'> {
    const { highest, total, flags } = this.clients.countOf(this.us);
    return { expected: highest, total, needed: this.electorate.quorum, flags };
  }

  /** This node's own record. */
  get us(): NodeRecord {
    return this.electorate.us;
  }

  /** Multicasts the votes of a node or of the quorum device. */
  sendNodeInfo(node: NodeRecord): void {
    this.outbox.send(RingFn.NODEINFO, nodeInfoBody(node));
  }

  /** The state last reported. */
  get quorate(): boolean {
    return this.reported.quorate;
  }

  /** Counts the votes of a changed nodelist. All members must call it at the same point in the total order. */
  useVotes(votes: ReadonlyMap<number, number>, expectedVotes: number): void {
    // Also the records of absent nodes: they count again for a moment when their id returns to the ring.
    for (const node of this.electorate.nodes)
      Object.assign(node, { votes: votes.get(node.nodeId) ?? 0, expectedVotes });
    this.options = { ...this.options, votesById: votes, votes: this.us.votes, expectedVotes };
    this.counting.expectVotes(expectedVotes);
  }

  /** Like `useVotes`, and also switches what follows from the nodelist: the device's votes, the tracked votes and the tie breaker. */
  useNodelist(votes: ReadonlyMap<number, number>, expectedVotes: number, deviceVotes: number): void {
    const { electorate, options } = this;
    const hasDevice = options.device.canOperate !== undefined;
    // corosync-qdevice lists a deleted node until the reload, and with ffsplit it exits if that node has no vote.
    for (const node of electorate.nodes)
      Object.assign(node, { votes: votes.get(node.nodeId) ?? (hasDevice ? node.votes : 0), expectedVotes });
    if (hasDevice) electorate.qdevice.votes = deviceVotes;
    const tieBreaker = (electorate.rules.tieBreaker = tieBreakerFor(this.fixed, options.waitForAll, votes));
    this.options = { ...options, votesById: votes, votes: this.us.votes, expectedVotes, tieBreaker };
    // The window of an earlier departure would expect a vote from each member, also from a joining one.
    this.lastManTimer.stop();
    this.counting.lowerBarrier(expectedVotes);
    this.counting.expectVotes(expectedVotes);
  }

  /** Takes a removed node out of the tie breaker's list and the tracked votes, as a start with the edited file would. */
  forget(nodeId: number, expectedVotes: number): void {
    const { options, electorate } = this;
    this.fixed = { ...this.fixed, tieBreaker: withoutNode(this.fixed.tieBreaker, nodeId) };
    this.options = { ...options, tieBreaker: withoutNode(options.tieBreaker, nodeId) };
    electorate.rules.tieBreaker = this.options.tieBreaker;
    if (this.counting.lowerBarrier(expectedVotes)) this.readAgain();
  }

  /** Has the durable services follow this nodelist, without this node as a voter. Its vote for quorum stays. */
  leaveVoters(successors: ReadonlyMap<number, number> | undefined): void {
    this.successors = successors;
  }

  hasDeviceVote(member: number): boolean {
    return ((this.electorate.find(member)?.flags ?? 0) & NodeFlag.QDEVICE_CAST_VOTE) !== 0;
  }

  private votersOptions(): VotequorumOptions {
    const { options, successors } = this;
    if (successors === undefined) return options;
    const tieBreaker = tieBreakerFor(this.fixed, options.waitForAll, successors);
    return { ...options, votesById: successors, votes: 0, tieBreaker };
  }

  setMasterWins(allow: boolean): void {
    this.qdevice.setMasterWins(allow);
    this.counting.setMasterWins(allow);
  }

  /** During synchronization the report is deferred to its end. */
  private quorateChanged(): void {
    if (!this.synchronizing) this.reportQuorum();
  }

  private reportQuorum(): void {
    this.publish({ quorate: this.counting.quorate, members: this.electorate.members, ringId: this.ringId });
  }

  private publish(report: QuorumReport): void {
    this.reported = report;
    this.dependencies.report(report);
    this.trackers.sendQuorum(report.quorate);
  }

  private setSurvivors(survivors: readonly number[], before: readonly number[]): void {
    this.survivors = survivors;
    this.previousMembers = before;
    this.loseIfTooFew();
  }

  /**
   * Quorum is lost as soon as the survivors cannot have it. This does not wait for synchronization, which can be interrupted
   * repeatedly while a quorate partition takes over this side's resources.
   */
  private loseIfTooFew(): void {
    const { reported, survivors, previousMembers, electorate, ringId } = this;
    if (!reported.quorate || electorate.wouldSuffice(survivors, previousMembers)) return;
    const reason = `node ${withName(this.us.nodeId, this.dependencies.logger)} lost quorum: there are too few votes on ${nodeList(survivors, this.dependencies.logger)}`;
    this.dependencies.logger.log('notice', `${reason}. It returns when a ring has enough votes`);
    // New nodes become members only after synchronization.
    const members = electorate.members.filter((node) => reported.members.includes(node));
    // corosync-quorumtool expects a votequorum node list and quorum event for each quorum event, and shows stale data if one is
    // missing.
    this.trackers.sendNodeList(ringId);
    this.publish({ quorate: false, members, ringId, interim: true });
  }

  private deviceChanged(): void {
    this.sendNodeInfo(this.us);
    if (this.synchronizing) this.loseIfTooFew();
  }

  private nodeInfo(message: MessageView, sender: number): void {
    const nodeId = message.u32(16);
    const votes = message.u32(20);
    const expectedVotes = message.u32(24);
    const flags = message.u32(28);
    if (nodeId === QDEVICE_NODE_ID) {
      this.qdeviceVotes(votes, sender);
      return;
    }
    const { electorate, us } = this;
    const known = electorate.find(nodeId);
    const node = known ?? electorate.add(nodeId);
    if (!node)
      throw new MalformedMessage(
        `node ${withName(nodeId, this.dependencies.logger)} exceeds the maximum number of ring members`,
      );
    const before = { ...node };
    const leaving = (flags & NodeFlag.LEAVING) !== 0;
    const theyAreQuorate = (flags & NodeFlag.QUORATE) !== 0;
    // This node's own message may be older than its device's last request.
    node.flags = node === us ? (flags & ~DEVICE_FLAGS) | (us.flags & DEVICE_FLAGS) : flags;
    node.votes = votes;
    node.state = leaving ? NodeState.LEAVING : NodeState.MEMBER;
    // An inquorate node adopts the expected votes of a quorate one.
    const adopt = !this.counting.quorate && theyAreQuorate;
    if (adopt) us.expectedVotes = expectedVotes;
    node.expectedVotes = theyAreQuorate || this.options.expectedVotesTracking ? expectedVotes : us.expectedVotes;
    if (this.lastManStanding && votes > 1) {
      this.dependencies.logger.log(
        'warning',
        `node ${withName(nodeId, this.dependencies.logger)} has ${votes} votes: last_man_standing works only if every node has one, and is disabled`,
      );
      this.lastManStanding = false;
      this.lastManTimer.stop();
    }
    const first = (flags & NodeFlag.FIRST) !== 0;
    if (!known || node === us || first || differs(before, node)) {
      this.counting.recalculate(adopt || leaving, leaving);
    }
    this.counting.stopWaitingLike(node.flags);
  }

  private qdeviceVotes(votes: number, sender: number): void {
    const { electorate } = this;
    const from = electorate.find(sender);
    if (!from)
      throw new MalformedMessage(
        `node ${withName(sender, this.dependencies.logger)} announced its quorum device before its own votes`,
      );
    const before = electorate.qdevice.votes;
    const adopt = !this.counting.quorate && (from.flags & NodeFlag.QUORATE) !== 0;
    electorate.qdevice.votes = adopt ? votes : Math.max(before, votes);
    if (electorate.qdevice.votes !== before) this.counting.recalculate(false, false);
  }

  private reconfigure(message: MessageView): void {
    const { counting } = this;
    const nodeId = message.u32(16);
    const value = message.u32(20);
    const parameter = message.u8(24);
    if (parameter === Reconfigure.EXPECTED_VOTES) {
      counting.expectVotes(value);
    } else if (parameter === Reconfigure.NODE_VOTES) {
      const node = this.electorate.find(nodeId);
      if (!node) return;
      node.votes = value;
      counting.recalculate(true, false);
    } else if (parameter === Reconfigure.CANCEL_WAIT_FOR_ALL) {
      counting.waitingForAll = false;
      this.dependencies.logger.log('info', `wait_for_all_status reset by user on node ${nodeId}.`);
      counting.recalculate(false, false);
    }
  }

  private qdeviceReg(message: MessageView, sender: number): void {
    const { qdevice } = this;
    const operation = message.u32(16);
    const name = textAt(message, 20, QDEVICE_NAME_BYTES);
    if (operation === QdeviceOperation.UNREGISTER) {
      const inUse = this.electorate.present.some((node) => (node.flags & NodeFlag.QDEVICE_REGISTERED) !== 0);
      if (!inUse) qdevice.name = '';
      return;
    }
    if (operation !== QdeviceOperation.REGISTER) return;
    const client = qdevice.registering;
    // This node's own name is also delivered in each synchronization, without a pending registration.
    if (sender !== this.us.nodeId || qdevice.registered || !client) {
      if (sender !== this.us.nodeId && qdevice.name === '') qdevice.name = name;
      return;
    }
    if (qdevice.name === '') qdevice.name = name;
    const ours = qdevice.name === name;
    if (ours) {
      this.us.flags |= NodeFlag.QDEVICE_REGISTERED;
      this.sendNodeInfo(this.us);
      this.sendNodeInfo(this.electorate.qdevice);
    }
    qdevice.registering = undefined;
    client.respond([response(ResponseId.STATUS, ours ? CsErrorCode.OK : CsErrorCode.ERR_EXIST).bytes]);
  }

  private qdeviceRenamed(message: MessageView): void {
    const oldName = textAt(message, 16, QDEVICE_NAME_BYTES);
    const newName = textAt(message, 16 + QDEVICE_NAME_BYTES, QDEVICE_NAME_BYTES);
    if (this.qdevice.name === oldName) this.qdevice.name = newName;
  }

  private startLastManWindow(members: number, someLeft: boolean): void {
    const { quorum, rules } = this.electorate;
    const shrunk = members >= quorum && someLeft;
    const tied = members <= quorum && rules.tieBreaker.kind !== 'none' && this.electorate.hasLowest();
    if (shrunk || tied) this.lastManTimer.start(this.options.lastManStandingWindowMs);
  }

  private lastManWindowPassed(): void {
    // The membership is certain only after synchronization: an isolated node must not take itself for the whole cluster.
    if (this.synchronizing) this.lastManTimer.start(this.options.lastManStandingWindowMs);
    else if (this.quorate) this.counting.recalculate(true, true);
  }

  private configureQdevice(): void {
    const { device } = this.options;
    this.qdevice.timeoutMs = device.timeoutMs;
    this.qdevice.syncTimeoutMs = device.syncTimeoutMs;
    if (device.canOperate === undefined) return;
    this.qdevice.canOperate = device.canOperate;
    this.counting.publish('qdevice_can_operate', Number(device.canOperate), ValueType.U8);
  }

  /** A reload changes the keys one by one, so they are read only after it has succeeded. */
  private configurationKeyChanged(key: string): void {
    const { map } = this.dependencies;
    if ((map.u8(RELOADING) ?? 0) !== 0) return;
    const reloadStatus = map.number('config.reload_status', ValueType.I32);
    if (key === RELOADING && reloadStatus !== undefined && reloadStatus !== CsErrorCode.OK) return;
    if (key === CANCEL_WAIT_FOR_ALL) {
      if ((map.u8(key) ?? 0) === 0) return;
      map.setNumber(key, ValueType.U8, 0);
      this.outbox.send(RingFn.RECONFIGURE, reconfigureBody(Reconfigure.CANCEL_WAIT_FOR_ALL, this.us.nodeId, 0));
      return;
    }
    this.readAgain();
  }

  private readAgain(): void {
    const { map, logger } = this.dependencies;
    const { us } = this;
    const before = { ...us };
    const reading = readOptions(map, { fixed: this.fixed, deviceRegistered: this.qdevice.registered });
    if (reading) {
      for (const problem of reading.problems) logger.log('crit', formatProblem(problem));
      this.options = reading.options;
      this.counting.apply(reading.options);
      this.counting.publishTieBreaker(reading.options);
      this.configureQdevice();
    } else {
      logger.log(
        'crit',
        'neither a nodelist nor quorum.expected_votes is configured: votequorum keeps its previous settings',
      );
    }
    this.sendNodeInfo(us);
    this.sendNodeInfo(this.electorate.qdevice);
    const reconfigure = (parameter: number, value: number): void =>
      this.outbox.send(RingFn.RECONFIGURE, reconfigureBody(parameter, us.nodeId, value));
    if (us.votes !== before.votes) reconfigure(Reconfigure.NODE_VOTES, us.votes);
    if (us.expectedVotes !== before.expectedVotes) reconfigure(Reconfigure.EXPECTED_VOTES, us.expectedVotes);
  }
}

const RELOADING = 'config.totemconfig_reload_in_progress';
const CANCEL_WAIT_FOR_ALL = 'quorum.cancel_wait_for_all';

function differs(a: NodeRecord, b: NodeRecord): boolean {
  return a.votes !== b.votes || a.expectedVotes !== b.expectedVotes || a.flags !== b.flags || a.state !== b.state;
}

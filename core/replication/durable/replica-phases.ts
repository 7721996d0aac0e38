import { withName } from '../../base/node-list.js';
import type { Configuration, MessageReceiver, RingId } from '../../base/ring.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { bodyOf } from '../../client/protocol/packet.js';
import type { LogLimits } from '../storage/durable-log.js';
import { isOtherHalf, mayGoOn } from './authority.js';
import { ELECTING, SERVING } from './availability.js';
import type { EntryCopies } from './direct/entry-copies.js';
import { elect, type Plan } from './election.js';
import { EpochMessages } from './epoch-messages.js';
import { ObservedEpoch } from './epoch-view.js';
import type { Epoch } from './epoch.js';
import { isDamaged } from './founding.js';
import { joinEpoch } from './join-epoch.js';
import { Round } from './messages.proto.js';
import { withAcknowledged } from './old-copies.js';
import { createParts, type PhaseControl, type ReplicaParts } from './replica-parts.js';
import { beginLeaseWithoutDisks, exclusionOf, isMemberOf, takeReports } from './round-result.js';
import type { DurableService } from './service.js';
import { needsOperator } from './status.js';
import { withWitness } from './voters.js';
import { Fn, decodeReport, type Report } from './wire.js';

/** The interval at which the configuration is compared with the last report. Unanimous voters also wait for a vote or a proof. */
const CHECK_MS = 1000;
const UNANIMOUS_CHECK_MS = 250;

type Handlers = Record<(typeof Fn)[keyof typeof Fn], (body: Uint8Array, sender: number) => void>;

/** The host numbers the receivers by their position. The values of `Fn` have no gap, and an object lists integer keys ascending. */
function receiversOf(handlers: Handlers): MessageReceiver[] {
  return Object.values(handlers).map((handle) => (message, sender) => handle(bodyOf(message), sender));
}

/**
 * In a round, each member multicasts a report on its log, and all compute the same election from the reports. A successful election
 * begins an epoch, in which the log grows.
 *
 * | from | event | to |
 * | --- | --- | --- |
 * | electing | the round's reports allow an epoch with this node | joining |
 * | electing | the reports allow none, or one without this node | excluded |
 * | joining | this node has applied all that is committed, which includes the epoch's first entry | serving |
 * | any | the ring ends, or a member's `RESTART` is delivered | electing |
 */
type Phase<S> =
  | { readonly name: 'electing'; readonly epoch?: never }
  /** `observed` follows the others' epoch, if they have one, so that this node can tell whether a member may be stopped. */
  | { readonly name: 'excluded'; readonly epoch?: never; readonly observed: ObservedEpoch | undefined }
  /** The node promises, fetches what it lacks and stores entries. Its state may be outdated, so its clients wait. */
  | { readonly name: 'joining'; readonly epoch: Epoch<S> }
  /** The state has every change of earlier epochs. Clients are served, unless a verdict or a divergence forbids it. */
  | { readonly name: 'serving'; readonly epoch: Epoch<S> };

/** Takes one node through the rounds and epochs of a service. README.md describes the protocol. */
export class ReplicaPhases<S> implements PhaseControl<S> {
  readonly parts: ReplicaParts<S>;
  /** The handlers of the ring functions, from `Fn.REPORT` on. */
  readonly messages: readonly MessageReceiver[];
  /** This node has sent a `RESTART` for the current round, so the phase is about to return to `electing`. */
  hasRequestedRound = false;
  private phase: Phase<S> = { name: 'electing' };
  /** Repeats on the ring the entries that the last epoch's leader has sent directly, until the next election. */
  private entryCopies: EntryCopies<S> | undefined;
  /** By the last round's reports, some node has or may have data of a program. Only then does an outage need the operator. */
  private isReportedAsUsed = false;

  constructor(context: PluginContext, service: DurableService<S>, limits: Partial<LogLimits>) {
    this.parts = createParts(context, service, limits, this);
    const ofEpoch = new EpochMessages(this.parts, this);
    this.messages = receiversOf({
      [Fn.REPORT]: (body, sender) => this.onReport(body, sender),
      [Fn.RESTART]: (body) => this.onRestart(Round.decode(body)),
      [Fn.PROMISED]: (body, sender) => ofEpoch.onPromised(body, sender),
      [Fn.ENTRY]: (body, sender) => ofEpoch.epochOf(body)?.onEntry(body, sender),
      [Fn.ACK]: (body, sender) => ofEpoch.onAcknowledgement(body, sender),
      [Fn.BARRIER]: (body, sender) => ofEpoch.onBarrier(body, sender),
      [Fn.FETCH]: (body, sender) => ofEpoch.onFetch(body, sender),
      [Fn.PART]: (body, sender) => ofEpoch.onPart(body, sender),
      [Fn.LEAD]: (body, sender) => ofEpoch.epochOf(body)?.direct?.onLead(body, sender),
      [Fn.DATAGRAM]: (body, sender) => ofEpoch.epochOf(body)?.direct?.links.receive(body, sender),
      [Fn.COPY]: (body) => this.entryCopies?.receive(body),
    });
  }

  get epoch(): Epoch<S> | undefined {
    return this.phase.epoch;
  }

  get observed(): ObservedEpoch | undefined {
    return this.phase.name === 'excluded' ? this.phase.observed : undefined;
  }

  get isServing(): boolean {
    return this.phase.name === 'serving';
  }

  /** Some node has or may have data of a program. */
  get isUsed(): boolean {
    return this.isReportedAsUsed || this.parts.copy.machine.isUsed;
  }

  // The end of a round.

  /** In a transitional configuration the sides of a partition may deliver different messages, so the epoch ends before it. */
  endRing({ members }: Configuration): void {
    this.parts.rounds.endRing();
    this.endRound();
    this.parts.candidacy.endAcceptance('the membership has changed; check chorale status, and try again');
    this.keepOnly(members);
  }

  /** Reports the loss at once if the survivors cannot go on, because the others may soon do so. */
  keepOnly(survivors: readonly number[]): void {
    const { copy, epochLease, verdicts } = this.parts;
    const voters = copy.machine.start?.voters;
    const has = (node: number): boolean => survivors.includes(node);
    copy.isRingForming = true;
    epochLease.keepOnly(survivors);
    // Unless the survivors block them, the absent voters can begin an epoch. Where quorum or its device decides, `followQuorum` reports.
    const isCutOff = voters && !mayGoOn(voters, has) && !isOtherHalf(withWitness(voters), epochLease.stoppedVoter);
    if (isCutOff && verdicts.hasAuthority) verdicts.loseQuorum();
    this.updateAvailability();
  }

  followQuorum(): void {
    const { context, candidacy, verdicts } = this.parts;
    if (!context.quorum.quorate) {
      verdicts.loseQuorum();
      // Only a new round lifts the verdict, however soon quorum returns.
      if (candidacy.reported?.quorate === true) this.requestRound();
    }
    this.requestRoundIfOutdated();
    this.updateAvailability();
  }

  /** An election holds only for the reports that it was made from, so a node whose report would now differ asks for another. */
  requestRoundIfOutdated(): void {
    if (this.parts.candidacy.isOutdated(this.epoch !== undefined)) this.requestRound();
  }

  offerChanged(): void {
    this.parts.code!.offerChanged();
    this.requestRound();
  }

  requestRound(): void {
    const { rounds, outbox } = this.parts;
    if (this.hasRequestedRound || rounds.current === undefined) return;
    this.hasRequestedRound = true;
    outbox.send(Fn.RESTART, Round.encode(rounds.current));
  }

  /** Several members may ask at once. The first request ends the round, so the others name an old one and are ignored. */
  private onRestart(round: Round): void {
    const { rounds, outbox, candidacy } = this.parts;
    if (!rounds.isCurrent(round)) return;
    // Direct entries whose frames precede this message must enter the log before the epoch closes its links.
    if (this.entryCopies !== undefined) this.epoch?.direct?.takeArrived();
    this.endRound();
    rounds.next();
    // The entries that a member may lack go ahead of the report, so that all members have them when the election begins.
    this.entryCopies?.sendBeforeReport((copy) => {
      outbox.send(Fn.COPY, copy);
      return true;
    });
    outbox.send(Fn.REPORT, candidacy.report());
    this.updateAvailability();
  }

  /** The transition from any phase to `electing`. */
  private endRound(): void {
    const { divergence, departures, candidacy, outbox, requests } = this.parts;
    this.epoch?.close();
    this.entryCopies?.endRound();
    divergence.endEpoch();
    departures.agreed.endRound();
    this.phase = { name: 'electing' };
    candidacy.reported = undefined;
    this.hasRequestedRound = false;
    outbox.forget();
    requests.proposals.close();
    requests.probes.close();
    requests.reads.close();
  }

  // The election. A ring's first round is part of its synchronization.

  syncInit(members: readonly number[], ringId: RingId): void {
    this.parts.rounds.beginRing(ringId, members);
  }

  syncProcess(): boolean {
    const { context, candidacy } = this.parts;
    if (this.entryCopies?.sendBeforeReport() === false) return false;
    return context.ring.multicast(Fn.REPORT, [candidacy.report()]);
  }

  syncActivate(): void {
    this.parts.copy.isRingForming = false;
    this.decide();
  }

  private onReport(body: Uint8Array, sender: number): void {
    const isRoundComplete = this.parts.rounds.add(decodeReport(body), sender);
    if (isRoundComplete) this.decide();
  }

  /** The transition from `electing` to `joining` or `excluded`. The reports are ordered messages, so all members reach the same outcome. */
  private decide(): void {
    const { parts } = this;
    const { context, service, rounds, candidacy, verdicts, code } = parts;
    this.entryCopies?.close();
    this.entryCopies = undefined;
    const all = takeReports(parts);
    const reports = code?.choose(all) ?? all;
    const elected =
      reports.length > 0 ? elect(service.name, rounds.ringMembers, reports, context.log) : code!.exclusion;
    const outcome = code?.complete(elected) ?? elected;
    const takesPart = reports.some(({ member }) => member.node === context.nodeId);
    const plan = 'epoch' in outcome ? outcome : undefined;
    const before = verdicts.onClients;
    const hadNoVerdict = (verdicts.onLease ?? SERVING) === SERVING;
    verdicts.withoutDisks = takesPart ? beginLeaseWithoutDisks(parts, reports, plan !== undefined) : undefined;
    this.isReportedAsUsed = all.some(
      (one) => one.used || isDamaged(one) || (plan === undefined && one.awaited.length > 0),
    );
    candidacy.settleResignation(plan, all);
    if (plan !== undefined && isMemberOf(plan, context.nodeId)) this.join(plan, reports);
    else verdicts.onClients = takesPart ? exclusionOf(parts, outcome, reports) : code!.exclusion;
    // Quorum may have been lost since this node's report.
    if (!context.quorum.quorate) verdicts.loseQuorum();
    if (this.phase.name === 'electing') this.phase = { name: 'excluded', observed: plan && new ObservedEpoch(plan) };

    const verdict = verdicts.onClients;
    const epoch = this.epoch ?? this.observed;
    parts.departures.agreed.decided({ ringMembers: rounds.ringMembers, reports, epoch, verdict });
    // Too few nodes run the service for it ever to have had an epoch, so nothing may wait for the lease that an epoch gives.
    if (verdict?.reason === 'too-few-members' && reports.every(({ voters }) => voters.length === 0))
      parts.epochLease.isSupported = false;
    if (verdicts.onLease?.awaitsFencing && hadNoVerdict) verdicts.beginFencingTime();
    if (verdict !== undefined && verdict.text !== before?.text && needsOperator(verdict, this.isReportedAsUsed))
      context.log.log(
        'warning',
        `Service ${service.name} is unavailable on node ${withName(context.nodeId, context.log)}: ${verdict.text}`,
      );
    if (verdict !== undefined && candidacy.reported!.acceptsLoss) candidacy.endAcceptance(verdict.text);
    parts.founding.decided(all, plan !== undefined);
    this.updateAvailability();
  }

  private join(plan: Plan, reports: readonly Report[]): void {
    this.parts.verdicts.onClients = undefined;
    const epoch = joinEpoch(this.parts, this, plan, reports);
    this.phase = { name: 'joining', epoch };
    this.entryCopies = epoch.direct?.copies;
  }

  // The epoch.

  /** Call it when the local copy has advanced. This is the only transition from `joining` to `serving`. */
  followCopy(): void {
    const { epoch, parts } = this;
    const { completed: applied, committed } = parts.copy.machine;
    if (!this.isServing) {
      if (epoch?.isCatchingUp === false && applied >= epoch.first && applied === committed) this.serve(epoch);
      this.requestRoundIfOutdated();
      this.updateAvailability();
    }
    parts.reading.run();
  }

  private serve(epoch: Epoch<S>): void {
    const { requests, epochLease, rounds, copy, candidacy, code, divergence } = this.parts;
    const { proposals, reads, probes } = requests;
    this.phase = { name: 'serving', epoch };
    epochLease.committed(epoch.plan, rounds.ringMembers);
    // In both cases another epoch follows, and the requests wait for that.
    if (epoch.plan.start.nextCode !== undefined || copy.machine.isForeign) {
      proposals.unsent();
      divergence.proceed();
      return code!.epochServes(epoch.plan);
    }
    code?.epochServes(epoch.plan);
    proposals.open(epoch.plan.epoch, epoch.direct?.forwarder);
    reads.open(
      (barrier) => epoch.sendBarrier(barrier),
      () => epoch.direct?.readIndex.mayOverlap() === true,
    );
    probes.open((barrier) => epoch.multicastBarrier(barrier, true));
    if (copy.machine.isUsed) epoch.direct?.choice.used();
    candidacy.endAcceptance(undefined);
    copy.machine.saveForDowngrade();
  }

  // In every phase.

  /** Tells the clients' requests whether they run, wait or fail. */
  updateAvailability(): void {
    const { epoch } = this;
    const { verdicts, divergence, requests, copy, candidacy, reading, handover, departures, cluster } = this.parts;
    if (verdicts.onClients?.state === 'unavailable') divergence.giveUp(verdicts.onClients.text);
    const availability = verdicts.availability(epoch, this.isServing, copy.isLoading);
    verdicts.updateAuthority(availability);
    // After a repair, clients can own something only from the next epoch on.
    const isRejoining = availability === SERVING && candidacy.reported!.hasDiverged;
    const refusal = availability.state === 'unavailable' ? undefined : divergence.refusal;
    const ofCode = availability.state === 'unavailable' ? undefined : this.parts.code?.availability;
    requests.update(
      ofCode ?? refusal ?? (isRejoining ? ELECTING : availability),
      epoch?.canCommit ?? true,
      copy.isLoading,
    );
    reading.run();
    if (handover.isPending) departures.handOver(verdicts.onClients ?? availability, this.epoch, this.isServing);
    cluster.leaseChanged?.();
  }

  /** Does the periodic work, and restarts its timer. */
  tick(): void {
    const { cluster, timer, copy, transfers, founding, candidacy, progress, divergence, handover, verdicts } =
      this.parts;
    const isUnanimous = cluster.rules().disjoint || copy.machine.start?.voters.unanimous;
    const checkMs = isUnanimous ? UNANIMOUS_CHECK_MS : CHECK_MS;
    timer.start(checkMs, checkMs / 2);
    transfers.forgetUnused();
    founding.poll();
    this.epoch?.retryCatchUp();
    if (candidacy.reported !== undefined) progress.announce(copy.diskWork, this.awaitsDisk);
    this.requestRoundIfOutdated();
    if (this.isServing && !this.hasRequestedRound) divergence.proceed();
    if (handover.isPending || verdicts.onLease?.awaitsFencing) this.updateAvailability();
    if (this.phase.name === 'serving' && copy.machine.isUsed) this.recordAcknowledged(this.phase.epoch);
  }

  /** A failing disk repeats its work, which is no progress. */
  private get awaitsDisk(): boolean {
    const { copy, context } = this.parts;
    return (copy.isLoading || this.epoch?.durable.has(context.nodeId) === false) && copy.log.health.state !== 'failing';
  }

  private recordAcknowledged(epoch: Epoch<S>): void {
    const { copy } = this.parts;
    epoch.acknowledgeToAll();
    const sightings = withAcknowledged(copy.metadata.sightings, epoch);
    // A failing disk would only collect the records in memory.
    if (sightings !== undefined && copy.log.health.state === 'ok') copy.store({ sightings });
  }
}

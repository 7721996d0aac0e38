import type { Timer } from '../../base/clock.js';
import { withName } from '../../base/node-list.js';
import type { MessageReceiver, RingId } from '../../base/ring.js';
import { SERVICE_IDS } from '../../base/service-table.js';
import { stays, type Departure, type DepartureAnswer, type ServiceAnswer } from '../../host/contract/departure.js';
import { Outbox } from '../../host/contract/outbox.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import type { PluginHost } from '../../host/loading/plugin-host.js';
import type { ServiceEngine } from '../../host/contract/service-engine.js';
import { bodyOf } from '../../client/protocol/packet.js';
import type { SyncParticipant } from '../../host/sync/participant.js';
import { MAINTENANCE, type DrainObserver, type Maintenance, type StartCheck } from './contract.js';
import { Drain } from './drain.js';
import { Members } from './members.js';
import {
  DrainPhase,
  MemberState,
  Outcome,
  Query,
  Reply,
  Resume,
  StopPhase,
  type DrainRequest,
} from './messages.proto.js';
import { Queries, RING_CHANGES, answersWithout } from './queries.js';
import { Stopping } from './stopping.js';
import { checkStoredStates } from './stored-states.js';
import { Workloads } from './workloads.js';

const Fn = { STATE: 0, OUTCOME: 1, RESUME: 2, QUERY: 3, REPLY: 4 } as const;
const POLL_MS = 200;

/** A command on this node that waits for a drain. */
interface Waiter extends DrainRequest {
  readonly observer: DrainObserver;
  text: string;
}

/** Orders drains and planned stops. The README of this folder describes the protocol. */
export class MaintenanceEngine implements ServiceEngine, SyncParticipant, Maintenance {
  readonly name = MAINTENANCE;
  readonly id = SERVICE_IDS.maintenance;
  readonly priority = 5;
  readonly version = 1;
  readonly sync = this;
  readonly messages: readonly MessageReceiver[];
  readonly members = new Members();
  readonly stopPeers: Stopping;
  private readonly outbox: Outbox;
  private readonly queries: Queries;
  private readonly workloads: Workloads;
  private readonly timer: Timer;
  private readonly drains = new Map<number, Drain>();
  private readonly waiters = new Set<Waiter>();
  private readonly resuming: ((refusal?: string) => void)[] = [];

  constructor(
    readonly context: PluginContext,
    readonly host: () => PluginHost,
    private readonly checkStart?: StartCheck,
  ) {
    const { ring, clock, nodeId } = context;
    this.outbox = new Outbox(ring, true);
    this.queries = new Queries(clock, this.members, context.log, (query) =>
      this.outbox.send(Fn.QUERY, Query.encode(query)),
    );
    this.workloads = new Workloads(() => host().services);
    this.timer = clock.timer(() => this.proceed());
    this.stopPeers = new Stopping(context, this.members, this.queries, () => this.announce());
    const onThisRing =
      <M extends { ring: number }>(
        codec: { decode(bytes: Uint8Array): M },
        handle: (message: M, sender: number) => void,
      ): MessageReceiver =>
      (view, sender) => {
        const message = codec.decode(bodyOf(view));
        if (message.ring === this.members.ring) handle(message, sender);
      };
    this.messages = [
      onThisRing(MemberState, (state, sender) => {
        this.members.states.set(sender, state);
        this.wake();
      }),
      onThisRing(Outcome, (outcome) => this.onOutcome(outcome)),
      (view, sender) => this.onResume(Resume.decode(bodyOf(view)), sender),
      onThisRing(Query, (query, sender) => this.onQuery(query, sender)),
      onThisRing(Reply, (reply, sender) => reply.asker === nodeId && this.queries.onReply(reply, sender)),
    ];
  }

  ask(departure: Departure, done: (answers: readonly ServiceAnswer[]) => void): void {
    this.queries.ask(departure, done);
  }

  drain(node: number, kind: 'stop' | 'removal', observer: DrainObserver, skipsStartCheck = false): () => void {
    const waiter = {
      node,
      isRemoval: kind === 'removal',
      ...(skipsStartCheck && { skipsStartCheck }),
      observer,
      text: '',
    };
    this.waiters.add(waiter);
    this.announce();
    this.timer.start(0);
    return () => void (this.waiters.delete(waiter) && this.announce());
  }

  resume(node: number, done: (refusal?: string) => void): void {
    this.resuming.push(done);
    this.outbox.send(Fn.RESUME, Resume.encode({ node }));
  }

  workloadsAdded(): void {
    const phase = this.drains.get(this.context.nodeId)?.state.phase;
    if (phase !== undefined && phase >= DrainPhase.MOVING) this.workloads.drain();
  }

  /** Without a quorum provider, nothing else objects to an empty cluster. */
  checkDeparture(departure: Departure): DepartureAnswer {
    const { members, context } = this;
    if (!this.stopPeers.isStable) return { obstacle: RING_CHANGES };
    const remaining = members.all.filter((node) => stays(departure, node));
    if (remaining.length > 0) return departure.kind === 'removal' ? this.checkFailedServices(remaining) : {};
    const { votes, ownVotes, expectedVotes } = context.cluster!.rules();
    const hasOthers =
      votes.size > 0 ? [...votes.keys()].some((node) => stays(departure, node)) : expectedVotes > ownVotes;
    if (hasOthers) return { obstacle: 'no other node is on the ring' };
    return { obstacle: 'the cluster has no other node', isPermanent: true };
  }

  stop(): void {
    const cause = `the maintenance service has stopped on node ${withName(this.context.nodeId, this.context.log)}`;
    this.outbox.close();
    // Nobody could end the drain of a node that goes on without this service.
    if (this.stopPeers.phase === StopPhase.RUNNING) for (const drain of this.drains.values()) drain.end();
    this.queries.failAll(cause);
    this.answer(() => true, cause);
    for (const done of this.resuming.splice(0)) done(cause);
  }

  isolated(): void {
    this.stop();
  }

  ringLeft(): void {
    this.members.isStable = false;
  }

  configurationChanged(): void {
    this.members.isStable = false;
  }

  syncInit(transitional: readonly number[], all: readonly number[], { seq }: RingId): void {
    const { members } = this;
    members.ring = seq;
    members.all = all;
    // The members that came along keep their state until they repeat it, so that a planned stop knows them meanwhile.
    for (const node of members.states.keys()) if (!transitional.includes(node)) members.states.delete(node);
    // A drain that is run for another node ends when that node has left: it may restart before it returns.
    for (const node of this.drains.keys()) if (!transitional.includes(node)) this.endDrain(node);
  }

  syncProcess(): boolean {
    return this.context.ring.multicast(Fn.STATE, [this.ownState()]);
  }

  syncActivate(): void {
    const { members } = this;
    for (const [node, { ring }] of members.states) if (ring !== members.ring) members.states.delete(node);
    members.isStable = true;
    this.queries.repeat();
    this.wake();
  }

  syncAbort(): void {
    // Every member repeats its state on the next ring.
  }

  dump(): unknown {
    return Object.fromEntries(this.members.states);
  }

  /** A service that has failed on a departing node cannot answer, so a remaining member has to. */
  private checkFailedServices(remaining: readonly number[]): DepartureAnswer {
    const { ring, nodeId } = this.context;
    const unanswered = this.host().services.find(
      ({ id, ready, durability }) =>
        !ready && durability && !remaining.some((node) => ring.servicesOf?.(node)?.has(id)),
    );
    if (unanswered === undefined) return {};
    return {
      obstacle: `service ${unanswered.name} runs neither on node ${withName(nodeId, this.context.log)}, which stores it, nor on a remaining one`,
    };
  }

  private ownState(): Uint8Array {
    return MemberState.encode({
      ring: this.members.ring,
      stop: this.stopPeers.phase,
      requests: [...this.waiters],
      drains: [...this.drains.values()].map(({ state }) => state),
    });
  }

  private announce(): void {
    this.outbox.send(Fn.STATE, this.ownState());
  }

  private wake(): void {
    if (!this.timer.running && this.members.requests.length + this.drains.size > 0) this.timer.start(0);
  }

  private proceed(): void {
    const { isStable } = this.stopPeers;
    if (isStable) this.runDrains();
    for (const waiter of [...this.waiters]) {
      const text = isStable ? this.members.drains.find(({ node }) => node === waiter.node)?.text : RING_CHANGES;
      if (text && text !== waiter.text) waiter.observer.waiting((waiter.text = text));
    }
    const isBusy = this.waiters.size + this.members.requests.length > 0 || (!isStable && this.drains.size > 0);
    if (isBusy) this.timer.start(POLL_MS);
  }

  private runDrains(): void {
    const { members, drains } = this;
    const { nodeId } = this.context;
    const absence = 'it is not on the ring, so its workloads cannot be moved: see "chorale status"';
    this.answer(({ node, isRemoval }) => !isRemoval && !members.all.includes(node), absence);
    const requests = [
      ...members.requests.filter(({ node }) => node === nodeId),
      ...[...this.waiters].filter(({ node }) => !members.states.has(node)),
    ];
    for (const [node, { state }] of drains) {
      const isKept = state.phase === DrainPhase.DRAINED && members.all.includes(node);
      if (!isKept && !requests.some((request) => request.node === node)) this.endDrain(node);
      else if (node === nodeId && state.phase >= DrainPhase.MOVING) this.workloads.drain();
    }
    for (const { node, isRemoval, skipsStartCheck } of requests) {
      const drain = drains.get(node) ?? this.beginDrain(node);
      if (this.checkStart && node === nodeId && !isRemoval && !skipsStartCheck) drain.requireStart(this.checkStart);
      drain.proceed(isRemoval);
    }
  }

  private beginDrain(node: number): Drain {
    const { members, queries, context } = this;
    const drain = new Drain(node, {
      members,
      queries,
      clock: context.clock,
      names: context.log,
      workloads: node === context.nodeId ? this.workloads : undefined,
      changed: () => this.announce(),
      answered: (isRemoval, refusal) => {
        const outcome = { ring: members.ring, node, isRemoval, ...(refusal !== undefined && { refusal }) };
        this.outbox.send(Fn.OUTCOME, Outcome.encode(outcome));
      },
    });
    this.drains.set(node, drain);
    return drain;
  }

  private endDrain(node: number): void {
    this.drains.get(node)?.end();
    if (this.drains.delete(node)) this.announce();
  }

  private onQuery({ ring, id, nodes, kind, stopping }: Query, asker: number): void {
    const departure: Departure = { nodes, stopping, kind: kind === 'stop' || kind === 'removal' ? kind : 'failure' };
    const answers = answersWithout(this.members.gone, departure, this.context.log, (one) =>
      this.host().checkDeparture(one),
    ).map((answer) => ({ ...answer, catchingUp: [...(answer.catchingUp ?? [])] }));
    const { unloaded, running } = checkStoredStates(this.host(), this.context.nodeId, departure, this.context.log);
    this.outbox.send(Fn.REPLY, Reply.encode({ ring, asker, id, answers: [...answers, ...unloaded], running }));
  }

  private onOutcome({ node, isRemoval, refusal }: Outcome): void {
    // In a transitional configuration the yes may be out of date. The requests stay, and are checked on the next ring.
    if (!this.members.isStable) return;
    const matches = (request: DrainRequest): boolean => request.node === node && request.isRemoval === isRemoval;
    if (!this.members.requests.some(matches)) return;
    this.context.log.log(
      'notice',
      `Node ${withName(node, this.context.log)} ${refusal === undefined ? 'is drained' : `is not drained: ${refusal}`}`,
    );
    if (refusal !== undefined && this.drains.get(node)?.state.phase !== DrainPhase.DRAINED) this.endDrain(node);
    if (!isRemoval) this.drains.get(node)?.forgetStart();
    this.endRequests(matches, refusal);
  }

  private onResume({ node }: Resume, sender: number): void {
    const { members, context } = this;
    if (members.drains.some((drain) => drain.node === node))
      context.log.log(
        'notice',
        `The drain of node ${withName(node, context.log)} ends at the request of node ${withName(sender, context.log)}`,
      );
    this.endDrain(node);
    this.endRequests(
      (request) => request.node === node,
      `the drain was ended with "chorale node resume" on node ${withName(sender, context.log)}`,
    );
    if (sender !== context.nodeId) return;
    const done = this.resuming.shift();
    if (!members.all.includes(node)) return done?.('it is not on the ring; its drain ends when its daemon restarts');
    // The replies follow the members' new states, so the next command sees those.
    this.queries.ask({ nodes: [], kind: 'stop' }, () => done?.());
  }

  private endRequests(matches: (request: DrainRequest) => boolean, refusal: string | undefined): void {
    for (const state of this.members.states.values()) state.requests = state.requests.filter((one) => !matches(one));
    this.answer(matches, refusal);
  }

  private answer(matches: (request: DrainRequest) => boolean, refusal: string | undefined): void {
    const answered = [...this.waiters].filter(matches);
    for (const waiter of answered) this.waiters.delete(waiter);
    if (answered.length > 0) this.announce();
    for (const { observer } of answered) observer.done(refusal);
  }
}

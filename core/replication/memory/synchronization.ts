import { nodeList, withNames } from '../../base/node-list.js';
import { formatRingId, type RingId } from '../../base/ring.js';
import { finishSteps, oneStep, type Steps } from '../../base/turns.js';
import { stays, type Departure, type DepartureAnswer } from '../../host/contract/departure.js';
import { Backlog } from '../backlog.js';
import { CatchUp } from '../catch-up.js';
import { Fn } from '../engine-wire.js';
import { Join } from '../join.js';
import type { Chunk, Hello } from '../messages.proto.js';
import type { JoinRoles, TransferResult } from '../state-transfer.js';
import { TransferLog } from '../transfer-log.js';
import { NO_STATE } from '../transfer/hellos.js';
import { TransferHolders } from './holders.js';
import { endClients, restoreHandles } from './left-out.js';
import type { MemoryParts } from './parts.js';

/** Takes an engine in memory from the end of one ring to its activation on the next: through the transfer, and a catch-up or a join. */
export class Synchronization<S> {
  readonly catchUp: CatchUp;
  readonly backlog: Backlog;
  /** From the end of a synchronization that has left members without the state, until the next one. */
  join: Join<S> | undefined;
  private readonly holders = new TransferHolders();
  /** Listeners of `whenRoom` that wait for the backlog's end, so that they do not keep the token rotating. */
  private readonly parked: (() => void)[] = [];
  /** The service takes part in a synchronization or a catch-up. */
  private isSynchronizing = false;
  /** The last activation has steps left. */
  private isActivating = false;
  /** Runs of engines that have stopped since the last synchronization began, by node. */
  private readonly stopped = new Map<number, number>();
  private catchUpLog: TransferLog | undefined;

  constructor(private readonly parts: MemoryParts<S>) {
    this.catchUp = new CatchUp(parts.context.ring, parts.turns, () => parts.transfer.current);
    this.backlog = new Backlog(parts.turns, {
      fullChanged: () => this.join?.reportProgress(),
      drained: () => {
        this.unpark();
        this.join?.reportDone();
        parts.copies.proceed();
      },
    });
  }

  get isTransferring(): boolean {
    return this.isSynchronizing || this.backlog.isActive || this.join?.isJoining(this.parts.context.nodeId) === true;
  }

  /** The state lags behind the delivered messages, or this node's own messages have to wait. */
  get isBehind(): boolean {
    return this.catchUp.blocks || this.backlog.isActive;
  }

  /** Requests wait for the state, or for its activation. */
  get isBusy(): boolean {
    return this.isBehind || this.isActivating;
  }

  /** Undefined unless a transfer decides which members have the state. */
  checkDeparture(departure: Departure): DepartureAnswer | undefined {
    if (this.catchUp.frozen)
      return this.holders.checkDeparture(departure, this.parts.transfer.current?.bytes ?? 0, this.parts.context.log);
    if (this.join?.hasJoiners === true) return this.join.checkDeparture((node) => stays(departure, node));
    return this.isTransferring ? { obstacle: 'its state is being synchronized' } : undefined;
  }

  /** A message is handled in the configuration in which it was delivered, or never. */
  configurationEnds(): void {
    const { earlier, turns, quorum, transfer, stored } = this.parts;
    if (earlier.inherited !== undefined && !this.parts.touched)
      turns.inOrder(this.touching(earlier.loadInherited(earlier.inherited)));
    quorum?.configurationEnds();
    if (this.join?.interrupt() === 'abandoned') transfer.abandonJoin();
    this.backlog.drainInOrder();
    const loaded = stored?.configurationEnds();
    if (loaded !== undefined) turns.inOrder(this.touching(earlier.resumeFrom(loaded)));
  }

  begin(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    const { exceptions, quorum, stored, transfer, code } = this.parts;
    this.backlog.finish();
    if (code?.ringBegins() === true) this.discardState();
    this.join = undefined;
    this.stopped.clear();
    this.isSynchronizing = true;
    exceptions?.transferBegins();
    quorum?.ringBegins(transitional);
    stored?.ringBegins(ringId.seq);
    transfer.begin(transitional, members, ringId);
  }

  endTurn(): void {
    const { context, engine, code } = this.parts;
    const transfer = this.parts.transfer.current!;
    const choice = transfer.hellos.codeChoice;
    code?.choose(choice);
    if (choice !== undefined && choice.switching.length > 0) return this.suspend();
    if (transfer.endTurn() === 'finished') return this.activate();
    this.catchUpLog = new TransferLog(context, engine.name, '; its requests wait until that is done');
    this.holders.lineages = transfer.hellos.nodesByLineage;
    this.catchUp.begin();
  }

  onHello(hello: Hello, sender: number): void {
    const { quorum, stale, transfer, laterHolders } = this.parts;
    if (quorum?.isRequired === true) stale.helloArrived(hello, quorum.servedSeq);
    transfer.current?.onHello(hello, sender);
    // An engine that fails before it has received the state must not take that for empty.
    if (!this.parts.touched && hello.lineage !== NO_STATE) laterHolders.last = [sender];
  }

  onChunk(chunk: Chunk, length: number, sender: number): void {
    const { ring } = this.parts.context;
    if (this.join !== undefined) return this.join.receive(chunk, sender);
    const transfer = this.parts.transfer.current;
    if (transfer === undefined) return;
    transfer.onChunk(chunk, length, sender);
    // After a transitional configuration, the next ring's transfer takes over.
    if (!this.catchUp.frozen || (ring.synchronizingAtDelivery ?? ring.synchronizing)) return;
    const { bytes, areAllReady } = transfer;
    if (areAllReady) {
      this.catchUpLog?.ended(bytes);
      this.holders.lineages = transfer.hellos.nodesByLineage;
      return this.activate();
    }
    this.catchUpLog?.progressed(bytes);
    this.catchUp.schedule();
  }

  engineStopped(node: number, run: number): void {
    this.stopped.set(node, run);
    this.join?.engineStopped(node, run);
  }

  discardStaleWrites(wasLeftOut: boolean): void {
    this.catchUp.discard(
      ({ fn, body }) => fn === Fn.OPERATION && this.parts.stale.refusesRetransmission(body, wasLeftOut),
    );
  }

  whenRoom(listener: () => void): void {
    if (this.backlog.isActive || this.parts.code?.role === 'standby') this.parked.push(listener);
    else this.parts.context.ring.whenRoom(listener);
  }

  /** The listener runs after the next activation, or the end of a backlog. */
  park(listener: () => void): void {
    this.parked.push(listener);
  }

  resumeWithoutQuorum(): void {
    const { withoutQuorum } = this.parts.engine.clients;
    for (const listener of withoutQuorum.values()) this.whenRoom(listener);
    withoutQuorum.clear();
  }

  unpark(): void {
    for (const listener of this.parked.splice(0)) this.whenRoom(listener);
  }

  private *touching(steps: Steps): Steps {
    this.parts.touched = true;
    yield* steps;
  }

  /** Leaves the state as it was before this ring's transfer, and skips all messages until the next activation. */
  private suspend(): void {
    const { engine, transfer, code } = this.parts;
    const { clients } = engine;
    transfer.suspend();
    this.isSynchronizing = false;
    this.catchUp.begin();
    // The clients of a node that stands by are disconnected, and must not find their calls applied much later.
    if (code!.role === 'standby') this.catchUp.discard(({ fn }) => fn === Fn.OPERATION);
    if (!code!.isEnding) return;
    // This ring does not confirm a reply that has waited for quorum. A refusal needs no quorum.
    clients.end(clients.unanswered, 'the nodes are switching to other code, so the outcome of a call is unknown');
    if (!clients.hasHeldEvents) clients.release();
    this.resumeWithoutQuorum();
    this.unpark();
  }

  /** The others go on with the result of this transfer. This node records their ring, so that later rings wait for them. */
  private standBy(): void {
    const { context, engine, transfer, quorum, code } = this.parts;
    const result = transfer.current!.result();
    this.suspend();
    this.holders.clear();
    engine.assign({ participants: new Map() });
    code!.standBy(result.participants, result.rejoined?.nodes.includes(context.nodeId) === true);
    quorum?.transferEnded(result);
  }

  private discardState(): void {
    const { engine, expiries, earlier, transfer, quorum } = this.parts;
    engine.assign({ state: engine.stage() });
    expiries.clear();
    earlier.activated();
    this.parts.touched = false;
    transfer.forget();
    quorum?.forget();
    this.catchUp.discard(() => true);
  }

  private activate(): void {
    const { context, stale, copies, stored, quorum, mayCatchUp, engine, turns, code } = this.parts;
    code?.transferEnded();
    if (code?.role === 'standby') return this.standBy();
    const result = this.conclude();
    const { join } = result;
    const { nodeId } = context;
    // The messages that an interrupted fetch has left are older than the state of this synchronization.
    this.backlog.clear();
    // A node that was left out returns through a catch-up, which has skipped all that it had in Totem's send queue.
    this.discardStaleWrites(stale.transferEnded(result));
    copies.transferEnded(result);
    stored?.transferEnded(result.hellos);
    quorum?.transferEnded(result);
    if (join?.joiners.includes(nodeId) === true) this.catchUp.withhold();
    else this.catchUp.end();
    if (join !== undefined) this.beginJoin(result, join);
    this.unpark();
    if (this.backlog.isActive) return;
    // Other engines may rely on the order in which the services are activated.
    if (mayCatchUp && engine.defersMessages()) turns.inOrder(this.adopt(result));
    else finishSteps(this.adopt(result));
    this.isActivating = this.isSynchronizing = true;
    turns.inOrder(
      oneStep(() => {
        this.isActivating = this.isSynchronizing = false;
        copies.proceed();
      }),
    );
  }

  private beginJoin(result: TransferResult<S>, roles: JoinRoles): void {
    const { context, reader: engine, expiries, copies } = this.parts;
    const { backlog, catchUp } = this;
    if (roles.joiners.includes(context.nodeId))
      this.holders.lineages = new Map([
        [NO_STATE, roles.joiners],
        [formatRingId(result.ringId), result.branches[0]!.nodes],
      ]);
    this.join = new Join({
      context,
      engine,
      expiries,
      backlog,
      result,
      roles,
      adoption: () => this.adopt(result),
      joined: (node) => {
        if (node === context.nodeId) catchUp.end();
        expiries.participantsChanged();
        copies.proceed();
      },
    });
  }

  /** Ends the transfer, at the same position in the order on all members. */
  private conclude(): TransferResult<S> {
    const { transfer, stored, context, engine } = this.parts;
    const result = transfer.activate();
    this.isSynchronizing = false;
    this.refuseEmptyStart(result);
    const arrived = result.branches.flatMap(({ nodes }) => nodes);
    // A node that has left with the state of a planned stop still has its snapshot.
    if (stored?.isOnDisk !== true) this.holders.logLostStates(context, engine.name, arrived);
    this.holders.clear();
    const silent = [...engine.participants().keys()].filter(
      (node) => result.members.includes(node) && !result.hellos.has(node),
    );
    if (silent.length > 0) {
      context.log.log(
        'warning',
        `node ${withNames(silent, context.log)} is on the ring but no longer runs service ${engine.name}, so the resources of its clients are ` +
          'released: see chorale status there',
      );
    }
    // An engine that stopped during the transfer had already sent its hello.
    const participants = new Map([...result.participants].filter(([node, { run }]) => this.stopped.get(node) !== run));
    return { ...result, participants };
  }

  /** A bug in `snapshot` isolates each holder in turn. They keep the state, so this node must not serve an empty one meanwhile. */
  private refuseEmptyStart({ branches, members, hellos }: TransferResult<S>): void {
    const { exceptions, laterHolders } = this.parts;
    if (exceptions === undefined || branches.length > 0) return;
    const failed = laterHolders.last.filter((node) => members.includes(node) && !hellos.has(node));
    if (failed.length > 0)
      throw new Error(`${nodeList(failed, this.parts.context.log)} had the state, and failed while it sent it`);
  }

  private *adopt(transferred: TransferResult<S>): Steps {
    const { engine, copies, context, transfer, laterHolders, expiries, exceptions, earlier, quorum, turns } =
      this.parts;
    const keepsState = copies.isStopped(context.nodeId);
    const result = keepsState ? { ...transferred, branches: [], rejoined: undefined } : transferred;
    const { ringId, participants, branches, generation } = result;
    this.holders.clear();
    this.parts.touched ||= branches.length > 0;
    const merged = branches.length > 1;
    const replaced = merged || (branches.length === 1 && result.own === undefined);
    transfer.adopted();
    laterHolders.last = [];
    if (replaced && result.own !== 0)
      endClients(context, engine, engine.clients.unanswered, 'the outcome of a call is unknown');
    engine.assign({ generation });
    if (replaced) {
      const state = merged ? (result.merged ?? engine.merge(branches)) : branches[0]!.state;
      yield* expiries.mergeInSteps(result.deadlines);
      engine.assign({ state });
    }
    this.parts.sequence = result.sequence + 1;
    if (result.rejoined !== undefined) {
      // The agreed limits follow from the participants.
      engine.assign({ participants });
      yield* restoreHandles(context, engine, result.rejoined);
    }
    exceptions?.transferEnded(this.parts.sequence);
    engine.activate({
      ringId,
      participants,
      merged,
      replaced: replaced || earlier.isPending,
    });
    earlier.activated();
    copies.adopted(this.parts.touched, replaced && !merged);
    // The activation may go on in steps, and its replies need quorum too.
    if (quorum !== undefined) turns.inOrder(oneStep(() => quorum.activated(result)));
    const { code } = this.parts;
    if (code !== undefined) turns.inOrder(oneStep(() => code.served(ringId.seq)));
  }
}

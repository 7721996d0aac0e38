import { sameBytes, u32At } from '../base/bytes.js';
import { MalformedMessage } from '../base/message-view.js';
import { nodeList } from '../base/node-list.js';
import { Guarantee } from '../base/ring.js';
import type { MessageReceiver, RingId } from '../base/ring.js';
import { oneStep, finishSteps } from '../base/turns.js';
import type { Steps, Turns } from '../base/turns.js';
import { stays } from '../host/departure.js';
import type { Departure, DepartureAnswer } from '../host/departure.js';
import { Outbox } from '../host/outbox.js';
import type { PluginContext } from '../host/plugin.js';
import type { ServiceRing } from '../host/service-engine.js';
import { turnsOf } from '../host/turns/scheduler.js';
import { bodyOf } from '../protocol/packet.js';
import { CatchUp } from './catch-up.js';
import { Fn, OPERATION_BYTES, OperationField, operationOf } from './engine-wire.js';
import { Expiries } from './expiries.js';
import { Expired, Gone } from './messages.proto.js';
import type { EnginePort, ReplicationMode } from './mode.js';
import type { OwnerId } from './owner.js';
import { encoded } from './snapshot-blocks.js';
import { StateTransfer } from './state-transfer.js';

/** Interval between log lines about a catch-up that is still running. */
const PROGRESS_INTERVAL_MS = 5000;

/** The mode without the option `durable`: messages are applied as they are delivered, and states are merged after a membership change. */
export class MemoryMode<S> implements ReplicationMode {
  readonly ring: ServiceRing;
  readonly expiries: Expiries;
  readonly messages: readonly MessageReceiver[] = [
    (message, sender) => this.onOperation(bodyOf(message), sender),
    (message, sender) => this.onGone(bodyOf(message), sender),
    (message, sender) => this.onExpired(Expired.decode(bodyOf(message)), sender),
    (message, sender) => this.transfer.hello(bodyOf(message), sender),
    (message, sender) => this.onChunk(bodyOf(message), sender),
  ];
  readonly takesChanges = true;
  readonly dropsMalformed = true;
  isTransferring = false;
  /** The number of the last ordered message. */
  sequence = 0;
  private readonly outbox: Outbox;
  private readonly transfer: StateTransfer<S>;
  private readonly catchUp: CatchUp;
  /** Runs of engines that have stopped since the last synchronization began, by node. */
  private readonly stopped = new Map<number, number>();
  private readonly turns: Turns;
  /** The last activation has steps left. */
  private isActivating = false;
  /** This node's announcements of expiries that are not delivered yet. */
  private queuedExpiries = 0;
  private catchUpBegan = 0;
  private progressLogged = 0;
  /** The state may have changed since the engine started empty. */
  private touched = false;
  /** The members of the last catch-up by their state, until the next activation. */
  private lineages = new Map<string, number[]>();

  constructor(
    private readonly context: PluginContext,
    private readonly engine: EnginePort<S>,
    readonly mayCatchUp: boolean,
  ) {
    const { ring, clock } = context;
    const turns = (this.turns = turnsOf(context));
    // For the service, synchronization lasts until it has caught up.
    const synchronizing = { get: () => ring.synchronizing || this.catchUp.blocks || this.isActivating };
    this.ring = Object.create(ring, { synchronizing }) as ServiceRing;
    this.outbox = new Outbox(this.ring, true);
    this.expiries = new Expiries({ ...engine, clock, turns, isQueued: () => this.queuedExpiries > 0 });
    this.transfer = new StateTransfer(context, engine, this);
    this.catchUp = new CatchUp(ring, turns, this.transfer);
  }

  get postponesRequests(): boolean {
    return this.catchUp.blocks;
  }

  get resends(): boolean {
    return this.catchUp.hasSkipped;
  }

  /** The state is empty and has not changed since the engine started. */
  get isUntouched(): boolean {
    return !this.touched && this.isEmpty;
  }

  /** Every participant has the whole state, except during a transfer. */
  checkDeparture(departure: Departure): DepartureAnswer {
    const { engine, context } = this;
    const remains = (node: number): boolean => stays(departure, node);
    if (this.catchUp.frozen) return this.checkCatchUp(remains);
    if (this.isTransferring) return { obstacle: 'its state is being synchronized' };
    const holders = [...engine.participants().keys()];
    if (holders.some(remains)) return {};
    // The status asks about failures often, and a snapshot may be expensive.
    if (!(engine.hasStateToKeep() ?? (this.touched && (departure.kind === 'failure' || !this.isEmpty)))) return {};
    const others = [...(context.cluster?.rules().votes.keys() ?? [])].filter(remains);
    const obstacle = `its state is only in the memory of ${nodeList(holders)}`;
    const isPermanent = others.length > 0 && others.every((node) => context.ring.servicesOf?.(node) !== undefined);
    if (!isPermanent) return { obstacle, losesState: true };
    return { obstacle: `${obstacle}; run the service on another node`, losesState: true, isPermanent };
  }

  submit(parts: readonly Uint8Array[], guarantee: Guarantee, owner: OwnerId): boolean {
    this.engine.clients.known.add(owner);
    return this.ring.multicast(Fn.OPERATION, parts, guarantee);
  }

  originate(kind: keyof typeof Fn, body: Uint8Array, guarantee?: Guarantee): void {
    if (kind === 'EXPIRED') this.queuedExpiries++;
    this.outbox.send(Fn[kind], body, guarantee);
  }

  stop(gone: Uint8Array): void {
    this.outbox.close();
    this.ring.multicast(Fn.GONE, [gone]);
  }

  syncInit(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    this.stopped.clear();
    // A change of the ring can lose a message.
    this.queuedExpiries = 0;
    this.isTransferring = true;
    this.transfer.init(transitional, members, ringId);
  }

  syncProcess(): boolean {
    return this.transfer.process();
  }

  syncActivate(): void {
    if (!this.transfer.needsCatchUp) return this.activate();
    this.context.log.log(
      'notice',
      `Service ${this.engine.name} transfers its state in the background; its requests wait until that is done`,
    );
    this.catchUpBegan = this.progressLogged = this.context.clock.now();
    this.lineages = this.transfer.lineages;
    this.catchUp.begin();
  }

  syncAbort(): void {
    this.transfer.abort();
  }

  private get isEmpty(): boolean {
    const { snapshot, state, stage } = this.engine;
    return sameRecords(encoded(snapshot(state())), encoded(snapshot(stage())));
  }

  /** The holders of each state in the last catch-up. */
  private get holders(): number[][] {
    return [...this.lineages].flatMap(([lineage, nodes]) => (lineage === '' ? [] : [nodes]));
  }

  /** A member uses what it has received only at the end. In a merge, every member lacks something. */
  private checkCatchUp(remains: (node: number) => boolean): DepartureAnswer {
    const { holders } = this;
    const catchingUp = [...(this.lineages.get('') ?? []), ...(holders.length > 1 ? holders.flat() : [])];
    const answer = { catchingUp: catchingUp.sort((a, b) => a - b), progress: this.transfer.bytes };
    const lost = holders.find((nodes) => !nodes.some(remains));
    if (lost === undefined) return answer;
    return { ...answer, obstacle: `its state is still being transferred from ${nodeList(lost)}`, losesState: true };
  }

  private logLostStates(arrived: readonly number[]): void {
    const { log, nodeId } = this.context;
    for (const nodes of this.holders) {
      if (nodes.some((node) => node === nodeId || arrived.includes(node))) continue;
      log.log(
        'error',
        `Service ${this.engine.name} on node ${nodeId} has lost the state of ${nodeList(nodes)}, which left during the ` +
          'transfer. It returns only if that daemon still runs',
      );
    }
    this.lineages = new Map();
  }

  private onOperation(message: Uint8Array, sender: number): void {
    const { engine, catchUp } = this;
    if (message.length < OPERATION_BYTES) throw new MalformedMessage('an operation without its header');
    const guarantee = engine.guaranteeOf(operationOf(message));
    if (guarantee === undefined) throw new MalformedMessage(`there is no operation ${operationOf(message)}`);
    if (catchUp.frozen) {
      if (sender === this.context.nodeId) catchUp.skip(Fn.OPERATION, message, guarantee);
      return;
    }
    // An engine that has stopped may have had messages in flight.
    if (engine.participants().get(sender)?.run !== u32At(message, OperationField.RUN)) return;
    this.touched = true;
    this.transfer.noteQuorum();
    engine.onOperation(message, sender, ++this.sequence);
  }

  private onGone(message: Uint8Array, sender: number): void {
    const { engine, catchUp } = this;
    const gone = Gone.decode(message);
    if (gone.connection === undefined) this.stopped.set(sender, gone.run);
    if (catchUp.frozen) {
      if (sender === this.context.nodeId && gone.run === engine.run) catchUp.skip(Fn.GONE, message, Guarantee.AGREED);
    } else if (engine.onGone(gone, sender)) this.sequence++;
  }

  /** An expiry is announced again until it has been handled. */
  private onExpired(expired: Expired, sender: number): void {
    if (sender === this.context.nodeId && this.queuedExpiries > 0) this.queuedExpiries--;
    if (!this.catchUp.frozen) this.engine.onExpired(expired, ++this.sequence);
  }

  private onChunk(message: Uint8Array, sender: number): void {
    const { ring, clock, log } = this.context;
    this.transfer.chunk(message, sender);
    // After a transitional configuration, the next ring's transfer takes over.
    if (!this.catchUp.frozen || (ring.synchronizingAtDelivery ?? ring.synchronizing)) return;
    const now = clock.now();
    const { bytes, isCaughtUp } = this.transfer;
    if (isCaughtUp || now - this.progressLogged >= PROGRESS_INTERVAL_MS) {
      this.progressLogged = now;
      const amount = `${Math.round(bytes / 1024)} KiB in ${((now - this.catchUpBegan) / 1000).toFixed(1)} s`;
      const verb = isCaughtUp ? 'has transferred' : 'is still transferring';
      log.log('notice', `Service ${this.engine.name} ${verb} its state: ${amount}`);
    }
    if (isCaughtUp) this.activate();
    else this.catchUp.schedule();
  }

  private activate(): void {
    // Other engines may rely on the order in which the services are activated.
    if (this.mayCatchUp && this.engine.defersMessages()) this.turns.inOrder(this.adoptTransfer());
    else finishSteps(this.adoptTransfer());
    this.isActivating = this.isTransferring = true;
    this.turns.inOrder(oneStep(() => (this.isActivating = this.isTransferring = false)));
  }

  private *adoptTransfer(): Steps {
    const result = this.transfer.activate();
    this.isTransferring = false;
    this.catchUp.end();
    this.logLostStates(result.branches.flatMap(({ nodes }) => nodes));
    this.touched ||= result.branches.length > 0;
    const silent = [...this.engine.participants().keys()].filter(
      (node) => result.members.includes(node) && !result.participants.has(node),
    );
    if (silent.length > 0) {
      this.context.log.log(
        'warning',
        `node ${silent.join(', ')} is on the ring but no longer runs service ${this.engine.name}, so the resources of its clients are ` +
          'released: see chorale status there',
      );
    }
    // An engine that stopped during the transfer had already sent its hello.
    const participants = new Map([...result.participants].filter(([node, { run }]) => this.stopped.get(node) !== run));
    const { engine } = this;
    const { ringId, branches, generation } = result;
    const merged = branches.length > 1;
    const replaced = merged || (branches.length === 1 && result.own === undefined);
    engine.assign({ generation });
    if (replaced) {
      const state = merged ? (result.merged ?? engine.merge(branches)) : branches[0]!.state;
      yield* this.expiries.mergeInSteps(result.deadlines);
      engine.assign({ state });
    }
    this.sequence = result.sequence + 1;
    engine.activate({ ringId, participants, merged, replaced });
  }
}

function sameRecords(one: Iterable<Uint8Array>, other: Iterable<Uint8Array>): boolean {
  const others = other[Symbol.iterator]();
  for (const record of one) {
    const { done, value } = others.next();
    if (done === true || !sameBytes(record, value)) return false;
  }
  return others.next().done === true;
}

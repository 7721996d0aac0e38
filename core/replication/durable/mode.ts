import type { Logger } from '../../base/logger.js';
import type { Guarantee, MessageReceiver, RingId } from '../../base/ring.js';
import type { Turns } from '../../base/turns.js';
import { withProviderQuorum } from '../../host/authority/authority.js';
import type { ReadRoom } from '../../host/causal/missing-entries.js';
import { Outbox } from '../../host/contract/outbox.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { RequestPostponed } from '../../host/contract/client-handling.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import { turnsOf } from '../../host/turns/scheduler.js';
import { SaError } from '../../client/protocol/ais/error.js';
import type { Codec } from '../../client/protocol/operations.js';
import { bodyOf } from '../../client/protocol/packet.js';
import type { Expiries } from '../expiries.js';
import { MARK_KEY, Timekeeper } from '../deadlines/timekeeper.js';
import { refusalOf, type ReplyTo } from '../engine-types.js';
import { Fn, OPERATION_BYTES, operationOf } from '../engine-wire.js';
import { Expired, Gone } from '../messages.proto.js';
import type { EnginePort, ReplicationMode } from '../mode.js';
import type { OwnerId } from '../owner.js';
import type { SnapshotRecord } from '../snapshot-blocks.js';
import type { Participant } from '../state-transfer.js';
import type { LogLimits } from '../storage/durable-log.js';
import { Confidential } from './confidential.js';
import { FailedEntries } from './failed-entries.js';
import { Operations, agreedNodes, type AgreedOperations } from './operations.js';
import { Replica } from './replica.js';
import type { DurableService } from './service.js';
import { EntryKind, type EpochStart } from './wire.js';

/** The key of an engine's `DurableMode`. A symbol cannot collide with a member of a subclass. */
export const DURABLE = Symbol.for('chorale.durable');

/** The methods of a `DurableEngine`. */
export interface DurableHooks<S> {
  stableSnapshot(): Iterable<SnapshotRecord<S>> | undefined;
  stateReplaced(): void;
  availabilityChanged(): void;
}

function participantsOf(start: EpochStart | undefined): Map<number, Participant> {
  return new Map(start?.members.map(({ node, run, announcement }) => [node, { run, announcement }]));
}

/** The mode with the option `durable`: messages are applied when the replica has committed them. */
export class DurableMode<S> implements ReplicationMode {
  readonly replica: Replica<S>;
  readonly ring: ServiceRing;
  readonly turns: Turns;
  readonly expiries: Expiries;
  readonly messages: readonly MessageReceiver[];
  readonly postponesRequests = false;
  /** A committed entry cannot be dropped: it is refused, on all nodes alike. */
  readonly dropsMalformed = false;
  /** Ids of the ordered operations that are not logged. */
  readonly volatile = new Set<number>();
  readonly operations: AgreedOperations;
  readonly confidential: Confidential<S>;
  hooks: DurableHooks<S> | undefined;
  /** Set by a SessionEngine: the records that are equal on all nodes. That engine also tells its clients itself when it does not serve. */
  sessions: { digestRecords(): Iterable<Uint8Array> } | undefined;
  /** @internal Set by a SessionEngine: see `DurableService.reorder`. */
  reorder: (() => boolean) | undefined;
  /** The volatile commands so far that take the ring. */
  multicasts = 0;
  private readonly timekeeper: Timekeeper;
  private readonly log: Logger;
  private lastDropped = '';
  private addressee: number | undefined;
  private readonly outbox: Outbox;

  constructor(
    pluginContext: PluginContext,
    private readonly engine: EnginePort<S>,
    limits: Partial<LogLimits> = {},
  ) {
    const context = withProviderQuorum(pluginContext);
    this.ring = context.ring;
    this.turns = turnsOf(context);
    this.log = context.log;
    const operations = (this.operations = new Operations(engine.name, engine.generation));
    this.outbox = new Outbox(this.ring, true);
    // A member that is catching up can announce nothing.
    const rank = (): number =>
      [...engine.participants().keys()].filter((node) => node < context.nodeId && !this.replica.isBehind(node)).length;
    const isQueued = (): boolean => this.replica.requests.proposals.expiries > 0;
    const announcer = { announce: engine.announce, rank, isQueued, turns: this.turns };
    this.timekeeper = new Timekeeper(context, announcer, () => this.replica);
    this.expiries = this.timekeeper.expiries;
    this.confidential = new Confidential(context.exposure, () => engine.state());
    this.replica = new Replica(context, this.service(context, operations), limits);
    const onVolatile: MessageReceiver = (message, sender) => this.onVolatile(bodyOf(message), sender);
    const common = Object.values(Fn).map((fn) => (fn === Fn.OPERATION ? onVolatile : () => undefined));
    this.messages = [...common, ...this.replica.phases.messages];
  }

  get isTransferring(): boolean {
    return this.replica.isRecovering;
  }

  get takesChanges(): boolean {
    return this.replica.requests.takesChanges;
  }

  get isCurrent(): boolean {
    return this.replica.phases.isServing;
  }

  get hasDiverged(): boolean {
    return this.replica.divergenceText !== undefined;
  }

  /** @internal */
  get readRoom(): ReadRoom | undefined {
    return this.replica.causal?.readRoom;
  }

  submit(parts: readonly Uint8Array[], guarantee: Guarantee, owner: OwnerId, call: number): boolean {
    if (this.volatile.has(operationOf(parts[0]!))) return this.ring.multicast(Fn.OPERATION, parts, guarantee);
    const refusal = this.unsupported(parts[0]!);
    if (refusal !== undefined) throw new SaError('ERR_NOT_SUPPORTED', refusal);
    this.replica.requests.change(parts, { owner, call });
    this.engine.clients.known.add(owner);
    return true;
  }

  originate(kind: keyof typeof EntryKind, body: Uint8Array): void {
    const { direct } = this.replica;
    if (kind !== 'OPERATION' || !this.volatile.has(operationOf(body))) this.propose(EntryKind[kind], body);
    else if (this.addressee !== undefined && direct?.hasLeader) direct.sendOperation(this.addressee, body);
    else {
      this.multicasts++;
      this.outbox.send(Fn.OPERATION, body);
    }
  }

  /** Whether the ring has accepted so many of `multicasts`. */
  hasMulticast(count: number): boolean {
    return this.multicasts - this.outbox.length >= count;
  }

  /**
   * Names the node that waits for the commands of `originate`. It learns first of a logged one's commit. A volatile one may reach only
   * that node, outside the ring's order, and may be lost when the epoch ends.
   */
  addressTo(node: number | undefined, originate: () => void): void {
    this.addressee = node;
    try {
      originate();
    } finally {
      this.addressee = undefined;
    }
  }

  stop(gone: Uint8Array): void {
    this.outbox.close();
    this.replica.direct?.stop();
    this.propose(EntryKind.GONE, gone);
  }

  syncInit(_transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    this.replica.phases.syncInit(members, ringId);
  }

  syncProcess(): boolean {
    return this.replica.phases.syncProcess();
  }

  syncActivate(): void {
    this.replica.phases.syncActivate();
  }

  read(to: ReplyTo, run: () => void): void {
    const guarded = (): void => {
      try {
        run();
      } catch (thrown) {
        this.engine.clients.fail(to, refusalOf(thrown));
      }
    };
    this.replica.requests.read(guarded, (error, cause) => this.engine.clients.refuse(to, error, cause), to.owner);
  }

  /** Proposes a change that no client waits for. What a handler proposed before a restart is not proposed again in the replay. */
  propose(kind: EntryKind, body: Uint8Array): void {
    const { requests, isReplaying } = this.replica;
    // An expiry is announced again until it has been applied.
    if (isReplaying || (kind === EntryKind.EXPIRED && !(requests.mayServe && requests.takesChanges))) return;
    // Messages that a node derives from a diverged state must not reach the others.
    if (kind === EntryKind.OPERATION && this.replica.divergenceText !== undefined) return;
    const refusal = kind === EntryKind.OPERATION ? this.unsupported(body) : undefined;
    if (refusal !== undefined) return this.dropped(refusal);
    requests.proposals.add(kind, [body], undefined, this.addressee);
  }

  dropped(refusal: string): void {
    if (refusal !== this.lastDropped)
      this.log.log('warning', `The engine's own commands are dropped, because ${refusal}`);
    this.lastDropped = refusal;
  }

  offerChanged(): void {
    this.replica.phases.offerChanged();
  }

  served(operation: number): void {
    this.operations.own.operations.push(operation);
  }

  /** A state that has diverged is not readable, and one that is being restored or that a message has overtaken is not readable yet. */
  checkReadable(): void {
    const refusal = this.replica.divergenceText;
    if (refusal !== undefined && this.sessions === undefined)
      throw new SaError('ERR_TRY_AGAIN', `service ${this.engine.name} is unavailable: ${refusal}`);
    const room = this.sessions === undefined ? this.readRoom : undefined;
    if (room?.isOutOfReach) throw new SaError(...this.replica.requests.refusal);
    if (room !== undefined) throw new RequestPostponed(room);
  }

  /** This node's handler of a volatile operation gives the reply, and may read the state. It needs no quorum. */
  checkOrdered(operation: number): void {
    if (this.sessions !== undefined || !this.volatile.has(operation) || !this.replica.causal?.isStarting) return;
    const room = this.readRoom!;
    if (!room.isOutOfReach) throw new RequestPostponed(room);
  }

  /** A replay has to reproduce the reply. */
  replied<R>(codec: Codec<R>, reply: R): void {
    try {
      this.replica.currentEntry.replied(codec.encode(reply));
    } catch {
      // A reply that is not sent from this node need not be valid.
    }
  }

  private onVolatile(body: Uint8Array, sender: number): void {
    if (body.length >= OPERATION_BYTES && this.volatile.has(operationOf(body)))
      this.engine.onOperation(body, sender, 0);
  }

  /** Between epochs the members are not known, and `Proposals` asks later. */
  private unsupported(header: Uint8Array): string | undefined {
    if (this.replica.requests.availability.state !== 'serving') return undefined;
    return this.operations.refusal('operations', operationOf(header));
  }

  private service({ quorum, code, log }: PluginContext, operations: Operations): DurableService<S> {
    const { engine, timekeeper } = this;
    const { expiries } = timekeeper;
    return {
      ...engine,
      code: code?.running.id,
      expiries,
      timekeeper,
      operations,
      failures: new FailedEntries(engine.name, quorum, log),
      confidential: this.confidential,
      recordsOf: (stage) => engine.snapshot(stage),
      snapshot: (isForDigest) => {
        const stable = isForDigest && this.sessions ? this.sessions.digestRecords() : this.hooks?.stableSnapshot();
        return { records: stable ?? engine.snapshot(engine.state()), stable: stable !== undefined };
      },
      replace: (state, start) => {
        engine.assign({ state, generation: start?.generation ?? 0, participants: participantsOf(start) });
        timekeeper.stateReplaced();
        this.hooks?.stateReplaced();
      },
      begin: (start, revision, replaced) => {
        const { representative, seq, generation, minRevision } = start;
        const ringId = { representative, seq };
        timekeeper.serviceClock.settle();
        engine.assign({ generation });
        engine.activate({
          ringId,
          participants: participantsOf(start),
          merged: false,
          replaced,
          revision,
          minRevision,
          voters: start.voters.nodes,
          listed: agreedNodes(start),
        });
      },
      reorder: () => this.reorder?.() ?? false,
      apply: (kind, node, body, revision) => {
        timekeeper.serviceClock.committed();
        if (kind === EntryKind.GONE) return void engine.onGone(Gone.decode(body), node);
        if (kind === EntryKind.EXPIRED) {
          const expired = Expired.decode(body);
          return expired.key === MARK_KEY ? timekeeper.onMark(body, node) : engine.onExpired(expired, revision);
        }
        // Skipping it would make this node's state differ from the others' for good.
        if (kind !== EntryKind.OPERATION || engine.guaranteeOf(operationOf(body)) === undefined)
          throw new Error(`revision ${revision} has an operation that this version does not know; upgrade this node`);
        engine.onOperation(body, node, revision);
      },
      skip: (kind, body, revision) => {
        this.log.log('warning', `Service ${engine.name} skips revision ${revision}, as the operator has asked`);
        if (kind !== EntryKind.EXPIRED) return;
        // Otherwise the expiry would be announced again.
        const { key, stamp } = Expired.decode(body);
        expiries.take(key, stamp);
      },
      onVolatile: (body, sender) => this.onVolatile(body, sender),
      refuse: (to, error, cause) => engine.clients.refuse(to, error, cause),
      availabilityChanged: () => {
        this.replica.causal?.availabilityChanged();
        timekeeper.availabilityChanged();
        this.hooks?.availabilityChanged();
      },
    };
  }
}

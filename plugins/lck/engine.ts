import {
  AgreedLimits,
  LATER,
  ReplicatedEngine,
  collectRecords,
  first,
  latestGeneration,
  nodeOfOwner,
  rulesOf,
  turnsOf,
  finishSteps,
} from 'chorale/sdk/engine';
import { CsError, printableName } from 'chorale/sdk/library';
import type { Activation, Branch, Client, OwnerId, PluginContext, RejoinRules, Steps, Turns } from 'chorale/sdk/engine';
import { LockSpace } from './lock-space.js';
import type { LockEffects } from './lock-space.js';
import { mergeSpaces } from './merge.js';
import type { MergedSpace } from './merge.js';
import { OpenerField } from './messages.proto.js';
import { Operations, SERVICE, stripped, waiter } from './operations.js';
import { recordListsOf } from './records.js';
import { rejoinRules } from './rejoin.js';
import { Resource } from './resource.js';
import type { Lock } from './resource.js';
import { SINCE } from './rules.js';
import { WaiterNotices } from './waiter-notices.js';

type Merge = MergedSpace & { readonly branchOf: ReadonlyMap<number, number> };

/** The Lock Service engine: applies client requests to the replicated lock space. */
export class LckEngine extends ReplicatedEngine<LockSpace> {
  readonly grantedRequests = 'all';
  readonly defersMessages = true;
  readonly limits: AgreedLimits<'lck'>;
  private readonly rules = rulesOf(SINCE, () => this.generation);
  private readonly turns: Turns;
  private readonly effects: LockEffects = {
    decided: (request, status) => this.reply(request, Operations.lock, { status }),
    cancelled: (request, closed) => {
      if (closed) this.refuse(request, 'ERR_BAD_HANDLE', 'the resource was closed while the request was pending');
      else this.refuse(request, 'ERR_NOT_EXIST', 'the request was unlocked before it was granted');
    },
    waiting: (held, requests) => this.waiterNotices.add(held, requests),
  };
  private readonly waiterNotices: WaiterNotices;
  /** While a merge is in progress: the stripped locks, and the branch of each node. */
  private merged: Merge | undefined;

  constructor(context: PluginContext) {
    super(context, { ...SERVICE, generation: latestGeneration(SINCE), requireQuorum: 'configured' }, new LockSpace());
    this.turns = turnsOf(context);
    this.limits = new AgreedLimits(context, 'lck', () => this.participants);
    this.waiterNotices = new WaiterNotices({
      turns: this.turns,
      isLocal: ({ owner }) => this.isLocal(owner),
      isWaiting: (request) => this.state.isWaiting(request),
      notify: ({ owner, lock, mode: held }, { signal, mode: requested }) =>
        this.notify(owner, waiter, { signal, lock, held, requested }),
    });
    this.state.effects = this.effects;
    this.serve(Operations.open, (request, { owner }) => {
      this.state.open(owner, request);
      return {};
    });
    this.serve(Operations.close, ({ resource }, { owner }) => {
      this.state.close(owner, resource);
      return {};
    });
    this.serve(Operations.lock, (request, to) => {
      const patient = request.patient && this.rules.has('patientRequests');
      const status = this.state.lock(
        to,
        patient === request.patient ? request : { ...request, patient },
        this.rules.has('freesOrphanNumbers'),
      );
      return status === undefined ? LATER : { status };
    });
    this.serve(Operations.unlock, ({ lock }, { owner }) => {
      this.state.unlock(owner, lock);
      return {};
    });
    this.serve(Operations.purge, ({ resource }, { owner }) => {
      // An older member purges through a handle with the number 0 too, if there is one.
      if (resource !== 0 || this.state.isOpen(owner, resource)) this.state.purge(owner, resource);
      return { resourceLocks: this.limits.values.max_resource_locks };
    });
  }

  get resources(): ReadonlyMap<string, Resource> {
    return this.state.resources;
  }

  /** Per resource: the open count, the holders and the waiters, as `NODE.RUN.CONNECTION#LOCK MODE`. */
  dump(limit = Infinity): unknown {
    const text = ({ owner, lock, mode, orphan }: Lock): string =>
      `${owner}#${lock} ${mode === 2 ? 'EX' : 'PR'}${orphan ? ' orphan' : ''}`;
    return Object.fromEntries(
      first(this.state.resources.values(), limit).map(({ name, opens, granted, queue }) => [
        printableName(name),
        { open: opens.size, granted: [...granted].map(text), waiting: [...queue].map(text) },
      ]),
    );
  }

  protected override orderedRequestSuffix({ pid, satellite = 0 }: Client, operation: number): Uint8Array | undefined {
    if (operation !== Operations.open.id) return undefined;
    const program = satellite === 0 ? (this.machine.processName?.(pid) ?? '') : '';
    return OpenerField.encode({ opener: { pid, program, satellite } });
  }

  protected override announcement(): Uint8Array {
    return this.limits.announcement;
  }

  /** Locks protect nothing once all nodes that run the service have stopped. */
  protected override hasStateToKeep(): boolean {
    return false;
  }

  protected override stage(): LockSpace {
    return new LockSpace();
  }

  protected override *snapshot(space: LockSpace): Iterable<Uint8Array> {
    for (const list of recordListsOf(space)) yield* list;
  }

  protected override stableSnapshotInSteps(space: LockSpace): Steps<Iterable<Uint8Array>> {
    return collectRecords(recordListsOf(space));
  }

  protected override load(stage: LockSpace, record: Uint8Array): void {
    stage.add(Resource.decode(record));
  }

  protected override merge(branches: readonly Branch<LockSpace>[]): LockSpace {
    return finishSteps(this.mergeInSteps(branches));
  }

  protected override *mergeInSteps(branches: readonly Branch<LockSpace>[]): Generator<void, LockSpace> {
    const branchOf = new Map(branches.flatMap(({ nodes }, index) => nodes.map((node) => [node, index] as const)));
    this.merged = { ...(yield* mergeSpaces(branches)), branchOf };
    return this.merged.space;
  }

  /** @internal */
  protected override createRejoinRules(): RejoinRules<LockSpace> {
    return rejoinRules(this.limits);
  }

  /** The quorate side will pass these locks on. A closed connection tells a C program too. */
  protected override onQuorumLost(): void {
    const holders = new Set<Client | undefined>();
    for (const { granted } of this.state.resources.values())
      for (const { owner, orphan } of granted) if (!orphan) holders.add(this.clientOf(owner));
    const reason = new CsError('ERR_LIBRARY', `node ${this.nodeId} has lost quorum, and this handle its locks`);
    for (const client of holders) client?.end?.(reason);
  }

  protected override ownersGone(isGone: (owner: OwnerId) => boolean): void {
    this.state.limits = this.limits;
    this.state.effects = this.effects;
    this.turns.inOrder(this.state.ownersGone(isGone));
  }

  protected override activated({ merged }: Activation): void {
    this.limits.logWarnings();
    const { merged: merge } = this;
    this.merged = undefined;
    if (merged && merge !== undefined) this.turns.inOrder(this.settleMerge(merge));
  }

  private *settleMerge(merge: Merge): Steps {
    for (const lock of merge.stripped) {
      if (!lock.orphan) this.notify(lock.owner, stripped, { lock: lock.lock });
      yield;
    }
    yield* this.state.settleAll(this.rules.has('patientRequests'));
    // A holder has not yet been notified of waiters from another partition.
    const sideOf = ({ owner }: Lock): number | undefined => merge.branchOf.get(nodeOfOwner(owner));
    for (const { granted, queue } of this.state.resources.values()) {
      yield;
      if (queue.size === 0) continue;
      for (const side of new Set([...granted].map(sideOf))) {
        const held = [...granted].filter((lock) => sideOf(lock) === side);
        this.waiterNotices.add(
          held,
          [...queue].filter((request) => sideOf(request) !== side),
        );
      }
    }
  }
}

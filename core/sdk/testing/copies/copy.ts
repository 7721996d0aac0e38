import { attempt, messageOf } from '../../../base/errors.js';
import { rethrowViolation } from '../../../base/invariant.js';
import { formatRingId } from '../../../base/ring.js';
import { finishSteps, oneStep, type Turns } from '../../../base/turns.js';
import type { Client } from '../../../host/contract/client-handling.js';
import type { ServiceEngine } from '../../../host/contract/service-engine.js';
import type { Codec } from '../../../client/protocol/operations.js';
import { hashOf } from '../../../replication/digest.js';
import { DURABLE, type DurableMode } from '../../../replication/durable/mode.js';
import type { Activation } from '../../../replication/engine-types.js';
import { operationOf } from '../../../replication/engine-wire.js';
import { Expired, Gone } from '../../../replication/messages.proto.js';
import type { EnginePort, ReplicationMode } from '../../../replication/mode.js';
import type { OwnerId } from '../../../replication/owner.js';
import type { SnapshotRecord } from '../../../replication/snapshot-blocks.js';
import { watchingAmbientValues } from './ambient.js';
import type { EntryResult, ServiceHistory } from './history.js';
import { Mistakes } from './mistakes.js';
import { Outputs } from './outputs.js';
import { ReadSnapshot } from './snapshot.js';
import { StructureComparison } from './structure.js';

/** A membership change is rare, and is when real nodes load snapshots. So it counts as this many entries towards a sample. */
const ACTIVATION_WEIGHT = 16;

export interface ObservedCopyOptions<S> {
  readonly nodeId: number;
  readonly rank: number;
  readonly engine: ServiceEngine;
  readonly port: EnginePort<S>;
  readonly turns: Turns;
  readonly mode: () => ReplicationMode;
  /** A user has written the engine. */
  readonly isPlugin: () => boolean;
  readonly history: () => ServiceHistory<S>;
  readonly report: (problem: string) => void;
}

/** The entry that is being applied. */
interface Entry {
  /** Its handler, for an error message. */
  readonly kind: string;
  readonly position: string;
  readonly bytes: number;
  readonly weight: number;
  readonly outputs: Outputs;
  /** `Date`, `Math.random` or `randomUUID`, if the handler has used them. */
  readonly ambient: Set<string>;
  /** The output may differ between nodes, for example because the handler has asked which clients are local. */
  isNodeDependent: boolean;
}

/** The members of a `ReplicatedEngine` that only its subclasses see. */
interface ProtectedMembers {
  readonly generation: number;
  activated?(activation: Activation): void;
  allow?(client: Client, operation: number): unknown;
  isLocal(owner: OwnerId): boolean;
  clientOf(owner: OwnerId): unknown;
}

/** One node's copy of a replicated state. It stands between the engine and its mode, and so sees every entry. */
export class ObservedCopy<S> {
  readonly port: EnginePort<S>;
  private readonly engine: ServiceEngine & ProtectedMembers;
  private readonly mistakes: Mistakes<S>;
  private knownHistory: ServiceHistory<S> | undefined;
  private entry: Entry | undefined;
  private activation: Activation | undefined;
  /** The ring's id and its engines' runs. A node with a new disk uses its ring ids again. */
  private ring = '';
  /** In memory: the hash of the messages since the activation. The sides of a partition number different messages alike. */
  private messages = 0;
  /** Of a plugin: the state after the last entry, if that was sampled, and unread records that must still show it. */
  private last: { readonly snapshot: ReadSnapshot<S>; stable: Iterable<SnapshotRecord<S>> | undefined } | undefined;
  private reordered: readonly string[] = [];
  private isLoaded = false;
  /** The last local operation that a client has called. */
  private request: number | undefined;

  constructor(private readonly options: ObservedCopyOptions<S>) {
    const { port, nodeId, report } = options;
    this.engine = options.engine as typeof this.engine;
    this.mistakes = new Mistakes((snapshot) => this.load(snapshot), nodeId, report);
    this.port = {
      ...port,
      assign: (members) => {
        if ('state' in members) this.stateReplaced();
        port.assign(members);
      },
      merge: (branches) => {
        this.stateReplaced();
        return port.merge(branches);
      },
      activate: (activation) => this.activate(activation),
      onOperation: (message, sender, sequence) => {
        const apply = (): void => port.onOperation(message, sender, sequence);
        // A volatile operation is not logged, and must not change the state.
        if (sequence === 0) apply();
        else this.apply(`the handler of operation ${operationOf(message)}`, sender, message, apply);
      },
      onGone: (gone, sender) => this.apply('ownersGone', sender, Gone.encode(gone), () => port.onGone(gone, sender)),
      onExpired: (expired, sequence) =>
        this.apply('the hook expired', 0, Expired.encode(expired), () => port.onExpired(expired, sequence)),
    };
    this.watchOutputs();
  }

  output<T>(owner: OwnerId, kind: string, codec: Codec<T>, body: T): void {
    this.entry?.outputs.add(owner, kind, codec, body);
  }

  /** Only entries may change the state. */
  checkUnchanged(request?: number): void {
    const { last } = this;
    if (last === undefined || this.entry !== undefined) return;
    this.guarded(() => {
      const now = this.read();
      if (now.whole === last.snapshot.whole) return;
      this.last = undefined;
      this.mistakes.changedOutsideEntry(last.snapshot, now, request);
    });
  }

  private get durable(): DurableMode<S> | undefined {
    return Reflect.get(this.engine, DURABLE) as DurableMode<S> | undefined;
  }

  private get history(): ServiceHistory<S> {
    return (this.knownHistory ??= this.options.history());
  }

  /** One node of three keeps its state, one loads each snapshot, and one every fourth. So any two of them differ in what they load. */
  private loadsSnapshotAt(position: string): boolean {
    const role = this.options.rank % 3;
    return role === 1 || (role === 2 && hashOf(Buffer.from(position)) % 4 === 0);
  }

  private stateReplaced(): void {
    this.entry = this.last = undefined;
    this.reordered = [];
    this.isLoaded = true;
  }

  private watchOutputs(): void {
    const { engine } = this;
    const { clients } = this.options.port;
    after(clients, 'reply', ({ owner }, codec, reply) => this.output(owner, 'the reply', codec, reply));
    after(clients, 'fail', ({ owner }, { code }) => this.entry?.outputs.addValue(owner, 'the error', code));
    after(clients, 'notify', (owner, what, body) => this.output(owner, `notice ${what.id}`, what.body, body));
    // A local handler may run long after its request, but ends with an answer.
    for (const name of ['reply', 'fail'] as const) after(clients, name, () => this.checkUnchanged(this.request));
    for (const name of ['isLocal', 'clientOf'] as const)
      after(engine as ProtectedMembers, name, () => this.entry && (this.entry.isNodeDependent = true));
  }

  /** The sides of a partition can deliver the same message in different transitional configurations, and a handler may depend on that. */
  private watchConfigurations(): void {
    if (this.engine.configurationChanged === undefined) return;
    after(this.engine as Required<ServiceEngine>, 'configurationChanged', ({ members }) => {
      this.messages = hashOf(Buffer.from(members.join()), this.messages);
    });
  }

  /** The engine calls `allow` before each request. */
  private watchRequests(): void {
    const allow = this.engine.allow?.bind(this.engine);
    this.engine.allow = (client, operation) => {
      this.checkUnchanged();
      this.request = this.options.port.guaranteeOf(operation) === undefined ? operation : this.request;
      return allow?.(client, operation);
    };
  }

  private activate(activation: Activation): void {
    const { port, isPlugin } = this.options;
    const ring = formatRingId(activation.ringId);
    this.endEntry();
    this.checkUnchanged();
    // These wait until the host has checked the engine's own hooks.
    if (this.activation === undefined) this.watchConfigurations();
    if (this.activation === undefined && isPlugin()) this.watchRequests();
    this.activation = activation;
    this.ring = `${ring} ${Array.from(activation.participants.values(), ({ run }) => run).join()}`;
    this.messages = 0;
    // A durable engine tells its clients that a new state has made them miss entries, unless it serves none anyway.
    const mayReplace = !activation.replaced && this.durable?.replica.requests.mayServe !== true;
    const replaced = mayReplace && this.loadsSnapshotAt(ring) && this.guarded(() => this.replaceState()) === true;
    const apply = (): void => port.activate(replaced ? { ...activation, replaced } : activation);
    this.last = undefined;
    this.apply(`the activation on ring ${ring}`, 0, new Uint8Array(0), apply, ACTIVATION_WEIGHT);
  }

  /** Replaces the state with its own snapshot, as a transfer from another node would. Returns false if that would take long. */
  private replaceState(): boolean {
    if (!this.history.isAffordable(ACTIVATION_WEIGHT)) return false;
    const { port } = this.options;
    const [original, snapshot] = [port.state(), this.readStored()];
    const state = this.load(snapshot);
    const isSame = this.read(state).ordered === this.read(original).ordered;
    if (!isSame) return false;
    this.noteOrders(new StructureComparison(original, state));
    port.assign({ state });
    this.durable?.hooks?.stateReplaced();
    this.isLoaded ||= snapshot.records.length > 0;
    return true;
  }

  private apply<R>(kind: string, sender: number, message: Uint8Array, work: () => R, weight = 1): R {
    const { turns, mode, isPlugin, rank } = this.options;
    this.endEntry();
    this.checkUnchanged();
    // A handler may read this, and one node may deliver a message before its ring ends, and another after.
    const isSynchronizing = mode().ring.synchronizingAtDelivery === true;
    if (this.durable === undefined)
      this.messages = hashOf(message, this.messages + 2 * sender + Number(isSynchronizing && weight === 1));
    const entry: Entry = {
      kind,
      position: this.position,
      bytes: message.length,
      weight,
      outputs: new Outputs(),
      ambient: new Set(),
      isNodeDependent: false,
    };
    this.entry = entry;
    try {
      const result = isPlugin() ? watchingAmbientValues(work, rank, entry.ambient) : work();
      // The handler may go on in steps.
      turns.inOrder(oneStep(() => this.entry === entry && this.endEntry()));
      // Local handlers and timers may send something between the steps.
      entry.isNodeDependent ||= this.entry === entry;
      return result;
    } catch (error) {
      this.entry = this.last = undefined;
      throw error;
    }
  }

  private get position(): string {
    const { epoch, index } = this.durable?.replica.currentEntry.position ?? {};
    if (epoch !== undefined) return `${epoch}.${index}`;
    return `${this.ring} ${this.messages}`;
  }

  private endEntry(): void {
    const { entry } = this;
    if (entry === undefined) return;
    this.entry = undefined;
    // Such a state serves no client, and a snapshot replaces it.
    if (this.durable?.replica.isForeign === true) return void (this.last = undefined);
    this.guarded(() => this.check(entry));
  }

  private check(entry: Entry): void {
    const { history, mistakes, last: before } = this;
    const { nodeId: node, isPlugin } = this.options;
    const { position } = entry;
    const first = history.resultAt(position);
    const isSample = first === undefined ? history.takeSample(entry.bytes, entry.weight) : first.snapshot !== undefined;
    const snapshot = isSample ? this.read() : undefined;
    const outputs = entry.isNodeDependent ? new Outputs() : entry.outputs;
    const result = { node, outputs, snapshot, reordered: this.reordered, isLoaded: this.isLoaded };
    this.last = undefined;
    if (first === undefined) history.add(position, result);
    else this.compare(entry, first, result);
    if (snapshot === undefined) return;
    if (before !== undefined && before.snapshot.whole !== snapshot.whole) {
      for (const source of entry.ambient) if (source !== 'Date') mistakes.usedRandom(entry.kind, source);
      if (before.stable !== undefined && !this.isEqual(new ReadSnapshot(before.stable), before.snapshot))
        mistakes.unstableSnapshot();
    }
    const adopts = this.loadsSnapshotAt(position);
    if (adopts || first === undefined) this.loadOwnSnapshot(snapshot, adopts);
    if (isPlugin()) this.last = { snapshot, stable: this.stableRecords() };
  }

  private compare({ kind, ambient }: Entry, first: EntryResult<S>, own: EntryResult<S>): void {
    const { history, mistakes } = this;
    if (first.snapshot?.whole !== own.snapshot?.whole) return mistakes.statesDiffer(kind, ambient, first, own);
    const difference = first.outputs.differenceFrom(own.outputs);
    if (difference === undefined) {
      if (first.node !== own.node && first.outputs.overlaps(own.outputs)) history.agreed.add(kind);
      return;
    }
    if (history.nodeDependent.has(kind)) return;
    // Only one node sends each reply, so a reply may depend on the node. It must not depend on whether that has loaded a snapshot.
    const isReordered = first.reordered.length + own.reordered.length > 0;
    if (isReordered || (history.agreed.has(kind) && (first.isLoaded || own.isLoaded)))
      mistakes.outputsDiffer(kind, first, own, difference);
    else history.nodeDependent.add(kind);
  }

  /**
   * Between activations an engine may keep references to the objects of its state. So the state stays, and takes on the one thing in
   * which a complete copy can differ: the order of its collections.
   */
  private loadOwnSnapshot(snapshot: ReadSnapshot<S>, adopts: boolean): void {
    const { port, isPlugin } = this.options;
    const original = port.state();
    const stored = this.readStored();
    this.history.loaded(stored);
    const loaded = this.load(stored);
    const copy = this.read(loaded);
    const comparison = new StructureComparison(original, loaded);
    if (
      isPlugin() &&
      (loaded === original || this.read().whole !== snapshot.whole || isEmptyCopy(snapshot, copy, port))
    )
      return this.mistakes.loadMissesStage();
    const lost = isPlugin() ? comparison.differences.filter(({ field }) => !this.history.derived.has(field)) : [];
    if (lost.length > 0) return this.rebuild(original, loaded);
    if (copy.ordered !== snapshot.ordered) return this.mistakes.snapshotChanges(snapshot, copy);
    if (!adopts) return;
    this.noteOrders(comparison);
    for (const reordering of comparison.reorderings) reordering.adopt();
  }

  /** A field that the snapshot lacks is a mistake, unless the engine's hook derives it from the others. */
  private rebuild(original: S, loaded: S): void {
    const { port } = this.options;
    const { differences } = new StructureComparison(original, loaded);
    port.assign({ state: loaded });
    if (this.durable !== undefined) this.durable.hooks?.stateReplaced();
    else this.engine.activated?.({ ...this.activation!, merged: false, replaced: true });
    const left = new StructureComparison(original, port.state()).differences;
    const lost = left.find(({ path }) => differences.some((one) => one.path === path));
    if (lost !== undefined) this.mistakes.fieldLost(lost);
    for (const { field } of differences) this.history.derived.add(field);
  }

  private noteOrders({ reorderings }: StructureComparison): void {
    this.reordered = [...new Set([...reorderings.map(({ path }) => path), ...this.reordered])].slice(0, 3);
  }

  private isEqual(stable: ReadSnapshot<S>, snapshot: ReadSnapshot<S>): boolean {
    return this.read(this.load(stable)).unordered === snapshot.unordered;
  }

  private load({ records }: ReadSnapshot<S>): S {
    const { port, turns } = this.options;
    const { inOrder } = turns;
    // `load` may leave steps for the node to take before the activation.
    turns.inOrder = finishSteps;
    try {
      const stage = port.stage();
      // It may also keep a record, and change it later.
      for (const record of records) port.load(stage, record.slice());
      return stage;
    } finally {
      turns.inOrder = inOrder;
    }
  }

  /** The records that nodes compare, and the engine's deadlines. */
  private read(state = this.options.port.state()): ReadSnapshot<S> {
    const { port, mode } = this.options;
    return new ReadSnapshot(port.comparedRecords(state) ?? port.snapshot(state), mode().expiries.replicated());
  }

  /** The records that a node stores or sends. */
  private readStored(): ReadSnapshot<S> {
    const { port } = this.options;
    return new ReadSnapshot(this.stableRecords() ?? port.snapshot(port.state(), this.engine.generation));
  }

  /** The stable snapshots of Chorale's own engines are left out: CKPT has room for only one at a time, which may belong to a transfer. */
  private stableRecords(): Iterable<SnapshotRecord<S>> | undefined {
    const { port, isPlugin } = this.options;
    if (!isPlugin() || this.durable?.sessions !== undefined) return undefined;
    if (this.durable !== undefined) return this.durable.hooks?.stableSnapshot();
    const steps = port.stableSnapshotInSteps(port.state(), this.engine.generation);
    return steps && finishSteps(steps);
  }

  private guarded<R>(check: () => R): R | undefined {
    try {
      return check();
    } catch (error) {
      rethrowViolation(error);
      this.last = undefined;
      this.mistakes.snapshotThrows(error instanceof Error ? (error.stack ?? error.message) : messageOf(error));
      return undefined;
    }
  }
}

/** Whether the records of a state that is not empty have left the stage empty. */
function isEmptyCopy<S>(snapshot: ReadSnapshot<S>, copy: ReadSnapshot<S>, port: EnginePort<S>): boolean {
  const empty = attempt(() => new ReadSnapshot(port.snapshot(port.stage())).ordered);
  return copy.ordered === empty && snapshot.ordered !== empty;
}

/** Calls `observe` after each call of an object's method. */
function after<T extends Record<K, (...args: never[]) => unknown>, K extends keyof T>(
  object: T,
  name: K,
  observe: (...args: Parameters<T[K]>) => unknown,
): void {
  const method = object[name];
  object[name] = function (this: T, ...args: Parameters<T[K]>) {
    const result = method.apply(this, args);
    observe(...args);
    return result;
  } as T[K];
}

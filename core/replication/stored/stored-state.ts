import type { Timer } from '../../base/clock.js';
import { messageOf } from '../../base/errors.js';
import { nodeList, withName } from '../../base/node-list.js';
import type { ServiceDisk } from '../../base/service-disk.js';
import type { Retirement } from '../../host/contract/in-memory-replica.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import type { KeptState } from '../kept-state.js';
import type { Hello, StoredMark } from '../messages.proto.js';
import type { EnginePort } from '../mode.js';
import type { ServiceQuorum, Snapshots } from '../quorum/service-quorum.js';
import { currentSnapshots, type CurrentSnapshot } from './snapshot-order.js';
import { FORMAT, SnapshotStore, UNFINISHED, type LoadedSnapshot } from './snapshot-store.js';
import { SnapshotWriter } from './snapshot-writer.js';

/** A retiring engine waits this long for its announcement, and for those of holders that stop too. */
const ORDER_WAIT_MS = 3000;
const POLL_MS = { first: 2, last: 100 };
const UNREADABLE: StoredMark = { format: FORMAT, run: 0, size: 0, ringSeq: 0 };

/** The state in memory, as the stored one sees it. */
export interface LiveState<S> {
  readonly quorum: Pick<ServiceQuorum, 'isRequired' | 'planStop' | 'finishStop' | 'cancelStop'>;
  /** The participants that have the state; undefined while that changes. */
  holders(): readonly number[] | undefined;
  /** It has something that the nodes could not rebuild. */
  hasState(): boolean;
  keptState(): KeptState<S>;
  /** See `WriteOrder`. */
  isBeingRead(): boolean;
  /** Multicasts `Chunk.retired`. */
  announceRetirement(): void;
}

/**
 * This node's snapshot. A new engine begins with `unknown`.
 *
 * | from | event | to |
 * | --- | --- | --- |
 * | unknown | the first ring begins | none, reading or unusable, by the mark |
 * | reading | the file is read | read or unusable |
 * | read | nothing else keeps the ring from serving, and this is the latest snapshot that is not in memory | offered |
 * | offered | the ring ends, and the engine takes the state | loaded |
 * | any with a mark | all participants have the changes of all current snapshots in memory | removing |
 * | removing | the removal of the mark is on disk, or the engine retires | none |
 * | none | the engine retires as a last holder | writing |
 * | any | the snapshot is void, or its loss is accepted | none |
 */
type Phase<S> =
  | { readonly name: 'unknown' | 'none' }
  | { readonly name: 'reading' | 'loaded' | 'removing'; readonly mark: StoredMark }
  | { readonly name: 'unusable'; readonly mark: StoredMark; readonly cause: string }
  | { readonly name: 'read' | 'offered'; readonly mark: StoredMark; readonly loaded: LoadedSnapshot<S> }
  | { readonly name: 'writing'; readonly writer: SnapshotWriter<S> };

interface OwnRetirement extends Retirement {
  step: string | undefined;
  failure: string | undefined;
  readonly timer: Timer;
  readonly done: () => void;
}

/**
 * Lets a state in memory outlast a planned stop of its last holders. The invariant is that **a snapshot stays until all participants of
 * a ring that may serve have its changes in memory, and that no ring serves before it is gone**. A snapshot whose node was absent then is
 * void. So a crash before that moment loses nothing, and nothing is answered from a state that could come back from a disk.
 */
export class StoredState<S> implements Snapshots {
  private phase: Phase<S> = { name: 'unknown' };
  private readonly store: SnapshotStore<S>;
  /** Only a new ring changes this list, so a ring that has found a snapshot never serves. */
  private current: readonly CurrentSnapshot[] = [];
  private ringSeq = 0;
  /** By node: the run of its engine, if that has retired. */
  private readonly retirees = new Map<number, number>();
  private retirement: OwnRetirement | undefined;

  constructor(
    private readonly context: PluginContext,
    disk: ServiceDisk,
    private readonly engine: EnginePort<S>,
    private readonly live: LiveState<S>,
  ) {
    this.store = new SnapshotStore(context, disk, engine);
  }

  get isRetired(): boolean {
    return this.retirement !== undefined;
  }

  get hello(): Pick<Hello, 'snapshot' | 'isRetired' | 'hasLoaded'> {
    const { phase } = this;
    const mark = phase.name === 'writing' ? phase.writer.mark : 'mark' in phase ? phase.mark : undefined;
    // The size of a file that is being written is still unknown.
    const snapshot = mark && { ...mark, size: phase.name === 'unusable' ? 0 : Math.max(1, mark.size) };
    return {
      ...(snapshot && { snapshot }),
      ...(this.isRetired && { isRetired: true }),
      ...(phase.name === 'loaded' && { hasLoaded: true }),
    };
  }

  /** A participant of the last ring had the latest state on its disk. */
  get isOnDisk(): boolean {
    return this.current.some(({ isUsable }) => isUsable);
  }

  get obstacle(): string | undefined {
    const { current, phase, engine, offerer } = this;
    if (current.length === 0) return undefined;
    if (offerer !== undefined)
      return `node ${withName(offerer, this.context.log)} is loading its stored state; if that lasts, check the disk there`;
    const unusable = current.filter(({ isInMemory }) => !isInMemory).map(({ node }) => node);
    if (unusable.length === 0) {
      const nodes = nodeList(
        current.map(({ node }) => node),
        this.context.log,
      );
      return `the stored state of ${nodes} is being passed on and removed; if that lasts, check the disk there`;
    }
    if (phase.name === 'unusable') return `${this.describe(phase.cause)}; ${remedy(engine.name, 'here')}`;
    return `the stored state of ${nodeList(unusable, this.context.log)} is unusable; ${remedy(engine.name, 'there')}`;
  }

  /** Precedes the hello. */
  ringBegins(ringSeq: number): void {
    this.ringSeq = ringSeq;
    if (this.phase.name !== 'unknown') return;
    this.phase = { name: 'none' };
    let mark: StoredMark | undefined;
    try {
      mark = this.store.readMark();
    } catch (error) {
      return this.fail(UNREADABLE, messageOf(error));
    }
    if (mark === undefined) return;
    if (mark.format !== FORMAT) return this.fail(mark, `it has format ${mark.format}, which needs a later release`);
    if (mark.size === 0) return this.fail(mark, UNFINISHED);
    this.read(mark);
  }

  transferEnded(hellos: ReadonlyMap<number, Hello>): void {
    this.current = currentSnapshots(hellos);
    // A hello repeats an earlier announcement, unless that has been cancelled.
    for (const [node, { isRetired, run }] of hellos) if (isRetired === true) this.retirees.set(node, run);
    if ('mark' in this.phase && !this.hasSnapshot(this.context.nodeId))
      this.discard('notice', 'the cluster has served since then');
  }

  proceed(): void {
    const { phase, store, context } = this;
    if (this.isRetired || !('mark' in phase)) return;
    if (phase.name === 'removing') {
      if (store.isMarkKept) this.announce({ name: 'none' });
    } else if (this.current.every(({ isInMemory }) => isInMemory)) {
      if (this.live.holders() === undefined) return;
      this.discard('info', 'all members have it in memory');
      this.phase = { name: 'removing', mark: phase.mark };
    } else if (phase.name === 'read' && this.offerer === context.nodeId) this.announce({ ...phase, name: 'offered' });
  }

  /** Returns the state that the engine has to bring to the next ring. */
  configurationEnds(): LoadedSnapshot<S> | undefined {
    const { phase } = this;
    this.retirees.clear();
    if (phase.name !== 'offered') return undefined;
    this.phase = { name: 'loaded', mark: phase.mark };
    this.log('notice', 'has loaded the state that it had stored');
    return phase.loaded;
  }

  acceptLoss(): boolean {
    if (this.phase.name !== 'unusable') return false;
    this.discard('warning', 'an operator has accepted its loss');
    this.context.synchronizeAgain?.();
    return true;
  }

  retired(node: number, run: number): void {
    this.retirees.set(node, run);
  }

  /** A holder that still serves makes this node's snapshot outdated, and will store its own. */
  applied(sender: number): void {
    if (this.phase.name !== 'writing' || sender === this.context.nodeId || this.hasRetired(sender)) return;
    this.discard('notice', `node ${withName(sender, this.context.log)} still serves`);
    this.endRetirement();
  }

  /** The ring must not go on waiting for that engine's snapshot, or count on its memory. */
  engineStopped(): void {
    if (this.current.length > 0) this.context.synchronizeAgain?.();
  }

  /** See `InMemoryReplica.retire`. The order of the announcements decides which holders are the last. */
  retire(isPatient: boolean, done: () => void): Retirement {
    if (this.retirement !== undefined) return this.retirement;
    const { clock } = this.context;
    const limit = clock.now() + ORDER_WAIT_MS;
    let pollMs = POLL_MS.first;
    const decide = (): void => {
      const mustStore = this.mustStore(clock.now() >= limit);
      // A snapshot's mark follows the record to the disk.
      const isRecorded = this.live.quorum.finishStop() || mustStore === true || clock.now() >= limit;
      if (mustStore === undefined || !isRecorded) timer.start((pollMs = Math.min(POLL_MS.last, 1.5 * pollMs)));
      else if (mustStore) this.write(isPatient);
      else this.endRetirement();
    };
    const timer = clock.timer(decide);
    this.retirement = { step: 'other holders of its state may stop too', failure: undefined, timer, done };
    if (this.phase.name === 'removing') this.phase = { name: 'none' };
    this.live.quorum.planStop(!isPatient);
    this.live.announceRetirement();
    decide();
    return this.retirement;
  }

  /** The others learn of it from the next hello. That ring also wakes the postponed requests. */
  cancelRetirement(): void {
    this.retirement?.timer.stop();
    this.retirement = undefined;
    this.live.quorum.cancelStop();
    if (this.phase.name === 'writing') this.discard('notice', 'the service goes on');
    this.context.synchronizeAgain?.();
  }

  /** The node whose snapshot comes next. That one usually has all changes of the others. */
  private get offerer(): number | undefined {
    return this.current.find(({ isInMemory, isUsable }) => isUsable && !isInMemory)?.node;
  }

  private hasSnapshot(node: number): boolean {
    return this.current.some((snapshot) => snapshot.node === node);
  }

  /** The others learn of it from the next hello. */
  private announce(phase: Phase<S>): void {
    this.phase = phase;
    this.context.synchronizeAgain?.();
  }

  private hasRetired(node: number): boolean {
    return this.retirees.has(node) && this.retirees.get(node) === this.engine.participants().get(node)?.run;
  }

  /** Undefined: it is too early to tell. */
  private mustStore(isLate: boolean): boolean | undefined {
    const { live, context } = this;
    // The ring has not served, so nothing is later than the snapshot that this node has.
    if (this.phase.name !== 'none') return false;
    const holders = live.holders();
    if (holders === undefined && !live.hasState()) return false;
    // This node's last changes may be on their way.
    if (holders === undefined || !this.hasRetired(context.nodeId)) return isLate ? live.hasState() : undefined;
    if (!live.hasState()) return false;
    // A node that has a snapshot of its own will not store this state.
    const others = holders.filter((node) => !this.hasRetired(node) && !this.hasSnapshot(node));
    if (others.length === 0) return true;
    // With a copy on every node, any quorum of them can start the service. Only a required quorum voids the copies of the others.
    const running = context.cluster?.runningMembers?.() ?? others;
    if (!live.quorum.isRequired || others.some((node) => running.includes(node))) return false;
    // Release 0.7.0 stops without retiring.
    return isLate ? true : undefined;
  }

  private write(isPatient: boolean): void {
    const { context, engine, store, live } = this;
    // The snapshot lacks the changes that are still on their way, so they must not be acknowledged.
    if (live.quorum.isRequired && !this.hasRetired(context.nodeId)) engine.clients.hold();
    const writer = new SnapshotWriter(context, engine, store, {
      keptState: () => live.keptState(),
      isBeingRead: () => live.isBeingRead(),
      ringSeq: () => this.ringSeq,
      isPatient,
      done: (failure) => {
        live.quorum.finishStop();
        if (failure === undefined) this.log('notice', `has stored its state (${writer.mark.size} bytes)`);
        else if (isPatient) store.noteFailure();
        this.endRetirement(failure);
      },
    });
    this.phase = { name: 'writing', writer };
    this.retirement!.step = 'storing its state';
    writer.start();
  }

  private endRetirement(failure?: string): void {
    Object.assign(this.retirement!, { step: undefined, failure }).done();
  }

  private read(mark: StoredMark): void {
    const reading = (this.phase = { name: 'reading', mark });
    const isCancelled = (): boolean => this.phase !== reading;
    this.store.read(mark, isCancelled, (result) => {
      if (!('error' in result)) return void (this.phase = { name: 'read', mark, loaded: result });
      this.fail(mark, result.error);
      // Another member's copy need not wait for this one.
      this.context.synchronizeAgain?.();
    });
  }

  private fail(mark: StoredMark, cause: string): void {
    this.phase = { name: 'unusable', mark, cause };
    const text = `${this.describe(cause)}; ${remedy(this.engine.name, 'here')}`;
    this.log('error', `waits for another node's copy, because ${text}`);
  }

  private discard(level: 'info' | 'notice' | 'warning', cause: string): void {
    if (this.phase.name === 'writing') this.phase.writer.cancel();
    this.phase = { name: 'none' };
    this.store.discard();
    this.log(level, `discards the state that it had stored, because ${cause}`);
  }

  private describe(cause: string): string {
    return `the stored state of node ${withName(this.context.nodeId, this.context.log)} is unusable: ${cause}`;
  }

  private log(level: 'info' | 'notice' | 'warning' | 'error', text: string): void {
    this.context.log.log(
      level,
      `Service ${this.engine.name} on node ${withName(this.context.nodeId, this.context.log)} ${text}`,
    );
  }
}

function remedy(service: string, place: string): string {
  return `correct that and restart the service, or to go on without that state, run ${place}: chorale accept-loss ${service}`;
}

import type { Timer } from '../../base/clock.js';
import { messageOf } from '../../base/errors.js';
import { nodeList } from '../../base/node-list.js';
import type { ServiceDisk } from '../../base/service-disk.js';
import type { Retirement } from '../../host/in-memory-replica.js';
import type { PluginContext } from '../../host/plugin.js';
import type { KeptState } from '../kept-state.js';
import type { Hello, StoredMark } from '../messages.proto.js';
import type { EnginePort } from '../mode.js';
import type { ServiceQuorum, Snapshots } from '../quorum/service-quorum.js';
import { currentSnapshots } from './snapshot-order.js';
import { FORMAT, SnapshotStore, UNFINISHED, type LoadedSnapshot } from './snapshot-store.js';
import { SnapshotWriter } from './snapshot-writer.js';

/** A retiring engine waits this long for its announcement, and for those of holders that stop too. */
const ORDER_WAIT_MS = 3000;
const POLL_MS = { first: 2, last: 100 };
const UNREADABLE: StoredMark = { format: FORMAT, run: 0, size: 0, ringSeq: 0 };

/** The state in memory, as the stored one sees it. */
export interface LiveState<S> {
  readonly quorum: Pick<ServiceQuorum, 'isRequired' | 'planStop'>;
  /** The participants that have the state; undefined while that changes. */
  holders(): readonly number[] | undefined;
  /** It has something that the nodes could not rebuild. */
  hasState(): boolean;
  keptState(): KeptState<S>;
  /** Multicasts `Chunk.retired`. */
  announceRetirement(): void;
}

/**
 * This node's snapshot. A new engine begins with `unknown`.
 *
 * | from | event | to |
 * | --- | --- | --- |
 * | unknown | the first ring begins | none, reading or unusable, by the mark |
 * | reading | the file is read | loaded or unusable |
 * | loaded | the ring may act, and this is its latest usable snapshot | removing |
 * | removing | the removal of the mark is on disk | removed |
 * | removed | the ring ends, and the engine takes the state | none |
 * | removing, removed | the engine retires or stops | loaded |
 * | none | the engine retires as a last holder | writing |
 * | any | the snapshot is void, or its loss is accepted | none |
 */
type Phase<S> =
  | { readonly name: 'unknown' | 'none' }
  | { readonly name: 'reading'; readonly mark: StoredMark }
  | { readonly name: 'unusable'; readonly mark: StoredMark; readonly cause: string }
  | { readonly name: 'loaded' | 'removing' | 'removed'; readonly mark: StoredMark; readonly loaded: LoadedSnapshot<S> }
  | { readonly name: 'writing'; readonly writer: SnapshotWriter<S> };

interface OwnRetirement extends Retirement {
  step: string | undefined;
  failure: string | undefined;
  readonly timer: Timer;
  readonly done: () => void;
}

/**
 * Lets a state in memory outlast a planned stop of its last holders. The invariant is that no ring serves while one of its
 * participants has a current snapshot, and that a snapshot is void once a later ring has served. So nothing is ever answered from
 * a state that could come back from a disk.
 */
export class StoredState<S> implements Snapshots {
  private phase: Phase<S> = { name: 'unknown' };
  private readonly store: SnapshotStore<S>;
  /** See `currentSnapshots`. */
  private awaited = new Map<number, StoredMark>();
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

  get hello(): Pick<Hello, 'snapshot' | 'isRetired'> {
    const { phase } = this;
    const mark = phase.name === 'writing' ? phase.writer.mark : 'mark' in phase ? phase.mark : undefined;
    // The size of a file that is being written is still unknown.
    const snapshot = mark && { ...mark, size: phase.name === 'unusable' ? 0 : Math.max(1, mark.size) };
    return { ...(snapshot && { snapshot }), ...(this.isRetired && { isRetired: true }) };
  }

  get obstacle(): string | undefined {
    const { awaited, phase, engine, offerer } = this;
    if (awaited.size === 0) return undefined;
    if (offerer !== undefined)
      return `node ${offerer} is loading its stored state; if that lasts, check the disk there`;
    if (phase.name === 'unusable') return `${this.describe(phase.cause)}; ${remedy(engine.name, 'here')}`;
    return `the stored state of ${nodeList([...awaited.keys()])} is unusable; ${remedy(engine.name, 'there')}`;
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
    const { nodeId } = this.context;
    this.awaited = currentSnapshots(hellos);
    // A hello repeats an earlier announcement, unless that has been cancelled.
    for (const [node, { isRetired, run }] of hellos) if (isRetired === true) this.retirees.set(node, run);
    if ('mark' in this.phase && !this.awaited.has(nodeId))
      this.discard('notice', 'the cluster has that state or a later one');
  }

  /** A snapshot is offered only when its mark is gone for good, because the ring may then serve. */
  mayOffer(): void {
    const { phase, store, context } = this;
    if (this.offerer !== context.nodeId || this.isRetired) return;
    if (phase.name === 'loaded') {
      this.phase = { ...phase, name: 'removing' };
      store.setMark(undefined);
    } else if (phase.name === 'removing' && store.isMarkKept) {
      this.phase = { ...phase, name: 'removed' };
      context.synchronizeAgain?.();
    }
  }

  /** Returns the state that the engine has to bring to the next ring. */
  configurationEnds(): LoadedSnapshot<S> | undefined {
    const { phase } = this;
    this.retirees.clear();
    if (phase.name !== 'removed') return undefined;
    this.phase = { name: 'none' };
    this.store.removeFile();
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
    this.discard('notice', `node ${sender} still serves`);
    this.endRetirement();
  }

  /** The ring must not go on waiting for a snapshot that nobody can offer. */
  engineStopped(node: number): void {
    if (this.awaited.has(node)) this.context.synchronizeAgain?.();
  }

  /** A snapshot that has not reached a ring yet stays on disk. */
  keepSnapshot(): void {
    const { phase } = this;
    if (phase.name !== 'removing' && phase.name !== 'removed') return;
    this.phase = { ...phase, name: 'loaded' };
    this.store.setMark(phase.mark);
  }

  /** See `InMemoryReplica.retire`. The order of the announcements decides which holders are the last. */
  retire(isPatient: boolean, done: () => void): Retirement {
    if (this.retirement !== undefined) return this.retirement;
    const { clock } = this.context;
    const limit = clock.now() + ORDER_WAIT_MS;
    let pollMs = POLL_MS.first;
    const decide = (): void => {
      const mustStore = this.mustStore(clock.now() >= limit);
      if (mustStore === undefined) timer.start((pollMs = Math.min(POLL_MS.last, 1.5 * pollMs)));
      else if (mustStore) this.write(isPatient);
      else this.endRetirement();
    };
    const timer = clock.timer(decide);
    this.retirement = { step: 'other holders of its state may stop too', failure: undefined, timer, done };
    this.keepSnapshot();
    this.live.quorum.planStop();
    this.live.announceRetirement();
    decide();
    return this.retirement;
  }

  /** The others learn of it from the next hello. That ring also wakes the postponed requests. */
  cancelRetirement(): void {
    this.retirement?.timer.stop();
    this.retirement = undefined;
    if (this.phase.name === 'writing') this.discard('notice', 'the service goes on');
    this.context.synchronizeAgain?.();
  }

  /** The node whose snapshot comes next. The others are usually void afterwards. */
  private get offerer(): number | undefined {
    for (const [node, { size }] of this.awaited) if (size > 0) return node;
    return undefined;
  }

  private hasRetired(node: number): boolean {
    return this.retirees.has(node) && this.retirees.get(node) === this.engine.participants().get(node)?.run;
  }

  /** Undefined: it is too early to tell. */
  private mustStore(isLate: boolean): boolean | undefined {
    const { live, context } = this;
    // The ring has not served, so nothing is later than the snapshot that this node has.
    if (this.phase.name !== 'none') return this.store.isMarkKept || isLate ? false : undefined;
    const holders = live.holders();
    if (holders === undefined && !live.hasState()) return false;
    // This node's last changes may be on their way.
    if (holders === undefined || !this.hasRetired(context.nodeId)) return isLate ? live.hasState() : undefined;
    if (!live.hasState()) return false;
    // A node that has a snapshot of its own will not store this state.
    const others = holders.filter((node) => !this.hasRetired(node) && !this.awaited.has(node));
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
      ringSeq: () => this.ringSeq,
      isPatient,
      done: (failure) => {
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
      if (!('error' in result)) return void (this.phase = { name: 'loaded', mark, loaded: result });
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

  private discard(level: 'notice' | 'warning', cause: string): void {
    if (this.phase.name === 'writing') this.phase.writer.cancel();
    this.phase = { name: 'none' };
    this.store.discard();
    this.log(level, `discards the state that it had stored, because ${cause}`);
  }

  private describe(cause: string): string {
    return `the stored state of node ${this.context.nodeId} is unusable: ${cause}`;
  }

  private log(level: 'notice' | 'warning' | 'error', text: string): void {
    this.context.log.log(level, `Service ${this.engine.name} on node ${this.context.nodeId} ${text}`);
  }
}

function remedy(service: string, place: string): string {
  return `correct that and restart the service, or to go on without that state, run ${place}: chorale accept-loss ${service}`;
}

import { nodeList, withName } from '../base/node-list.js';
import { sameRing } from '../base/ring.js';
import type { Steps, TurnQueue } from '../base/turns.js';
import type { DepartureAnswer } from '../host/contract/departure.js';
import type { PluginContext } from '../host/contract/plugin.js';
import { turnsOf } from '../host/turns/scheduler.js';
import type { Backlog } from './backlog.js';
import type { Expiries } from './expiries.js';
import { JoinLink } from './join-link.js';
import type { Chunk, JoinProgress } from './messages.proto.js';
import type { EnginePort } from './mode.js';
import { blocksOf, type Block } from './snapshot-blocks.js';
import { indexOf, keysOf, listsOf, type BlockIndex } from './snapshot-delta.js';
import { SnapshotFetch } from './snapshot-fetch.js';
import { SnapshotSource } from './snapshot-source.js';
import type { JoinRoles, TransferResult } from './state-transfer.js';
import { TransferLog } from './transfer-log.js';

/** The interval at which a joiner tells the others its progress, which a planned stop waits for. */
const REPORT_MS = 500;

export interface JoinOptions<S> {
  readonly context: PluginContext;
  readonly engine: EnginePort<S>;
  readonly expiries: Expiries;
  readonly backlog: Backlog;
  readonly result: TransferResult<S>;
  readonly roles: JoinRoles;
  /** Activates the engine with `result`. */
  adoption(): Steps;
  /** A joiner has become a holder, at the same position in the order on all members. */
  joined(node: number): void;
}

/**
 * One ring's transfer of the only state to the members that have none, while the service runs. The donor copies the state as it was at
 * the end of synchronization, and the joiners fetch that copy. Both hold the ordered messages meanwhile, and then do what the other
 * holders have done at once: activate the engine, and apply those messages.
 *
 * All members skip a joiner's own operations until it is done. The next ring may make it forget the messages that it holds, and with
 * them the replies.
 */
export class Join<S> {
  private readonly link: JoinLink;
  private readonly joiners: Set<number>;
  /** Ascending. */
  private holders: number[];
  /** The last reports of the donor and the joiners. */
  private readonly reports = new Map<number, JoinProgress>();
  /** A member's backlog is full. */
  isCongested = false;
  private source: SnapshotSource<S> | undefined;
  private copying: TurnQueue | undefined;
  /** Of this joiner's old state, until it has the new one. */
  private oldBlocks: BlockIndex<S> | undefined;
  private fetch: SnapshotFetch | undefined;
  private log: TransferLog | undefined;
  private readonly beganAt: number;
  private reportedAt = -Infinity;
  private bytes = 0;
  /** This node is copying or fetching, and its engine is not activated. */
  private isPreparing = false;
  private isClosed = false;

  constructor(private readonly options: JoinOptions<S>) {
    const { context, engine, backlog, result, roles } = options;
    const { nodeId } = context;
    this.link = new JoinLink(context.ring, result.ringId);
    this.joiners = new Set(roles.joiners.filter((node) => result.participants.has(node)));
    this.holders = [...result.participants.keys()].filter((node) => !this.joiners.has(node));
    this.beganAt = context.clock.now();
    if (nodeId !== roles.donor && !roles.joiners.includes(nodeId)) return;
    backlog.begin();
    this.isPreparing = true;
    const haveOldStates = roles.joiners.every((node) => result.rejoined?.nodes.includes(node));
    this.copying = turnsOf(context).queue();
    if (nodeId === roles.donor) {
      this.source = new SnapshotSource(this.link, roles.joiners, haveOldStates);
      this.copying.add(this.offer(this.source));
      return;
    }
    if (haveOldStates) this.copying.add(this.listOldBlocks());
    const details = `, from node ${withName(roles.donor, context.log)} to node ${withName(nodeId, context.log)}; its requests on this node wait until that is done`;
    this.log = new TransferLog(context, engine.name, details);
  }

  get hasJoiners(): boolean {
    return this.joiners.size > 0;
  }

  get isDonor(): boolean {
    return this.source !== undefined && this.hasJoiners;
  }

  /** This node's rank for announcing expiries: the joiners come last. Undefined if there are none. */
  get rank(): number | undefined {
    return this.hasJoiners ? [...this.holders, ...this.joiners].indexOf(this.options.context.nodeId) : undefined;
  }

  isJoining(node: number): boolean {
    return this.joiners.has(node);
  }

  checkDeparture(remains: (node: number) => boolean): DepartureAnswer {
    const { holders } = this;
    const progress = [...this.reports.values()].reduce((sum, { bytes }) => sum + bytes, 0);
    const answer = { catchingUp: [...this.joiners], progress };
    if (holders.some(remains)) return answer;
    return {
      ...answer,
      obstacle: `its state is still being transferred from ${nodeList(holders, this.options.context.log)}`,
      losesState: true,
    };
  }

  receive(chunk: Chunk, sender: number): void {
    const { context, roles } = this.options;
    if (chunk.join === undefined || !sameRing(chunk, this.link.ringId)) return;
    const { offer, request, piece, progress, done, known } = chunk.join;
    if (done === true) return this.onDone(sender);
    if (this.isClosed) return;
    if (progress !== undefined) this.onProgress(sender, progress);
    if (request !== undefined) this.source?.answer(sender, request);
    if (known !== undefined) this.source?.addKnown(sender, known);
    if (sender !== roles.donor) return;
    if (offer === true && this.isJoining(context.nodeId)) this.fetch ??= this.beginFetch();
    if (piece?.node === context.nodeId) this.fetch?.receive(piece);
  }

  /** The host re-forms the ring if this was the donor or a joiner. */
  engineStopped(node: number, run: number): void {
    if (this.options.result.participants.get(node)?.run === run)
      this.holders = this.holders.filter((holder) => holder !== node);
  }

  reportProgress(): void {
    const { context, backlog } = this.options;
    this.reportedAt = context.clock.now();
    this.link.multicast({ progress: { bytes: this.bytes, full: backlog.isFull } });
  }

  reportDone(): void {
    this.log?.ended(this.bytes);
    this.link.multicast({ done: true });
  }

  /**
   * The ring ends. A joiner that lacks a part of the state abandons its fetch, and begins again in the next one. Only the first call
   * says so, because the engine may load another state between the transitional configuration and the regular one.
   */
  interrupt(): 'abandoned' | 'nothing abandoned' {
    const { context, roles } = this.options;
    if (this.isClosed) return 'nothing abandoned';
    this.close();
    if (this.isPreparing && context.nodeId === roles.donor) this.proceed();
    return this.isPreparing ? 'abandoned' : 'nothing abandoned';
  }

  close(): void {
    this.isClosed = true;
    this.isCongested = false;
    this.link.close();
    this.copying?.clear();
    this.fetch?.close();
    this.source = undefined;
  }

  private *offer(source: SnapshotSource<S>): Steps {
    const { context, engine, expiries, result, roles } = this.options;
    context.log.log(
      'notice',
      `Service ${engine.name} on node ${withName(context.nodeId, context.log)} sends its state to ${nodeList(roles.joiners, context.log)}`,
    );
    yield* source.copy(engine, result.generation, expiries.stableRecords(this.beganAt));
    this.proceed();
  }

  private *listOldBlocks(): Steps {
    const { engine, result } = this.options;
    const blocks: Block<S>[] = [];
    for (const block of blocksOf(engine.snapshot(engine.state(), result.generation))) {
      blocks.push(block);
      yield;
    }
    this.oldBlocks = indexOf(blocks);
    for (const known of listsOf(blocks)) this.link.multicast({ known });
  }

  private *reuse(digests: Uint8Array, stage: S): Steps {
    for (const key of keysOf(digests)) {
      for (const record of this.oldBlocks!.get(key)!.records) {
        if ('content' in record) record.loadInto(stage);
        // A stage may keep and change a record, and a block may occur twice.
        else this.options.engine.load(stage, new Uint8Array(record));
        yield;
      }
    }
  }

  private beginFetch(): SnapshotFetch {
    const { context, engine, expiries, backlog, result, roles } = this.options;
    const { state } = result.branches[0]!;
    return new SnapshotFetch({
      link: this.link,
      clock: context.clock,
      turns: turnsOf(context),
      names: context.log,
      donor: roles.donor,
      joiners: roles.joiners.length,
      load: (record, isDeadline) => {
        if (isDeadline) result.deadlines[0]!.push(expiries.read(record, this.beganAt));
        else engine.load(state, record);
      },
      reuse: (digests) => this.reuse(digests, state),
      loaded: (bytes, isLast) => {
        this.bytes += bytes;
        backlog.grant(bytes);
        this.log!.progressed(this.bytes);
        if (context.clock.now() - this.reportedAt >= REPORT_MS) this.reportProgress();
        if (isLast) this.proceed();
      },
    });
  }

  private proceed(): void {
    this.isPreparing = false;
    this.oldBlocks = undefined;
    this.options.backlog.drain(this.options.adoption(), { at: this.beganAt, synchronizing: true });
  }

  private onProgress(node: number, progress: JoinProgress): void {
    this.reports.set(node, progress);
    this.isCongested = [...this.reports.values()].some(({ full }) => full);
  }

  private onDone(node: number): void {
    if (!this.isClosed) this.onProgress(node, { bytes: this.reports.get(node)?.bytes ?? 0, full: false });
    if (!this.joiners.delete(node)) return;
    this.holders = [...this.holders, node].sort((a, b) => a - b);
    if (this.hasJoiners) this.source?.acknowledge(node, Infinity);
    else this.source = undefined;
    this.options.joined(node);
  }
}

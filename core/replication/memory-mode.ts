import type { RingId } from '../base/ring.js';
import type { PluginContext } from '../host/plugin.js';
import { CatchUp } from './catch-up.js';
import { Fn } from './engine-wire.js';
import { encoded } from './snapshot-blocks.js';
import type { SnapshotRecord } from './snapshot-blocks.js';
import { StateTransfer } from './state-transfer.js';
import type { Participant, TransferResult, TransferSource } from './state-transfer.js';

/** Interval between log lines about a catch-up that is still running. */
const PROGRESS_INTERVAL_MS = 5000;
const NS_IN_MS = 1_000_000n;

/** A `ReplicatedEngine` as its in-memory mode sees it. */
export interface MemoryPort<S> extends Pick<
  TransferSource<S>,
  'run' | 'generation' | 'expiries' | 'mayCatchUp' | 'announcement' | 'stage' | 'load' | 'mergeInSteps'
> {
  readonly id: number;
  readonly name: string;
  state(): S;
  sequence(): number;
  participants(): ReadonlyMap<number, Participant>;
  snapshot(state: S): Iterable<SnapshotRecord<S>>;
  /** The transfer is complete. Its participants are those whose engines still run. */
  activate(result: TransferResult<S>): void;
}

/** Brings the members of a service without the option `durable` to the same state after each membership change. */
export class MemoryMode<S> {
  readonly transfer: StateTransfer<S>;
  readonly catchUp: CatchUp;
  /** Runs of engines that have stopped since the last synchronization began, by node. */
  readonly stopped = new Map<number, number>();
  isTransferring = false;
  private catchUpBegan = 0;
  private progressLogged = 0;
  /** The state may have changed since the engine started empty. */
  private touched = false;

  constructor(
    private readonly context: PluginContext,
    private readonly engine: MemoryPort<S>,
  ) {
    this.transfer = new StateTransfer(this.transferSource());
    this.catchUp = new CatchUp(context.ring, context.clock, this.transfer);
  }

  syncInit(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    this.stopped.clear();
    this.isTransferring = true;
    this.transfer.init(transitional, members, ringId);
  }

  syncActivate(): void {
    if (!this.transfer.needsCatchUp) return this.activate();
    this.context.log.log(
      'notice',
      `Service ${this.engine.name} transfers its state in the background; its requests wait until that is done`,
    );
    this.catchUpBegan = this.progressLogged = this.context.clock.now();
    this.catchUp.begin();
  }

  chunkCame(message: Uint8Array, sender: number): void {
    const { ring, clock, log } = this.context;
    this.transfer.chunk(message, sender);
    // After a transitional configuration, the next ring's transfer takes over.
    if (!this.catchUp.frozen || ring.synchronizing) return;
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

  /** An operation is about to be applied. */
  changing(): void {
    this.touched = true;
    this.transfer.noteQuorum();
  }

  private activate(): void {
    const result = this.transfer.activate();
    this.isTransferring = false;
    this.catchUp.end();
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
    this.engine.activate({ ...result, participants });
  }

  private transferSource(): TransferSource<S> {
    // eslint-disable-next-line @typescript-eslint/no-this-alias -- its getters have to see the present state
    const mode = this;
    const { engine } = this;
    const { nodeId, ring, machine, quorum } = this.context;
    const { run, generation, expiries, mayCatchUp, announcement, stage, load, mergeInSteps } = engine;
    const recordsOf = (state: S): Iterable<Uint8Array> => encoded(engine.snapshot(state));
    return {
      ...{ nodeId, run, generation, expiries, mayCatchUp, announcement, stage, load, mergeInSteps },
      get resends() {
        return mode.catchUp.hasSkipped;
      },
      get isUntouched() {
        return !mode.touched && sameRecords(recordsOf(engine.state()), recordsOf(engine.stage()));
      },
      get epochMs() {
        return Number(machine.epochNs() / NS_IN_MS);
      },
      get sequence() {
        return engine.sequence();
      },
      get state() {
        return engine.state();
      },
      get quorate() {
        return quorum.wasQuorate ?? quorum.quorate;
      },
      hasService: (node) => ring.servicesOf?.(node)?.has(engine.id) ?? true,
      snapshot: () => engine.snapshot(engine.state()),
      multicastHello: (body) => ring.multicast(Fn.HELLO, [body]),
      multicastChunk: (body) => ring.multicast(Fn.CHUNK, [body]),
    };
  }
}

function sameRecords(one: Iterable<Uint8Array>, other: Iterable<Uint8Array>): boolean {
  const others = other[Symbol.iterator]();
  for (const record of one) {
    const { done, value } = others.next();
    if (done === true || value.length !== record.length || !record.every((byte, at) => byte === value[at]))
      return false;
  }
  return others.next().done === true;
}

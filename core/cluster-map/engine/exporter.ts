import type { Timer } from '../../base/clock.js';
import { CsErrorCode, type CsErrorNumber } from '../../base/errors.js';
import { Guarantee, type RingId } from '../../base/ring.js';
import type { DurableKeys } from '../../coordination/engine/map/cluster-keys.js';
import { numberValue, ValueType, type CmapValue } from '../../protocol/cmap.js';
import { Refusals } from '../../services/handlers.js';
import { CONFIRMATION, ORDER } from './client-changes.js';
import type { ClusterMapDependencies } from './engine.js';
import { Change, Order } from './messages.proto.js';
import { MARKER } from './shared-map.js';

/** The limit of undelivered exports, so that they leave room for other traffic. */
const MAX_IN_FLIGHT = 32;
const RETRY_MS = 1000;

/** One export: some keys, and then the marker. */
interface Round {
  readonly ringId: RingId;
  readonly marker: number;
  /** The keys still to be sent, in reverse order. */
  readonly keys: string[];
  inFlight: number;
  isMarked: boolean;
  hasFailed: boolean;
}

/**
 * Writes changes of the durable map to the in-memory copy, with the messages that all releases apply. An export is never resent on the
 * next ring, whose copy may be another: the marker would then claim changes that the copy lacks.
 */
export class Exporter {
  private round: Round | undefined;
  private readonly pause: Timer;
  private readonly refusals: Refusals;
  private armed = false;

  /** @param wake asks for another call of `run` */
  constructor(
    private readonly dependencies: ClusterMapDependencies,
    private readonly durable: DurableKeys,
    private readonly wake: () => void,
  ) {
    this.pause = dependencies.clock.timer(wake);
    this.refusals = new Refusals(dependencies.logger);
  }

  /** Continues this ring's export, or begins one of `keys`, which brings the copy up to `marker`. */
  run(ringId: RingId, marker: number, keys: () => string[]): void {
    if (this.pause.running) return;
    if (this.round?.ringId !== ringId) {
      this.round = { ringId, marker, keys: keys().reverse(), inFlight: 0, isMarked: false, hasFailed: false };
    }
    const { round } = this;
    while (round.keys.length > 0 && round.inFlight < MAX_IN_FLIGHT) {
      const key = round.keys.at(-1)!;
      if (!this.send(round, key, this.durable.keys.get(key))) return;
      round.keys.pop();
    }
    if (round.inFlight > 0) return;
    if (round.hasFailed) this.retry();
    else round.isMarked = this.send(round, MARKER, numberValue(ValueType.U64, round.marker));
  }

  /** An order of the present ring was applied. */
  delivered({ run, seq }: Order, sender: number, result: CsErrorNumber): void {
    const { round } = this;
    if (run !== 0 || sender !== this.dependencies.ring.nodeId || round?.ringId.seq !== seq) return;
    round.inFlight--;
    round.hasFailed ||= result === CsErrorCode.ERR_NO_SPACE;
    if (round.isMarked && round.hasFailed) this.retry();
    else if (round.isMarked) this.reset();
  }

  reset(): void {
    this.round = undefined;
    this.pause.stop();
  }

  private retry(): void {
    this.refusals.note(
      'the cluster map is full, so nodes of earlier releases do not get all changes of the "cluster." keys: delete a key, or upgrade them',
    );
    this.reset();
    this.pause.start(RETRY_MS);
  }

  private send(round: Round, key: string, value: CmapValue | undefined): boolean {
    const { ring } = this.dependencies;
    const { representative, seq } = round.ringId;
    const change =
      value === undefined ? { change: Change.DELETE } : { change: Change.SET, type: value.type, value: value.bytes };
    const { count } = this.durable.keys;
    const order = Order.encode({ ...CONFIRMATION, ...change, key, representative, seq, run: 0, number: 0, count });
    if (!ring.synchronizing && ring.multicast(ORDER, [order], Guarantee.SAFE)) {
      round.inFlight++;
      return true;
    }
    if (this.armed) return false;
    this.armed = true;
    ring.whenRoom(() => {
      this.armed = false;
      this.wake();
    });
    return false;
  }
}

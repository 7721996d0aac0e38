import type { Timer } from '../../../base/clock.js';
import { isCmapKey } from '../../../base/cmap-key.js';
import { CsErrorCode, type CsErrorNumber } from '../../../base/errors.js';
import { CmapChangeKind } from '../../coordination/protocol/map.js';
import type { CmapChange } from '../../coordination/protocol/map.proto.js';
import { checkValue, VALUE_LIMIT } from '../../../services/cmap/protocol.js';
import type { Availability } from '../../../replication/durable/availability.js';
import type { ChangeDone, KeyUpdate } from '../../../services/cmap/shared-keys.js';
import { Refusals } from '../../../services/handlers.js';
import type { ClusterMapDependencies } from './engine.js';

const { ERR_FAILED_OPERATION, ERR_INTERRUPT, ERR_INVALID_PARAM, ERR_NAME_TOO_LONG, ERR_NOT_EXIST, ERR_TRY_AGAIN } =
  CsErrorCode;

/** The maximum of pending writes. Each client has at most one. */
const MAX_PENDING = 1000;
/** cmap's libraries wait without a limit, so the node gives up for them, as it must when most disks are full. */
const TIMEOUT_MS = 30_000;
const CHECK_INTERVAL_MS = 1000;

const TIMED_OUT = 'no result after 30 s; see "chorale status"';

type MapUpdate = Omit<CmapChange, 'run' | 'number'>;

/** Changes no key. */
const BARRIER: MapUpdate = { change: CmapChangeKind.CONFIRM, key: '', type: 0, value: new Uint8Array(0), step: 0 };

interface Write {
  readonly update: MapUpdate;
  readonly done: ChangeDone;
  readonly deadline: number;
}

/** The writes of local cmap clients that wait for the durable map, or for its result. Each gets exactly one response. */
export class DurableWrites {
  private waiting: Write[] = [];
  /** By number, ascending. */
  private readonly sent = new Map<number, Write>();
  private last = 0;
  /** A membership change may have dropped sent writes. The result of any later change tells which. */
  private needsBarrier = false;
  private isClosed = false;
  private readonly timer: Timer;
  private readonly refusals: Refusals;

  constructor(
    private readonly dependencies: ClusterMapDependencies,
    private readonly availability: () => Availability,
  ) {
    this.timer = dependencies.clock.timer(() => this.expire());
    this.refusals = new Refusals(dependencies.logger);
  }

  get count(): number {
    return this.waiting.length + this.sent.size;
  }

  add(wanted: KeyUpdate, done: ChangeDone): void {
    const refusal = this.isClosed ? ERR_FAILED_OPERATION : refusalOf(wanted);
    if (refusal !== undefined) return done(refusal);
    if (this.count >= MAX_PENDING) return done(ERR_TRY_AGAIN);
    this.dispatch({ update: toMapUpdate(wanted), done, deadline: this.dependencies.clock.now() + TIMEOUT_MS });
    if (!this.timer.running && this.count > 0) this.timer.start(CHECK_INTERVAL_MS);
  }

  /** Sends or refuses the waiting writes, if the durable map has recovered. */
  send(): void {
    if (this.needsBarrier && this.availability().state === 'serving') {
      this.needsBarrier = false;
      if (this.sent.size > 0) this.submit(BARRIER);
    }
    for (const write of this.waiting.splice(0)) this.dispatch(write);
  }

  applied({ run, number }: CmapChange, node: number, result: CsErrorNumber | undefined): void {
    if (node !== this.dependencies.ring.nodeId || run !== this.dependencies.run) return;
    for (const [own, write] of this.sent) {
      if (own > number) break;
      this.sent.delete(own);
      if (own === number && result !== undefined)
        write.done(result, this.dependencies.durable.keys.get(write.update.key));
      else this.waiting.push(write);
    }
  }

  statusChanged(): void {
    this.needsBarrier = true;
    if (this.availability().state === 'unavailable') this.interrupt();
  }

  /** The results of the sent writes will not be known. */
  interrupt(): void {
    const writes = [...this.sent.values()];
    this.sent.clear();
    for (const { done } of writes) done(ERR_INTERRUPT);
  }

  close(): void {
    this.isClosed = true;
    this.timer.stop();
    this.interrupt();
    for (const { done } of this.waiting.splice(0)) done(ERR_FAILED_OPERATION);
  }

  private dispatch(write: Write): void {
    const { state, text } = this.availability();
    if (state === 'recovering') this.waiting.push(write);
    else if (state === 'serving') this.sent.set(this.submit(write.update), write);
    else this.refuse(write, text);
  }

  private submit(update: MapUpdate): number {
    this.dependencies.durable.change({ ...update, run: this.dependencies.run, number: ++this.last });
    return this.last;
  }

  private refuse({ update, done }: Write, cause: string, error: CsErrorNumber = ERR_FAILED_OPERATION): void {
    this.refusals.note(`a client tried to change ${update.key} while the durable map cannot commit: ${cause}`);
    done(error);
  }

  private expire(): void {
    const now = this.dependencies.clock.now();
    for (const write of this.waiting.splice(0)) {
      if (write.deadline > now) this.waiting.push(write);
      else this.refuse(write, TIMED_OUT);
    }
    for (const [number, write] of this.sent) {
      if (write.deadline <= now && this.sent.delete(number)) this.refuse(write, TIMED_OUT, ERR_INTERRUPT);
    }
    // Writes are also dropped while too many disks are full.
    this.needsBarrier = true;
    this.send();
    if (this.count > 0) this.timer.start(CHECK_INTERVAL_MS);
  }
}

/** The error for a change that is invalid whatever the map contains. */
function refusalOf(wanted: KeyUpdate): CsErrorNumber | undefined {
  if (!isCmapKey(wanted.key)) return wanted.kind === 'set' ? ERR_NAME_TOO_LONG : ERR_NOT_EXIST;
  if (wanted.kind === 'set' && checkValue(wanted, VALUE_LIMIT) === undefined) return ERR_INVALID_PARAM;
  return undefined;
}

/** Converts a change to its wire form, copying the value. */
function toMapUpdate(wanted: KeyUpdate): MapUpdate {
  const { kind, key } = wanted;
  if (kind === 'delete') return { ...BARRIER, change: CmapChangeKind.DELETE, key };
  if (kind === 'adjust') return { ...BARRIER, change: CmapChangeKind.ADJUST, key, step: wanted.step };
  return { ...BARRIER, change: CmapChangeKind.SET, key, type: wanted.type, value: wanted.bytes.slice() };
}

import { BELOW_WRAP, nextNumber } from '../../base/counters.js';
import { isCmapKey } from '../../base/cmap-key.js';
import { CsErrorCode, type CsErrorNumber } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import { Guarantee, type RingId } from '../../base/ring.js';
import type { ServiceRing } from '../../host/service-engine.js';
import { checkValue, VALUE_LIMIT, type CmapValue } from '../../protocol/cmap.js';
import type { ChangeDone, KeyUpdate } from '../../services/cmap/shared-keys.js';
import { Refusals } from '../../services/handlers.js';
import { Change, Order } from './messages.proto.js';
import type { MapUpdate } from './shared-map.js';

const { ERR_FAILED_OPERATION, ERR_INTERRUPT, ERR_INVALID_PARAM, ERR_NAME_TOO_LONG, ERR_NOT_EXIST } = CsErrorCode;

/** The message function number. */
export const ORDER = 0;

export interface Readiness {
  /** This node is allowed to change the map. */
  readonly mayChange: boolean;
  /** The ring whose members have agreed on the map. While it is undefined, changes wait. */
  readonly ringId: RingId | undefined;
}

/** A change that a client of this node waits for. */
interface Waiting {
  readonly update: MapUpdate;
  readonly done: ChangeDone;
  /** The provisional result of a change that was applied while the ring was ending, so that other nodes may have missed it. */
  result: CsErrorNumber | undefined;
  /** The key's value right after the change. */
  value?: CmapValue | undefined;
}

/** The pending changes of local clients in the in-memory copy. Each gets exactly one response. */
export class ClientChanges {
  private readonly waiting = new Map<number, Waiting>();
  /** The numbers of the changes still to be sent, in order. */
  private unsent: number[] = [];
  private last = BELOW_WRAP;
  private armed = false;
  private readonly refusals: Refusals;

  /** @param run identifies this instance of the engine */
  constructor(
    private readonly ring: ServiceRing,
    private readonly run: number,
    logger: Logger,
    private readonly readiness: () => Readiness,
  ) {
    this.refusals = new Refusals(logger);
  }

  get count(): number {
    return this.waiting.size;
  }

  add(update: MapUpdate, done: ChangeDone): void {
    this.last = nextNumber(this.last, this.waiting);
    this.waiting.set(this.last, { update, done, result: undefined });
    this.unsent.push(this.last);
    this.send();
  }

  /** Sends the queued changes once the ring is synchronized and has room. */
  send(): void {
    const { ring, run, waiting, unsent } = this;
    while (unsent.length > 0) {
      const number = unsent[0]!;
      const one = waiting.get(number);
      const { mayChange, ringId } = this.readiness();
      if (one !== undefined && !mayChange) {
        this.refusals.note(`a client tried to change ${one.update.key} while too few nodes are present`);
        this.answer(number, one.result === undefined ? ERR_FAILED_OPERATION : ERR_INTERRUPT);
      } else if (one !== undefined) {
        if (ringId === undefined || ring.synchronizing) break;
        const { representative, seq } = ringId;
        const order = { ...(one.result === undefined ? one.update : CONFIRMATION), representative, seq, run, number };
        if (!ring.multicast(ORDER, [Order.encode(order)], Guarantee.SAFE)) break;
      }
      unsent.shift();
    }
    if (unsent.length === 0 || this.armed) return;
    this.armed = true;
    ring.whenRoom(() => {
      this.armed = false;
      this.send();
    });
  }

  /** The change was delivered on a later ring, so no node applied it. */
  missed(order: Order, sender: number): void {
    if (!this.isOwn(order, sender)) return;
    this.unsent.push(order.number);
    this.send();
  }

  /** All remaining members have applied the change. `isSure` means that no member can have missed it. */
  made(order: Order, sender: number, result: CsErrorNumber, isSure: boolean, value?: CmapValue): void {
    if (!this.isOwn(order, sender)) return;
    const one = this.waiting.get(order.number)!;
    one.result ??= result;
    one.value ??= value;
    if (isSure) this.answer(order.number, one.result);
  }

  /**
   * The members of a new ring have agreed on a map. If it is not this node's (`isOther`), the outcome of provisional changes is
   * unknown.
   */
  agreed(isOther: boolean): void {
    for (const [number, { result }] of this.waiting) {
      if (result === undefined) continue;
      if (isOther) this.answer(number, ERR_INTERRUPT);
      else if (!this.unsent.includes(number)) this.unsent.push(number);
    }
  }

  /** Fails all pending changes with ERR_INTERRUPT. */
  close(): void {
    for (const number of [...this.waiting.keys()]) this.answer(number, ERR_INTERRUPT);
    this.unsent.length = 0;
  }

  private isOwn({ run, number }: Order, sender: number): boolean {
    return sender === this.ring.nodeId && run === this.run && this.waiting.has(number);
  }

  private answer(number: number, error: CsErrorNumber): void {
    const { done, value } = this.waiting.get(number)!;
    this.waiting.delete(number);
    done(error, value);
  }
}

/** The error for a change that is invalid whatever the map contains. */
export function refusalOf(wanted: KeyUpdate): CsErrorNumber | undefined {
  if (!isCmapKey(wanted.key)) return wanted.kind === 'set' ? ERR_NAME_TOO_LONG : ERR_NOT_EXIST;
  if (wanted.kind === 'set' && checkValue(wanted, VALUE_LIMIT) === undefined) return ERR_INVALID_PARAM;
  return undefined;
}

/** Converts a change to its wire form, copying the value. */
export function toMapUpdate(wanted: KeyUpdate): MapUpdate {
  const { kind, key } = wanted;
  if (kind === 'delete') return { ...CONFIRMATION, change: Change.DELETE, key };
  if (kind === 'adjust') return { ...CONFIRMATION, change: Change.ADJUST, key, step: wanted.step };
  return { ...CONFIRMATION, change: Change.SET, key, type: wanted.type, value: wanted.bytes.slice() };
}

export const CONFIRMATION: MapUpdate = { change: Change.CONFIRM, key: '', type: 0, value: new Uint8Array(0), step: 0 };

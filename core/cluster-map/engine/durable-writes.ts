import type { Timer } from '../../base/clock.js';
import { CsErrorCode, type CsErrorNumber } from '../../base/errors.js';
import type { CmapChange } from '../../coordination/protocol/map.proto.js';
import type { DurableKeys } from '../../coordination/engine/map/cluster-keys.js';
import type { ChangeDone } from '../../services/cmap/shared-keys.js';
import { Refusals } from '../../services/handlers.js';
import type { Copy } from './bridge.js';
import { CONFIRMATION } from './client-changes.js';
import type { ClusterMapDependencies } from './engine.js';
import type { MapUpdate } from './shared-map.js';

const { ERR_FAILED_OPERATION, ERR_INTERRUPT } = CsErrorCode;

/** cmap's libraries wait without a limit, so the node gives up for them, as it must when most disks are full. */
const TIMEOUT_MS = 30_000;
const CHECK_INTERVAL_MS = 1000;

export type Route = 'durable' | 'copy' | 'wait' | 'refuse';

interface Write {
  readonly update: MapUpdate;
  readonly done: ChangeDone;
  readonly deadline: number;
}

/** The writes of local cmap clients that wait for their route, or for the durable map's result. Each gets exactly one response. */
export class DurableWrites {
  private waiting: Write[] = [];
  /** By number, ascending. */
  private readonly sent = new Map<number, Write>();
  private last = 0;
  /** A membership change may have dropped sent writes. The result of any later change tells which. */
  private needsBarrier = false;
  private readonly timer: Timer;
  private readonly refusals: Refusals;

  constructor(
    private readonly dependencies: ClusterMapDependencies,
    private readonly durable: DurableKeys,
    private readonly copy: Copy,
    private readonly route: (key: string) => Route,
  ) {
    this.timer = dependencies.clock.timer(() => this.expire());
    this.refusals = new Refusals(dependencies.logger);
  }

  get count(): number {
    return this.waiting.length + this.sent.size;
  }

  add(update: MapUpdate, done: ChangeDone): void {
    this.dispatch({ update, done, deadline: this.dependencies.clock.now() + TIMEOUT_MS });
    if (!this.timer.running && this.count > 0) this.timer.start(CHECK_INTERVAL_MS);
  }

  /** Sends the writes whose route has become clear. */
  send(): void {
    if (this.needsBarrier && this.durable.availability.state === 'serving') {
      this.needsBarrier = false;
      if (this.sent.size > 0) this.submit(CONFIRMATION);
    }
    for (const write of this.waiting.splice(0)) this.dispatch(write);
  }

  applied({ run, number }: CmapChange, node: number, result: CsErrorNumber | undefined): void {
    if (node !== this.dependencies.ring.nodeId || run !== this.dependencies.run) return;
    for (const [own, write] of this.sent) {
      if (own > number) break;
      this.sent.delete(own);
      if (own === number && result !== undefined) write.done(result, this.durable.keys.get(write.update.key));
      else this.waiting.push(write);
    }
  }

  statusChanged(): void {
    this.needsBarrier = true;
    if (!this.copy.mayChange() || this.durable.availability.state === 'unavailable') this.interrupt();
  }

  /** The results of the sent writes will not be known. */
  interrupt(): void {
    const writes = [...this.sent.values()];
    this.sent.clear();
    for (const { done } of writes) done(ERR_INTERRUPT);
  }

  close(): void {
    this.timer.stop();
    this.interrupt();
    for (const { done } of this.waiting.splice(0)) done(ERR_FAILED_OPERATION);
  }

  private dispatch(write: Write): void {
    const { update, done } = write;
    const route = this.route(update.key);
    if (route === 'wait') this.waiting.push(write);
    else if (route === 'durable') this.sent.set(this.submit(update), write);
    // The copy refuses a write without quorum itself.
    else if (route === 'copy' || !this.copy.mayChange()) this.copy.change(update, done);
    else this.refuse(write);
  }

  private submit(update: MapUpdate): number {
    this.durable.change({ ...update, run: this.dependencies.run, number: ++this.last });
    return this.last;
  }

  private refuse({ update, done }: Write, error: CsErrorNumber = ERR_FAILED_OPERATION): void {
    this.refusals.note(
      `a client tried to change ${update.key} while the durable map cannot commit: see "chorale status"`,
    );
    done(error);
  }

  private expire(): void {
    const now = this.dependencies.clock.now();
    for (const write of this.waiting.splice(0)) {
      if (write.deadline > now) this.waiting.push(write);
      else this.refuse(write);
    }
    for (const [number, write] of this.sent) {
      if (write.deadline <= now && this.sent.delete(number)) this.refuse(write, ERR_INTERRUPT);
    }
    // Writes are also dropped while too many disks are full.
    this.needsBarrier = true;
    this.send();
    if (this.count > 0) this.timer.start(CHECK_INTERVAL_MS);
  }
}

import type { Clock } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import { withName } from '../../base/node-list.js';
import type { MessageReceiver } from '../../base/ring.js';
import type { ServiceEngine } from '../../host/contract/service-engine.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import { Outbox } from '../../host/contract/outbox.js';
import type { Icmap } from '../cmap/icmap.js';
import { Refusals, ringHandlers } from '../handlers.js';
import { REQUEST_HEADER, ringMessage } from '../../client/protocol/packet.js';

export interface PloadDependencies {
  readonly ring: ServiceRing;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Has `pload.start`, `pload.count` and `pload.size`. */
  readonly map: Icmap;
  /** Called after the load: the daemon exits at once, without a leave message. */
  finished(result: string): void;
}

/** The value that `pload.start` must be set to, so that nobody starts a load by accident. */
export const START_PHRASE = 'i_totally_understand_pload_will_crash_my_cluster_and_kill_corosync_on_exit';
/** Corosync's maximum message size. */
export const PLOAD_SIZE_LIMIT = 1024 * 1024;
const DEFAULT_COUNT = 1_500_000;
const DEFAULT_SIZE = 300;
const RingFn = { START: 0, MCAST: 1 } as const;
const START_BYTES = 24;

/**
 * Corosync's load test (service 4): one node starts it, every node multicasts as fast as the ring allows, and each daemon exits when it
 * has received as many messages as one node sends.
 */
export class PloadEngine implements ServiceEngine {
  readonly name = 'pload';
  readonly id = 4;
  readonly priority = 1;
  readonly version = 1;
  readonly messages: readonly MessageReceiver[];

  private readonly outbox: Outbox;
  private unfollow: (() => void) | undefined;
  /** The messages that each node sends; 0 until a load starts. */
  private wanted = 0;
  private size = 0;
  private unsent = 0;
  private delivered = 0;
  private began = 0;

  constructor(private readonly dependencies: PloadDependencies) {
    this.outbox = new Outbox(dependencies.ring, true);
    this.messages = ringHandlers(new Refusals(dependencies.logger), [
      [START_BYTES, (message, sender) => this.begin(message.u32(16), message.u32(20), sender)],
      [REQUEST_HEADER, () => this.count()],
    ]);
  }

  /** Tracking starts only now, so that the phrase has no effect in the configuration file. */
  start(): void {
    this.unfollow = this.dependencies.map.follow('pload.', () => this.keysChanged());
  }

  stop(): void {
    this.unsent = 0;
    this.unfollow?.();
    this.outbox.close();
  }

  dump(): unknown {
    return { messages: this.delivered, remaining: this.unsent, sent: this.wanted - this.unsent };
  }

  private keysChanged(): void {
    const { map, logger } = this.dependencies;
    if (this.wanted > 0 || map.string('pload.start') !== START_PHRASE) return;
    const count = map.u32('pload.count') ?? DEFAULT_COUNT;
    const wanted = map.u32('pload.size') ?? DEFAULT_SIZE;
    const size = Math.min(wanted, PLOAD_SIZE_LIMIT);
    if (size < wanted) logger.log('warning', `pload.size exceeds the maximum message size; using ${size}`);
    this.outbox.send(RingFn.START, ringMessage(START_BYTES).u32(16, count).u32(20, size).body);
  }

  /** Handles a start message. A second one is ignored. */
  private begin(count: number, size: number, sender: number): void {
    const { logger, ring } = this.dependencies;
    if (this.wanted > 0) return;
    if (count === 0 || size > PLOAD_SIZE_LIMIT)
      return logger.log(
        'warning',
        `node ${withName(sender, logger)} requested a load of ${count} messages of ${size} bytes: ignored`,
      );
    logger.log('warning', `node ${withName(sender, logger)} started a load test; this daemon exits when it completes`);
    this.wanted = this.unsent = count;
    this.size = size;
    const parts = [new Uint8Array(Math.max(0, size - REQUEST_HEADER))];
    const send = (): void => {
      while (this.unsent > 0 && !ring.synchronizing && ring.multicast(RingFn.MCAST, parts)) this.unsent--;
      if (this.unsent > 0) ring.whenRoom(send);
    };
    send();
  }

  private count(): void {
    const { clock, finished } = this.dependencies;
    if (this.delivered++ === 0) this.began = clock.now();
    if (this.delivered !== this.wanted) return;
    const seconds = Math.max(clock.now() - this.began, 1e-3) / 1000;
    const rate = this.wanted / seconds;
    const megabytes = (rate * this.size) / (1024 * 1024);
    finished(
      `${this.wanted} Writes ${this.size} bytes per write ${seconds.toFixed(3)} seconds runtime, ` +
        `${rate.toFixed(3)} TP/S, ${megabytes.toFixed(3)} MB/S.`,
    );
  }
}

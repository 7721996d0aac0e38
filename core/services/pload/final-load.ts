import type { Clock } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import type { MessageView } from '../../base/message-view.js';
import type { Icmap } from '../cmap/icmap.js';
import type { Tracker } from '../cmap/key-trackers.js';
import { TrackEvent } from '../../protocol/cmap.js';
import type { Outbox } from '../../host/outbox.js';
import { ringMessage } from '../../protocol/packet.js';

export interface FinalLoadDependencies {
  /** Has `pload.start`, `pload.count` and `pload.size`. */
  readonly map: Icmap;
  /** Called after the load: the daemon exits at once, without a leave message. */
  finished(result: string): void;
}

/** The value that `pload.start` must be set to, so that nobody starts a load by accident. */
export const START_PHRASE = 'i_totally_understand_pload_will_crash_my_cluster_and_kill_corosync_on_exit';

const DEFAULT_COUNT = 1_500_000;
const DEFAULT_SIZE = 300;
/** The length of the start message. */
export const START_BYTES = 24;

/**
 * Corosync's load test: one node starts it, every node multicasts, and each daemon exits when it has received as many messages as one
 * node sends.
 */
export class FinalLoad {
  private tracker: Tracker | undefined;
  private wanted = 0;
  private size = 0;
  private delivered = 0;
  private began = 0;

  constructor(
    private readonly dependencies: FinalLoadDependencies,
    private readonly clock: Clock,
    private readonly logger: Logger,
    private readonly outbox: Outbox,
    private readonly limit: number,
    private readonly send: (count: number, size: number) => void,
  ) {}

  /** Tracking starts only now, so that the phrase has no effect in the configuration file. */
  start(): void {
    const { ADD, DELETE, MODIFY, PREFIX } = TrackEvent;
    this.tracker = this.dependencies.map.track('pload.', ADD | DELETE | MODIFY | PREFIX, () => this.keysChanged());
  }

  stop(): void {
    if (this.tracker) this.dependencies.map.untrack(this.tracker);
  }

  get running(): boolean {
    return this.wanted > 0;
  }

  /** Handles a start message. A second one is ignored. */
  ordered(message: MessageView, sender: number): void {
    if (this.running) return;
    const count = message.u32(16);
    const size = message.u32(20);
    if (count === 0 || size > this.limit) {
      this.logger.log('warning', `node ${sender} requested a load of ${count} messages of ${size} bytes: ignored`);
      return;
    }
    this.logger.log('warning', `node ${sender} started a load test; this daemon exits when it completes`);
    this.wanted = count;
    this.size = size;
    this.send(count, Math.max(size, 16));
  }

  /** Counts a delivered message. */
  message(): void {
    if (this.delivered++ === 0) this.began = this.clock.now();
    if (this.delivered !== this.wanted) return;
    const seconds = Math.max(this.clock.now() - this.began, 1e-3) / 1000;
    const rate = this.wanted / seconds;
    const megabytes = (rate * this.size) / (1024 * 1024);
    this.dependencies.finished(
      `${this.wanted} Writes ${this.size} bytes per write ${seconds.toFixed(3)} seconds runtime, ` +
        `${rate.toFixed(3)} TP/S, ${megabytes.toFixed(3)} MB/S.`,
    );
  }

  private keysChanged(): void {
    const { map } = this.dependencies;
    if (this.running || map.string('pload.start') !== START_PHRASE) return;
    const count = map.u32('pload.count') ?? DEFAULT_COUNT;
    const wanted = map.u32('pload.size') ?? DEFAULT_SIZE;
    const size = Math.min(wanted, this.limit);
    if (size < wanted) this.logger.log('warning', `pload.size exceeds the maximum message size; using ${size}`);
    this.outbox.send(0, ringMessage(START_BYTES).u32(16, count).u32(20, size).body);
  }
}

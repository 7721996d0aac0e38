import type { Timer } from '../../base/clock.js';
import type { KeyChange } from '../cmap/key-trackers.js';
import { TrackEvent, ValueType } from '../cmap/protocol.js';
import type { MonDependencies } from '../mon/engine.js';
import { periodIn } from '../mon/period.js';

export interface GuardDependencies extends MonDependencies {
  /** The resource has failed; `recovery` is the action to take. */
  failed(recovery: string): void;
  /** The resource was deleted from cmap. */
  gone(prefix: string): void;
}

const DEFAULT_PERIOD_MS = 6000;

/** A cmap resource that another party updates. It fails when its state is `failed` or its updates stop. */
export class GuardedResource {
  private readonly timer: Timer;
  private readonly unfollow: () => void;
  private period = DEFAULT_PERIOD_MS;

  /** `prefix` is `resources.KIND.NAME.` */
  constructor(
    private readonly prefix: string,
    private readonly dependencies: GuardDependencies,
  ) {
    const { map, logger, clock } = dependencies;
    this.timer = clock.timer(() => this.check());
    if (!map.get(`${prefix}poll_period`)) map.setNumber(`${prefix}poll_period`, ValueType.U64, this.period);
    this.unfollow = map.follow(prefix, (change) => this.changed(change));
    this.period = periodIn(map, prefix, logger) ?? this.period;
    if (map.string(`${prefix}recovery`) === undefined) {
      logger.log('info', `resource ${this.name} is not monitored: it has no recovery key`);
      return;
    }
    // Allow time for the first update.
    this.timer.start(Math.max(2 * this.period, DEFAULT_PERIOD_MS));
  }

  get guarded(): boolean {
    return this.timer.running;
  }

  close(): void {
    this.timer.stop();
    this.unfollow();
  }

  private get name(): string {
    return this.prefix.split('.')[2]!;
  }

  private changed({ event, key }: KeyChange): void {
    const part = key.slice(this.prefix.length);
    if (event === TrackEvent.DELETE) {
      if (part !== 'state') return;
      this.dependencies.logger.log('warning', `resource ${this.name} was deleted from cmap`);
      this.close();
      this.dependencies.gone(this.prefix);
      return;
    }
    if (part !== 'last_updated' && part !== 'current') this.configure();
  }

  private configure(): void {
    const { map, logger } = this.dependencies;
    const before = this.period;
    this.period = periodIn(map, this.prefix, logger) ?? before;
    const state = map.string(`${this.prefix}state`);
    const recovery = map.string(`${this.prefix}recovery`);
    this.timer.stop();
    if (recovery === undefined || state === undefined || state === 'stopped') return;
    // Use the longer period, because the updater may not have seen the new one yet.
    this.timer.start(Math.max(before, this.period));
  }

  private check(): void {
    if (this.isHealthy()) {
      this.timer.start(this.period);
      return;
    }
    const recovery = this.dependencies.map.string(`${this.prefix}recovery`) ?? '';
    this.dependencies.logger.log('crit', `${recovery} resource ${this.name} failed`);
    this.dependencies.failed(recovery);
  }

  private isHealthy(): boolean {
    const { map, logger } = this.dependencies;
    const updated = map.u64(`${this.prefix}last_updated`);
    const state = map.string(`${this.prefix}state`);
    if (updated === undefined || state === undefined || state === 'disabled') return false;
    if (updated === 0n) return true;
    const late = this.dependencies.machine.monotonicNs() - updated - BigInt(Math.round(this.period * 1.5 * 1e6));
    if (late <= 0n) return state !== 'failed';
    logger.log(
      'error',
      `resource ${this.name} was updated ${late / 1_000_000n} ms too late (period ${this.period} ms)`,
    );
    return false;
  }
}

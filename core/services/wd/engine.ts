import { messageOf } from '../../base/errors.js';
import type { Timer } from '../../base/clock.js';
import type { Power, Watchdog } from '../../base/power.js';
import type { ServiceEngine } from '../../host/contract/service-engine.js';
import type { Tracker } from '../cmap/key-trackers.js';
import { TrackEvent, ValueType } from '../cmap/protocol.js';
import type { MonDependencies } from '../mon/engine.js';
import { GuardedResource } from './resource.js';

export interface WdDependencies extends MonDependencies {
  readonly power: Power;
}

const TIMEOUT_KEY = 'resources.watchdog_timeout';
const DEVICE_KEY = 'resources.watchdog_device';
const DEFAULT_TIMEOUT_S = 6;
const MIN_TIMEOUT_S = 2;
const MAX_TIMEOUT_S = 120;
const STATE_KEY = /^resources\.(system|process)\.[^.]+\.state$/;

/**
 * The watchdog (service 7): keeps the configured watchdog device alive while all cmap resources that have a `recovery` are healthy. It
 * has no messages or clients.
 */
export class WdEngine implements ServiceEngine {
  readonly name = 'wd';
  readonly id = 7;
  readonly priority = 1;
  readonly version = 1;
  readonly messages = [];
  private readonly resources = new Map<string, GuardedResource>();
  private readonly tickle: Timer;
  private trackers: Tracker[] = [];
  private watchdog: Watchdog | undefined;
  private timeoutSeconds = DEFAULT_TIMEOUT_S;
  private tickleMs = (DEFAULT_TIMEOUT_S * 1000) / 2;
  /** False once a resource whose recovery is a watchdog reset has failed. */
  private healthy = true;

  constructor(private readonly dependencies: WdDependencies) {
    this.tickle = dependencies.clock.timer(() => this.keepAlive());
  }

  start(): void {
    const { map } = this.dependencies;
    this.openDevice();
    this.readTimeout();
    for (const key of [...map.keys('resources.')]) this.guard(key);
    const { ADD, MODIFY, PREFIX } = TrackEvent;
    this.trackers = [
      map.track(TIMEOUT_KEY, MODIFY, () => this.readTimeout()),
      map.track('resources.', ADD | PREFIX, ({ key }) => this.guard(key)),
    ];
    const guarded = [...this.resources.values()].some((resource) => resource.guarded);
    if (!guarded) this.dependencies.logger.log('info', 'no resources configured.');
  }

  stop(): void {
    this.tickle.stop();
    for (const tracker of this.trackers) this.dependencies.map.untrack(tracker);
    this.trackers = [];
    for (const resource of this.resources.values()) resource.close();
    // Stopping the daemon must not cancel a pending reset.
    if (this.healthy) this.watchdog?.close();
  }

  dump(): unknown {
    return { device: this.watchdog !== undefined, timeout: this.timeoutSeconds, well: this.healthy };
  }

  private openDevice(): void {
    const { map, logger, power } = this.dependencies;
    const device = map.string(DEVICE_KEY);
    if (device === undefined || device === '' || device === 'off') {
      logger.log(
        'info',
        `the watchdog is ${device === undefined ? 'not configured' : 'disabled by the configuration'}`,
      );
      return;
    }
    try {
      this.watchdog = power.open(device);
      logger.log('info', `watchdog ${device} is now kept alive by this daemon`);
    } catch (thrown) {
      logger.log('warning', `watchdog ${device} cannot be used: ${messageOf(thrown)}. The node runs without it`);
    }
  }

  private readTimeout(): void {
    const { map, logger } = this.dependencies;
    const wanted = map.u32(TIMEOUT_KEY);
    if (wanted !== undefined && wanted >= MIN_TIMEOUT_S && wanted <= MAX_TIMEOUT_S) {
      this.useTimeout(wanted);
      return;
    }
    if (map.get(TIMEOUT_KEY)) {
      const range = `${MIN_TIMEOUT_S} to ${MAX_TIMEOUT_S}`;
      logger.log('warning', `${TIMEOUT_KEY} has to be ${range} seconds; ${this.timeoutSeconds} stays in use`);
    }
    this.useTimeout(this.timeoutSeconds);
    map.setNumber(TIMEOUT_KEY, ValueType.U32, this.timeoutSeconds);
  }

  private useTimeout(seconds: number): void {
    this.timeoutSeconds = seconds;
    const used = this.watchdog?.setTimeout(seconds) ?? seconds;
    if (used !== seconds) {
      this.dependencies.logger.log(
        'warning',
        `the watchdog timeout is ${used} seconds; the device cannot be set to ${seconds}`,
      );
    }
    this.tickleMs = (Math.min(used, seconds) * 1000) / 2;
    if (this.healthy) this.tickle.start(this.tickleMs);
  }

  private keepAlive(): void {
    if (!this.healthy) return;
    this.watchdog?.keepAlive();
    // Without a device, the timer need not wake an idle node.
    this.tickle.start(this.tickleMs, this.watchdog === undefined ? this.tickleMs / 3 : 0);
  }

  private guard(key: string): void {
    if (!STATE_KEY.test(key)) return;
    const prefix = key.slice(0, -'state'.length);
    if (this.resources.has(prefix)) return;
    const resource = new GuardedResource(prefix, {
      ...this.dependencies,
      failed: (recovery) => this.failed(recovery),
      gone: (gone) => this.resources.delete(gone),
    });
    this.resources.set(prefix, resource);
  }

  private failed(recovery: string): void {
    const { logger, power } = this.dependencies;
    if (recovery === 'reboot') power.restartMachine();
    else if (recovery === 'shutdown') power.powerOff();
    else if (recovery === 'watchdog' || recovery === 'quit') {
      this.healthy = false;
      this.tickle.stop();
      logger.log('alert', 'the watchdog is no longer kept alive and will reset the machine');
    }
  }
}

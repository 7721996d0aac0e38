import type { Timer } from '../../base/clock.js';
import { ValueType, type NumericType } from '../cmap/protocol.js';
import type { MonDependencies } from './engine.js';
import { periodIn } from './period.js';

type State = 'stopped' | 'running' | 'failed';

const DEFAULT_PERIOD_MS = 3000;

/** Polls a resource every `poll_period` while `max` is set. The resource fails when it exceeds `max`. */
export class MonitoredResource {
  private readonly prefix: string;
  private readonly timer: Timer;
  private unfollow: (() => void) | undefined;
  private state: State = 'stopped';
  private period = DEFAULT_PERIOD_MS;
  private max = Infinity;

  constructor(
    private readonly name: string,
    private readonly type: NumericType,
    /** Returns undefined if the resource cannot be read now. */
    private readonly read: () => number | undefined,
    private readonly dependencies: MonDependencies,
  ) {
    this.prefix = `resources.system.${name}.`;
    this.timer = dependencies.clock.timer(() => this.poll());
  }

  start(): void {
    const { prefix, type } = this;
    const { map } = this.dependencies;
    // Corosync's memory_used is signed until the first reading.
    map.setNumber(`${prefix}current`, type === ValueType.U32 ? ValueType.I32 : type, 0);
    map.setNumber(`${prefix}last_updated`, ValueType.U64, 0);
    map.setString(`${prefix}state`, 'stopped');
    if (!map.get(`${prefix}poll_period`)) map.setNumber(`${prefix}poll_period`, ValueType.U64, this.period);
    this.unfollow = map.follow(prefix, ({ key }) => {
      if (key === `${prefix}max` || key === `${prefix}poll_period`) this.configure();
    });
    this.configure();
  }

  stop(): void {
    this.timer.stop();
    this.unfollow?.();
  }

  private configure(): void {
    const { map, logger } = this.dependencies;
    this.period = periodIn(map, this.prefix, logger) ?? this.period;
    this.timer.stop();
    this.max = Number.parseFloat(map.string(`${this.prefix}max`) ?? '');
    if (Number.isNaN(this.max)) return this.enter('stopped');
    this.enter('running');
    this.poll();
  }

  private poll(): void {
    const { map, machine } = this.dependencies;
    const value = this.read();
    // As in Corosync, 0 counts as a failed reading.
    if (value !== undefined && value > 0) {
      map.setNumber(`${this.prefix}current`, this.type, value);
      map.setNumber(`${this.prefix}last_updated`, ValueType.U64, machine.monotonicNs());
      if (value > this.max) this.enter('failed');
    }
    this.timer.start(this.period);
  }

  private enter(state: State): void {
    if (this.state === state) return;
    this.dependencies.logger.log('info', `resource ${this.name}: ${this.state} --> ${state}`);
    this.state = state;
    this.dependencies.map.setString(`${this.prefix}state`, state);
  }
}

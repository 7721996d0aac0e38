import type { Clock } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import type { Machine } from '../../base/machine.js';
import type { ServiceEngine } from '../../host/contract/service-engine.js';
import type { Icmap } from '../cmap/icmap.js';
import { ValueType } from '../cmap/protocol.js';
import { MonitoredResource } from './resource.js';

export interface MonDependencies {
  readonly logger: Logger;
  readonly clock: Clock;
  /** Holds the limits and receives the readings. */
  readonly map: Icmap;
  readonly machine: Machine;
}

/**
 * The resource monitor (service 6): publishes memory use and load average, each while its `max` is set in `resources.system.*`. It has
 * no messages or clients: the watchdog and cmap clients read its keys.
 */
export class MonEngine implements ServiceEngine {
  readonly name = 'mon';
  readonly id = 6;
  readonly priority = 1;
  readonly version = 1;
  readonly messages = [];
  private readonly resources: readonly MonitoredResource[];

  constructor(dependencies: MonDependencies) {
    const { machine } = dependencies;
    this.resources = [
      new MonitoredResource('memory_used', ValueType.U32, () => machine.memoryUsedPercent(), dependencies),
      new MonitoredResource('load_15min', ValueType.DOUBLE, () => machine.load15(), dependencies),
    ];
  }

  start(): void {
    for (const resource of this.resources) resource.start();
  }

  stop(): void {
    for (const resource of this.resources) resource.stop();
  }
}

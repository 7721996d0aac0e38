import type { Clock, Timer } from 'chorale/sdk/engine';
import { monitorDevice } from './agents/actions.js';
import type { Agents } from './agents/agents.js';
import type { FenceConfiguration } from './configuration/types.js';
import type { Monitored } from './messages.proto.js';

/** A failing device is checked at least this often, so that its warning ends soon after the repair. */
const MAX_RECHECK_MS = 60_000;

export interface MonitorDependencies {
  readonly clock: Clock;
  readonly agents: Agents;
  configuration(): FenceConfiguration;
  /** The error that the cluster knows of; empty for a working device. */
  errorOf(device: string): string;
  report(message: Monitored): void;
}

/** Runs each device's `monitor` action in turn. One node does it for the cluster. */
export class DeviceMonitor {
  private isActive = false;
  private cancel: (() => void) | undefined;
  private readonly timer: Timer;

  constructor(private readonly dependencies: MonitorDependencies) {
    this.timer = dependencies.clock.timer(() => this.check(0, false));
  }

  update(isActive: boolean): void {
    if (isActive === this.isActive) return;
    this.isActive = isActive;
    this.restart();
  }

  /** Checks all devices now, as after a reload. */
  restart(): void {
    this.cancel?.();
    this.cancel = undefined;
    this.timer.stop();
    if (this.isActive && this.dependencies.configuration().monitorIntervalMs > 0) this.check(0, false);
  }

  private check(index: number, hasFailures: boolean): void {
    const { agents, configuration, errorOf, report } = this.dependencies;
    const { devices, nodes, monitorIntervalMs } = configuration();
    const device = devices[index];
    if (device === undefined) {
      this.cancel = undefined;
      return this.timer.start(hasFailures ? Math.min(monitorIntervalMs, MAX_RECHECK_MS) : monitorIntervalMs);
    }
    this.cancel = agents.run(monitorDevice(device, nodes), ({ ok, text }) => {
      if (ok !== (errorOf(device.name) === '')) report({ device: device.name, error: text });
      this.check(index + 1, hasFailures || !ok);
    });
  }
}

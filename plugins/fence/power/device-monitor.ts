import type { AgentWork } from '../agents/agents.js';
import { fencingUsesOf } from '../agents/arguments.js';
import { monitorDevice } from '../agents/queries.js';
import type { Dependencies } from '../node/dependencies.js';
import { NodeOperations } from '../protocol.js';

/** A failing device is checked at least this often, so that its warning ends soon after the repair. */
const MAX_RECHECK_MS = 60_000;
/** The first checks follow sooner, because fence_scsi fails until this node has unfenced itself. */
const MIN_RECHECK_MS = 4000;
/** The nodes ask for the lists one after another, because many devices accept only one login. */
const STAGGER_MS = 2000;
/** Missing metadata and lists are asked for again at growing intervals, because some devices never give a list. */
const MIN_REREAD_MS = 30_000;
const MAX_REREAD_MS = 3_600_000;

export interface MonitorDependencies extends Dependencies {
  /** The error that the cluster knows of; empty for a working device. */
  errorOf(device: string): string;
}

/** Monitors the devices in turn, which one node does for the cluster, and fills the inventory, which every node does. */
export class DeviceMonitor {
  private isActive = false;
  private hasMetadata = false;
  private cancelChecks: (() => void) | undefined;
  private cancelReading: (() => void) | undefined;

  constructor(private readonly dependencies: MonitorDependencies) {}

  update(isActive: boolean): void {
    if (isActive === this.isActive) return;
    this.isActive = isActive;
    this.restartChecks();
  }

  /** Reads and checks all devices now, as at the start and after a reload. */
  restart(): void {
    this.hasMetadata = false;
    this.cancelChecks?.();
    this.cancelReading?.();
    this.cancelReading = this.dependencies.agents.run(this.read(), () => undefined);
  }

  private restartChecks(): void {
    const { agents, configuration } = this.dependencies;
    this.cancelChecks?.();
    const isWanted = this.isActive && this.hasMetadata && configuration().monitorIntervalMs > 0;
    this.cancelChecks = isWanted ? agents.run(this.check(), () => undefined) : undefined;
  }

  private *read(): AgentWork<never> {
    const { inventory, configuration, nodeId: self } = this.dependencies;
    const { devices, nodes } = configuration();
    for (const device of new Map(devices.map((one) => [one.agent, one])).values())
      yield* inventory.readMetadata(device);
    this.hasMetadata = true;
    this.restartChecks();
    yield { waitMs: STAGGER_MS * nodes.filter(({ nodeId }) => nodeId < self).length };
    const uses = nodes.filter(({ nodeId }) => nodeId !== self).flatMap(fencingUsesOf);
    yield* inventory.readPorts(uses);
    for (let waitMs = MIN_REREAD_MS; ; waitMs = Math.min(2 * waitMs, MAX_REREAD_MS)) {
      yield { waitMs };
      for (const device of devices) yield* inventory.ensureMetadata(device);
      yield* inventory.readPorts(uses.filter((use) => inventory.portsOf(use) === undefined));
    }
  }

  private *check(): AgentWork<never> {
    const { inventory, configuration, errorOf, command } = this.dependencies;
    const { devices, nodes, monitorIntervalMs } = configuration();
    for (let recheckMs = MIN_RECHECK_MS; ; recheckMs = Math.min(2 * recheckMs, MAX_RECHECK_MS)) {
      let waitMs = monitorIntervalMs;
      for (const device of devices) {
        const { ok, text } = yield* monitorDevice(device, nodes, inventory);
        if (ok !== (errorOf(device.name) === ''))
          command(NodeOperations.monitored, { device: device.name, error: text });
        if (!ok) waitMs = Math.min(waitMs, recheckMs);
      }
      yield { waitMs };
    }
  }
}

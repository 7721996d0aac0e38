import type { Cipher } from '../../../../core/base/cipher.js';
import type { CapabilityUser } from '../../../../core/host/contract/capabilities.js';
import type {
  SatelliteLinks,
  SatelliteLinksPort,
  ServerReport,
  ServerRules,
} from '../../../../core/features/satellites/server/messages.js';
import { SatelliteServer } from '../../../../core/features/satellites/server/server.js';
import { VirtualClock } from '../../../../core/sdk/testing/virtual-clock.js';
import type { VirtualStreams } from '../../../../core/sdk/testing/virtual-streams.js';

export interface SimulatedLinksOptions {
  readonly streams: VirtualStreams;
  readonly cipher: Cipher;
  readonly nodeId: number;
  /** The node's address, to which satellites connect. */
  readonly host: string;
  readonly port: number;
  readonly rules: ServerRules;
  /** Milliseconds of the node's clock in one of virtual time; 1 if not given. */
  readonly clockRate?: number;
}

/** The server of a simulated node's satellites. It ends with the node. */
export class SimulatedLinks implements SatelliteLinks {
  constructor(
    private readonly user: CapabilityUser,
    private readonly options: SimulatedLinksOptions,
  ) {}

  open(listener: (report: ServerReport) => void): SatelliteLinksPort {
    const { streams, host, port, clockRate = 1 } = this.options;
    const clock = new VirtualClock(streams.scheduler, clockRate);
    // As from another thread: each report arrives in its own step.
    const report = (report: ServerReport): void =>
      streams.scheduler.call(streams.scheduler.now, () =>
        this.user.run('a report of satellites', () => listener(report)),
      );
    const server = new SatelliteServer({
      ...this.options,
      clock,
      streams: streams.of(host),
      listen: { host, port },
      report: report,
    });
    server.open();
    this.user.onEnd(() => {
      clock.close();
      streams.crash(host);
    });
    return { order: (order) => server.order(order), close: () => server.order({ kind: 'leave' }) };
  }
}

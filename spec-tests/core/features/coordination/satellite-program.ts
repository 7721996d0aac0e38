import type { Clock } from '../../../../core/base/clock.js';
import type { Entropy } from '../../../../core/base/entropy.js';
import { CsError } from '../../../../core/base/errors.js';
import type { SessionBindings } from '../../../../core/features/coordination/client/index.js';
import type { ClientChannel, ClientPort } from '../../../../core/host/contract/client-transport.js';
import { connectLocally } from '../../../../core/host/clients/local-connection.js';
import type { ServiceConnection } from '../../../../core/client/protocol/service-connection.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';

/**
 * A program on a satellite, whose link to the parent can fail silently. The test decides when each end notices that. With the `nodeId` 0
 * it is a program on the parent's stream socket, behind a proxy.
 */
export class SatelliteProgram implements SessionBindings {
  readonly clock: Clock;
  readonly entropy: Entropy;
  private link: { port: ClientPort; channel: ClientChannel; isSilent: boolean } | undefined;

  constructor(
    private readonly cluster: SimulatedCluster,
    public parent: number,
    private readonly nodeId = 1001,
  ) {
    ({ clock: this.clock, entropy: this.entropy } = cluster.program(parent));
  }

  readonly connect = async (service: string): Promise<ServiceConnection> => {
    const { clients } = this.cluster.node(this.parent);
    const open = (
      name: string,
      credentials: Parameters<typeof clients.open>[1],
      channel: ClientChannel,
    ): ClientPort => {
      const port = clients.open(name, credentials, {
        respond: (parts) => link.isSilent || channel.respond(parts),
        event: (parts) => link.isSilent || channel.event(parts),
        resume: () => channel.resume(),
        end: (reason) => link.isSilent || channel.end(reason),
      });
      const link = (this.link = { port, channel, isSilent: false });
      return {
        service: port.service,
        pid: port.pid,
        request: (...request) => link.isSilent || port.request(...request),
        close: () => link.isSilent || port.close(),
      };
    };
    const connection = connectLocally(
      { open },
      service,
      { pid: 1, uid: 0, gid: 0, satellite: this.nodeId },
      this.clock,
    );
    return Object.assign(connection, { isStream: this.nodeId === 0 });
  };

  /** From now on the link drops all traffic. Returns the functions by which the parent and the satellite notice that. */
  cut(): { atParent(): void; atSatellite(): void } {
    const { link } = this;
    if (link !== undefined) link.isSilent = true;
    return {
      atParent: () => link?.port.close(true),
      atSatellite: () => link?.channel.end(new CsError('ERR_LIBRARY', 'the satellite has lost its parent')),
    };
  }
}

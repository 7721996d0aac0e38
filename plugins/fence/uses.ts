import type { Files, Machine, Power, Processes, Sockets } from 'chorale/sdk/engine';
import type { ProcessGroups, QuorumForecast, QuorumService } from 'chorale/sdk/internal';

/** The values of the manifest's `uses`. Another service is a function, because it can be loaded, restarted or missing. */
export interface FenceUses {
  readonly files: Files;
  readonly machineState: Machine;
  readonly power: Power;
  readonly processes: Processes;
  readonly sockets: Sockets;
  readonly quorumService: () => QuorumService | undefined;
  readonly quorumProvider: () => QuorumForecast | undefined;
  readonly processGroups: () => ProcessGroups | undefined;
}

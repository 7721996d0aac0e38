import type { RecordDisk } from 'chorale/sdk/agents';
import type {
  ClusterPorts,
  ConfigurationView,
  Fencing,
  Machine,
  NodeControl,
  Power,
  Processes,
  Sockets,
} from 'chorale/sdk/engine';

/** The values of the manifest's `uses`. Another service is a function, because it can be loaded, restarted or missing. */
export interface ManagerUses {
  readonly configuration: ConfigurationView;
  readonly machineState: Machine;
  readonly power: Power;
  readonly processes: Processes;
  readonly recordDisk: RecordDisk;
  readonly sockets: Sockets;
  readonly fencing: () => Fencing | undefined;
  readonly nodeControl: () => NodeControl | undefined;
  readonly clusterPorts: () => ClusterPorts | undefined;
}

import type { Plugin } from '../../../host/contract/plugin.js';
import type { SimulatedCluster, SimulatedClusterOptions } from '../cluster.js';
import type { SimulatedMachine } from '../machine/types.js';

/** The options of `SimulatedCluster` that a file does not decide. `plugins` are loaded besides the file's services. */
export interface ConfiguredClusterOptions extends Partial<
  Omit<SimulatedClusterOptions, 'nodes' | 'parameters' | 'coreServices'>
> {
  /** The directory of the file, from which its plugins are found. Default: the working directory. */
  readonly directory?: string;
}

/** The operator's commands for one run of a daemon. Pass each promise to `settled`. It rejects if the daemon refuses, or ends. */
export interface SimulatedDaemon {
  /** Applies the machine's file, as `chorale reload` does, and resolves to the report. */
  reload(options?: { readonly force?: boolean }): Promise<string>;
  /** Installs a file on all nodes, as `chorale config push` does. */
  push(text: string, options?: { readonly allowDown?: boolean; readonly force?: boolean }): Promise<void>;
  /** Moves the node's work away, as `chorale node drain` does. */
  drain(): Promise<void>;
  /** Ends a drain, as `chorale node resume` does. */
  resume(): Promise<void>;
  /** Deploys a file, a plugin or a defined service, as `chorale service deploy` does. */
  deploy(service: string | URL | Plugin): Promise<void>;
  /** As `chorale service rollback`. */
  rollback(service: string): Promise<void>;
  /** Hands the node's work over and leaves the ring, as SIGTERM does. Resolves when the daemon has ended. */
  stop(): Promise<void>;
}

/** The result of `SimulatedCluster.fromConfiguration`. */
export interface ConfiguredCluster extends SimulatedCluster {
  /** The ids of the file's nodes, in its order. */
  readonly nodeIds: readonly number[];
  /** Switches these machines on, or all, and starts their daemons. It takes no virtual time, and rejects if a daemon cannot start. */
  start(...nodeIds: number[]): Promise<void>;
  /** Cuts a machine's power. Unlike after `crash`, nothing tells the other nodes, and no program cleans up. */
  powerOff(nodeId: number): void;
  /** The node's files and programs. */
  machine(nodeId: number): SimulatedMachine;
  /** The commands of the node's daemon. Throws if it is down. */
  daemon(nodeId: number): SimulatedDaemon;
}

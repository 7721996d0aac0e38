import type { Clock } from '../../../../core/base/clock.js';
import type { ChoraleNode } from '../../../../core/daemon/node/node.js';
import type { Capabilities } from '../../../../core/host/contract/capabilities.js';
import type { Plugin } from '../../../../core/host/contract/plugin.js';
import type { RingId } from '../../../../core/base/ring.js';
import type { RingParameters } from '../../../../core/totem/srp/parameters.js';
import type { ProcessInfo } from '../checker/history.js';
import type { Property } from '../checker/violation.js';
import type { ServiceTraffic } from '../plan.js';
import type { Random } from '../../../../core/sdk/testing/random.js';

/** A service whose clients take part in simulated runs. Each is run under all faults and checked against its own properties. */
export interface SimService {
  /** The name used in plans. */
  readonly name: string;
  /** The plugins that a node runs. Called at each node start. */
  plugins(nodeId: number, nodeIds: readonly number[]): readonly Plugin[];
  /** The capabilities that a node provides to the plugins. Called at each node start. */
  capabilities?(): Capabilities;
  begin(log: ServiceLog, nodeIds: readonly number[], parameters: RingParameters): ServiceRun;
}

/** A service in one run: its clients and its properties. */
export interface ServiceRun {
  /** Creates the clients of a newly started node for one entry of the plan. */
  users(life: ServiceLife, traffic: ServiceTraffic): ServiceUsers;
  /** Called at the end of the run, while the surviving nodes can still be inspected. */
  end?(): void;
  /** Checked when the run is over. */
  readonly properties: readonly Property[];
}

/** The clients in one node process. They end with it, without notification. */
export interface ServiceUsers {
  act(): void;
  /** The number of unsettled promises. */
  readonly pending: number;
  /** The clients run callbacks in event loop iterations even when no promise is pending. */
  readonly inTurns?: boolean;
}

/** One process of a node, from its start to its end. */
export interface ServiceLife {
  readonly process: ProcessInfo;
  readonly node: ChoraleNode;
  readonly clock: Clock;
  readonly random: Random;
}

/** Records what the clients observe. */
export interface ServiceLog {
  /** Virtual time in milliseconds. */
  readonly now: number;
  /** A ring's name, unique in the run. */
  ringName(ringId: RingId): string;
  /** Adds an observation to the run's digest. */
  saw(process: number, text: string): void;
  /** Records, for the checker, the quorum state reported to the node's clients. */
  quorumReported(process: number, quorate: boolean): void;
  isAlive(process: number): boolean;
  /** Reports a violation directly. */
  problem(property: string, text: string): void;
}

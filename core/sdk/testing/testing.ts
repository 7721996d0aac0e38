/**
 * The exports for the tests of a plugin, besides the SDK: `import ... from 'chorale/testing'`.
 *
 * @packageDocumentation
 */
export { SimulatedCluster } from './cluster.js';
export type { SimulatedClusterOptions } from './cluster.js';
export type { ConfiguredCluster, ConfiguredClusterOptions, SimulatedDaemon } from './configured/types.js';
export type { SimulatedMachine } from './machine/types.js';
export type { ServiceEnvironmentOptions, SimulatedEffect, SimulatedEffectContext } from './service-environment.js';
export { SimulatedProgram } from './program.js';
export { SimulatedProcess, SimulatedProcesses } from './processes.js';
export { SimulatedConnection, SimulatedSockets } from './sockets.js';
export { runWithFaults } from './faults.js';
export type { FaultRunOptions, WorkloadTools } from './faults.js';

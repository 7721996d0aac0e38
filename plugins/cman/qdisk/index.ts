/**
 * The quorum disk of the Red Hat cluster suite: a shared disk that contributes votes. `makeDisk` initializes one.
 *
 * @packageDocumentation
 */
export { readClusterDocument } from './cluster-document.js';
export { blocksOf, contentOf, labelOf, makeDisk } from './device.js';
export type { Device } from './device.js';
export type { RunProgram } from './engine/heuristics.js';
export { KeeperError } from './engine/keeper.js';
export type { Ending } from './engine/keeper.js';
export type { Report } from './engine/report.js';
export type { Damage } from './layout-block.js';
export { MOST_LABEL_BYTES } from './layout-label.js';
export type { DiskLabel } from './layout-label.js';
export { DiskState } from './layout-status.js';
export type { NodeBlock } from './layout-status.js';
export { useQuorumDisk } from './program.js';
export type { ProgramBindings } from './program.js';
export { readSettings } from './settings.js';
export type { GivenSettings, Settings } from './settings.js';
export { stateName, statusText } from './status-text.js';

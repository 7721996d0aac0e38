/** The engines of the core services, for the services and the parts of the daemon that use them. The host uses only their roles. */
import { capability, role } from '../host/contract/tokens.js';
import type { CfgEngine } from './cfg/engine.js';
import type { CmapEngine } from './cmap/engine.js';
import type { CpgEngine } from './cpg/engine.js';
import type { EvsEngine } from './evs/engine.js';
import type { MaintenanceEngine } from './maintenance/engine.js';
import type { MonEngine } from './mon/engine.js';
import type { QuorumEngine } from './quorum/engine.js';
import type { TuningEngine } from './tuning/engine.js';
import type { VotequorumEngine } from './votequorum/engine.js';
import type { VotequorumObserver } from './votequorum/observer.js';

export const CFG = capability<CfgEngine>('cfg');
export const CMAP = capability<CmapEngine>('cmap');
export const CPG = capability<CpgEngine>('cpg');
export const EVS = capability<EvsEngine>('evs');
/** A role, because a user's plugin may have the service's name. */
export const MAINTENANCE_ENGINE = role<MaintenanceEngine>('MaintenanceEngine');
export const MON = capability<MonEngine>('mon');
export const QUORUM_ENGINE = capability<QuorumEngine>('quorum');
export const TUNING = capability<TuningEngine>('tuning');
/** A ring node has this engine, and a satellite has the observer under the same name. */
export const VOTEQUORUM = capability<VotequorumEngine>('votequorum');
export const VOTEQUORUM_OBSERVER = capability<VotequorumObserver>('votequorum');

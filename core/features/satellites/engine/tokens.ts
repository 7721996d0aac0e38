import { capability, role } from '../../../host/contract/tokens.js';
import type { SatelliteCpgEngine } from './cpg-engine.js';
import type { SatellitesEngine } from './engine.js';
import type { SatelliteEngine } from './satellite-engine.js';

// The service has one name, but another engine on a parent than on a satellite.
export const SATELLITE_PARENT = role<SatellitesEngine>('SatelliteParent');
export const SATELLITE = role<SatelliteEngine>('Satellite');
export const SATELLITE_CPG = capability<SatelliteCpgEngine>('cpg');

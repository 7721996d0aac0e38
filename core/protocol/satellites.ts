import { SERVICE_IDS } from '../base/service-table.js';

/** The service that knows the satellites, on ring nodes and on satellites. */
export const SATELLITES_SERVICE = { id: SERVICE_IDS.satellites, name: 'satellites' } as const;

/** What programs may ask it: bodies are those of satellites.proto. */
export const SatelliteRequest = { LIST: 0, FOLLOW: 1, MOVE: 3 } as const;

/** What it tells those that follow. */
export const SatelliteEvent = { CHANGE: 2 } as const;

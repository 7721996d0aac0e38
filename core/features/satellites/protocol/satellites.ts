import { SERVICE_IDS } from '../../../base/service-table.js';

/** The service that knows the satellites, on ring nodes and on satellites. */
export const SATELLITES_SERVICE = { id: SERVICE_IDS.satellites, name: 'satellites' } as const;

/** Client requests; their bodies are in satellites.proto. */
export const SatelliteRequest = { LIST: 0, FOLLOW: 1, MOVE: 3 } as const;

/** Events for subscribed clients. */
export const SatelliteEvent = { CHANGE: 2 } as const;

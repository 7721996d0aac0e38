import { confdbDefaults } from '../../config/cluster-conf/confdb-defaults.js';
import { confdbPlugin } from '../../services/confdb/index.js';
import { definePurePart, type Part } from './part.js';

/** The confdb service. Its name was free up to release 0.6.0, so a configured plugin may have it, and keeps it. */
export const confdbPart = definePurePart('confdb', (daemon): Part => {
  const isTaken = daemon.configured.some(({ request }) => request.plugin.service.name === 'confdb');
  return { services: isTaken ? [] : [confdbPlugin(() => confdbDefaults(daemon.config))] };
});

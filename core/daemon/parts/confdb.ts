import { confdbDefaults } from '../config/cluster-conf/confdb-defaults.js';
import { confdbPlugin } from '../../services/confdb/index.js';
import { definePurePart, type Part } from './part.js';

/** The confdb service. The manual does not reserve its name, so a configured plugin may have it, and keeps it. */
export const confdbPart = definePurePart('confdb', {
  create: (daemon): Part => {
    const isTaken = daemon.configured.some(({ request }) => request.plugin.service.name === 'confdb');
    return { services: isTaken ? [] : [confdbPlugin(() => confdbDefaults(daemon.config))] };
  },
});

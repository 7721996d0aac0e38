import { definePart, type Part } from '../../../daemon/parts/part.js';

const load = () => import('./rings.js');

/** Joins this ring to others. The code is loaded only with a `rings` section. */
export const ringsPart = definePart<Part>(
  'rings',
  async (daemon) => (daemon.config.rings ? (await load()).ringsOf(daemon) : {}),
  async (daemon) => (daemon.config.rings ? (await load()).serviceOf(daemon) : {}),
);

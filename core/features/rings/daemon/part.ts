import { definePart, type Part, type Injected } from '../../../daemon/parts/part.js';
import { machinePart, portsPart } from '../../../daemon/parts/machine.js';
import { actionsPart } from '../../../daemon/parts/services.js';

const SERVICE_USES = { ports: portsPart, actions: actionsPart };
const USES = { ...SERVICE_USES, machine: machinePart };
export type WideServiceUses = Injected<typeof SERVICE_USES>;
export type RingsUses = Injected<typeof USES>;

const load = () => import('./rings.js');

/** Joins this ring to others. The code is loaded only with a `rings` section. */
export const ringsPart = definePart('rings', {
  uses: USES,
  create: async (daemon, uses): Promise<Part> => (daemon.config.rings ? (await load()).ringsOf(daemon, uses) : {}),
  replay: {
    uses: SERVICE_USES,
    create: async (daemon, uses) => (daemon.config.rings ? (await load()).serviceOf(daemon, uses) : {}),
  },
});

import { engineModule } from '../../host/contract/engine-module.js';
import type { Plugin } from '../../host/contract/plugin.js';
import type { PluginHost } from '../../host/loading/plugin-host.js';
import type { RingId, RingTuning } from '../../base/ring.js';
import { corePlugin } from '../core-plugin.js';
import { TUNING } from '../tokens.js';
import { TUNING_SERVICE_ID, TuningEngine, type TunedNode } from './engine.js';

/** Whether a member of the current ring runs Chorale, of any version, and not Corosync. */
export function isChorale(host: PluginHost, member: number): boolean {
  return host.engine(TUNING)!.announcements.has(member);
}

/** See `TuningEngine.releaseOf`. A satellite knows no versions. */
export function releaseOf(host: PluginHost, member: number): string | undefined {
  return host.engine(TUNING)?.releaseOf(member);
}

/** The plugin that negotiates the ring's windows. `node` is called only once the node runs; `tuned` is called for each agreement. */
export function tuningPlugin(
  node: () => TunedNode,
  tuned?: (ringId: RingId, tuning: RingTuning) => void,
  version?: string,
): Plugin {
  return corePlugin(TUNING_SERVICE_ID, 'tuning', {
    module: engineModule({
      provides: [TUNING],
      create: ({ ring, clock, log }) =>
        new TuningEngine({ ring, clock, logger: log, node, version, ...(tuned === undefined ? {} : { tuned }) }),
    }),
  });
}

import { CsErrorCode } from '../../../base/errors.js';
import type { ServiceEngine } from '../../../host/contract/service-engine.js';
import type { ChangeDone, KeyUpdate, SharedKeys } from '../../../services/cmap/shared-keys.js';
import { Refusals } from '../../../services/handlers.js';
import { CLUSTER_MAP_SERVICE_ID, type ClusterMapDependencies } from './engine.js';
import { markCurrent } from './published-keys.js';

const ignore = (): void => undefined;

/** The cluster map of a node without the durable map. It refuses the keys, because programs would take local ones for shared. */
export class RefusingEngine implements ServiceEngine, SharedKeys {
  readonly name = 'clustermap';
  readonly id = CLUSTER_MAP_SERVICE_ID;
  readonly priority = 49;
  readonly version = 1;
  /** Members of 0.7.0 send these. */
  readonly messages = [ignore, ignore, ignore];
  readonly isHidden = true;
  readonly conditions = [];
  private readonly refusals: Refusals;

  constructor(private readonly dependencies: Pick<ClusterMapDependencies, 'cmap' | 'logger' | 'isConfigured'>) {
    this.refusals = new Refusals(dependencies.logger);
  }

  start(): void {
    markCurrent(this.dependencies.cmap.map, false);
    this.dependencies.cmap.share(this);
  }

  owns(key: string): boolean {
    return key.startsWith('cluster.') && !this.dependencies.isConfigured(key);
  }

  change({ key }: KeyUpdate, done: ChangeDone): void {
    this.refusals.note(
      `a client tried to change ${key}, but this node does not run the coordination service, which stores such keys: ` +
        'set system.coordination: yes, or system.cluster_map: no to keep them local',
    );
    done(CsErrorCode.ERR_FAILED_OPERATION);
  }
}

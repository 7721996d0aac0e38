import type { Logger } from '../../base/logger.js';
import { ConfigError } from '../../config/errors.js';
import type { ClusterConfig, CmapEntry } from '../../config/model.js';
import { isTunable, retune } from '../../config/retune.js';
import { entryOf, TrackEvent } from '../../services/cmap/index.js';
import type { Icmap } from '../../services/cmap/index.js';

export interface Tunables {
  readonly map: Icmap;
  readonly log: Logger;
  config(): ClusterConfig;
  /** Applies the changed Totem parameters. */
  retuned(config: ClusterConfig): void;
}

const RELOADING = 'config.reload_in_progress';

/**
 * Applies tunable `totem.` keys as soon as clients set or delete them, as Corosync does. Inconsistent values are logged and ignored
 * (Corosync logs and uses them). A reload restores the values of the file.
 */
export function trackTunables({ map, log, config, retuned }: Tunables): void {
  const { ADD, DELETE, MODIFY, PREFIX } = TrackEvent;
  map.track('totem.', ADD | DELETE | MODIFY | PREFIX, ({ key }) => {
    if (!isTunable(key) || (map.u8(RELOADING) ?? 0) !== 0) return;
    try {
      retuned(retune(config(), (path): CmapEntry | undefined => entryOf(map, path)));
    } catch (thrown) {
      if (!(thrown instanceof ConfigError)) throw thrown;
      for (const line of thrown.message.split('\n')) log.log('error', `${line}; the previous values remain in use`);
    }
  });
}

import { ConfigError } from '../config/errors.js';
import type { ClusterConfig } from '../config/model.js';
import { isTunable, retune } from '../config/retune.js';
import { entryOf } from '../../services/cmap/index.js';
import type { PartContext } from '../parts/part.js';

const RELOADING = 'config.reload_in_progress';

/**
 * Applies tunable `totem.` keys as soon as clients set or delete them, as Corosync does. Inconsistent values are logged and ignored
 * (Corosync logs and uses them). A reload restores the values of the file.
 */
export function trackTunables(daemon: PartContext, retuned: (config: ClusterConfig) => void): void {
  const { map, log } = daemon;
  map.follow('totem.', ({ key }) => {
    if (!isTunable(key) || (map.u8(RELOADING) ?? 0) !== 0) return;
    try {
      retuned(retune(daemon.config, (path) => entryOf(map, path)));
    } catch (thrown) {
      if (!(thrown instanceof ConfigError)) throw thrown;
      for (const line of thrown.message.split('\n')) log.log('error', `${line}; the previous values remain in use`);
    }
  });
}

import { MapOperations } from '../../protocol/map.js';
import { Action, Transaction } from '../../protocol/map.proto.js';
import type { Footprint } from '../../../../replication/sessions/footprint.js';
import type { PartHost } from '../../../../replication/sessions/part.js';
import { storedSize } from './entry.js';
import type { MapState } from './state.js';

/** Without the history, of which a snapshot takes only what fits. */
export function mapFootprint(host: PartHost<MapState>): Footprint {
  return {
    size: () => host.state.storedBytes,
    growth: (operation, request) => {
      if (operation !== MapOperations.transact.id) return 0;
      let bytes = 0;
      for (const { action, key, value } of Transaction.view(request).steps) {
        if (action === Action.CHECK) continue;
        bytes +=
          storedSize(key, action === Action.SET ? value.length : 0) -
          storedSize(key, host.state.entries.info(key)?.length ?? 0);
      }
      return bytes;
    },
  };
}

import type { AuthorizationRules } from '../../ipc/authorization.js';
import type { Composition } from './part.js';

/** The rules for local clients, which follow cmap and reloads. */
export function accessRules(daemon: Composition): AuthorizationRules {
  return {
    u8: (key) => daemon.map.u8(key),
    ownUid: process.getuid?.() ?? 0,
    sections: () => daemon.config.access ?? [],
  };
}

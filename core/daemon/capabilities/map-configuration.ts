import type { ConfigurationView } from '../../base/configuration.js';
import { fromWire } from '../../client/cmap/values.js';
import type { CapabilityUser } from '../../host/capabilities.js';
import { TrackEvent } from '../../services/cmap/index.js';
import type { Icmap } from '../../services/cmap/index.js';

/** An engine's read-only view of the node's cmap. */
export class MapConfiguration implements ConfigurationView {
  constructor(
    private readonly map: Icmap,
    private readonly user: CapabilityUser,
  ) {}

  get(key: string): string | number | bigint | Uint8Array | undefined {
    const value = this.map.get(key);
    return value && fromWire(value.type, value.bytes.slice())?.value;
  }

  keys(prefix: string): readonly string[] {
    return [...this.map.keys(prefix)];
  }

  follow(prefix: string, changed: (key: string) => void): void {
    const { ADD, DELETE, MODIFY, PREFIX } = TrackEvent;
    const tracker = this.map.track(prefix, ADD | DELETE | MODIFY | PREFIX, ({ key }) =>
      this.user.run('configuration', () => changed(key)),
    );
    this.user.onEnd(() => this.map.untrack(tracker));
  }
}

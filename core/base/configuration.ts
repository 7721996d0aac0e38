/**
 * The capability `configuration`: read access to cmap. That includes the directives in use (`totem.token`, `logging.debug`, a plugin's
 * own sections), clients' changes to them, and the node's runtime keys.
 */
export interface ConfigurationView {
  /** Undefined if there is no such key. Numbers of 64 bits are `bigint`. */
  get(key: string): string | number | bigint | Uint8Array | undefined;
  /** The keys with this prefix, in order. */
  keys(prefix: string): readonly string[];
  /** Reports each key with this prefix that is added, changed or deleted, until the engine stops. */
  follow(prefix: string, changed: (key: string) => void): void;
}

/** @internal Whether the configuration has a `service` section with this name. */
export function listsService(view: Pick<ConfigurationView, 'get' | 'keys'>, name: string): boolean {
  return view.keys('service.').some((key) => /^service\.\d+\.name$/.test(key) && view.get(key) === name);
}

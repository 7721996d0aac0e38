import type { Directive } from '../../base/directives/directive.js';
import { fixedFields, readFields } from './directive-fields.js';
import { INTERFACE_DIRECTIVES } from '../../base/directives/interface.js';
import { TOTEM_DIRECTIVES } from '../../base/directives/totem.js';
import { ConfigError, Report } from './errors.js';
import type { ClusterConfig, CmapEntry } from './model.js';
import { ConfigStore } from './store.js';
import { tuningOf } from './tuning.js';
import { readValue } from './values.js';

/** Directives that a running ring applies when a client sets them in cmap. */
const TUNABLES = TOTEM_DIRECTIVES.filter((row: Directive) => row.change === 'followed');
/** The tunable directives of each link. */
const LINK_TUNABLES = INTERFACE_DIRECTIVES.filter((row: Directive) => row.only === 'knet' && row.field !== undefined);
const LINK = /^totem\.interface\.\d+\.(\w+)$/;

const ORIGIN = { file: 'cmap', line: 0 };

/** Whether a running ring applies changes of this key. */
export function isTunable(path: string): boolean {
  const key = LINK.exec(path)?.[1];
  if (key !== undefined) return LINK_TUNABLES.some((row) => row.path === `totem.interface.${key}`);
  return TUNABLES.some((row) => row.path === path);
}

/**
 * The configuration with the ring's tuning read from cmap. A key that is absent or has the wrong type counts as not set.
 * @throws ConfigError if a value, or one computed from it, is out of range
 */
export function retune(config: ClusterConfig, read: (path: string) => CmapEntry | undefined): ClusterConfig {
  const report = new Report();
  const store = new ConfigStore();
  const take = (directive: Directive, path: string): void => {
    const set = read(path);
    if (set?.type !== directive.type) return;
    const entry = readValue(directive, { origin: ORIGIN, key: path, value: `${set.value}` }, path, report);
    if (entry !== undefined) store.set(entry, ORIGIN);
  };
  for (const directive of TUNABLES) take(directive, directive.path);
  const links = config.totem.links?.map((link) => {
    const section = `totem.interface.${link.link}`;
    for (const row of LINK_TUNABLES) take(row, row.path.replace('totem.interface', section));
    return { ...link, ...readFields(LINK_TUNABLES, store, section) };
  });
  report.throwIfFailed();
  const tuning = tuningOf(store, config.totem.countedNodes ?? config.nodes.length, ORIGIN, report);
  if (report.problems.length > 0) throw new ConfigError(report.problems);
  // Encryption changes only with a reload.
  const { cryptoCipher, cryptoHash } = config.totem;
  const others = config.entries.filter(({ path }) => !isTunable(path));
  return {
    ...config,
    totem: {
      ...config.totem,
      ...tuning,
      cryptoCipher,
      cryptoHash,
      ...fixedFields(TOTEM_DIRECTIVES, config.totem),
      ...(links && { links }),
    },
    entries: [...others, ...store.entries()],
  };
}

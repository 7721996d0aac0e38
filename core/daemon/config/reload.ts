import { CLUSTER_DOCUMENT_KEY } from '../../base/cluster-document.js';
import { fixedFields } from './directive-fields.js';
import { findDirective } from '../../base/directives/index.js';
import { TOTEM_DIRECTIVES } from '../../base/directives/totem.js';
import { ConfigError, formatProblem, type ConfigProblem } from './errors.js';
import { withAddressesInUse } from './host-names.js';
import type { ClusterConfig, CmapEntry, LinkConfig, NodeConfig, RingsConfig } from './model.js';

/** One cmap key that a reload changes. `entry` is the new value, and is missing for a removed key. */
export interface ConfigChange {
  readonly path: string;
  readonly kind: 'added' | 'modified' | 'removed';
  readonly entry?: CmapEntry;
}

export interface ReloadResult {
  /** The new configuration, with the old values of settings that need a restart. */
  readonly config: ClusterConfig;
  /** Keys that differ from before, by path. */
  readonly changes: readonly ConfigChange[];
  /** A log line for each change that needs a restart. */
  readonly notApplied: readonly string[];
  /** The keys of those changes. */
  readonly pending: readonly string[];
}

/** Keys that change only with a restart. */
const FIXED = /^system\.|^totem\.interface\./;
/** With knet, links can be added, removed and changed at run time; only their ports are fixed. */
const FIXED_ON_KNET = /^system\.|^totem\.interface\.\d+\.mcastport$/;

/** Corosync stores computed values under these keys, so a difference is not a change in the file. */
const COMPUTED = /^totem\.interface\.\d+\.bindnetaddr$/;

/** The port of a link that is added or removed is not fixed. */
function fixedKeysOf({ totem: { links } }: ClusterConfig, next: ClusterConfig): (path: string) => boolean {
  const isNew = (path: string): boolean =>
    links !== undefined &&
    [links, next.totem.links ?? links].some(
      (all) => !all.some(({ link }) => path.startsWith(`totem.interface.${link}.`)),
    );
  const fixed = links === undefined ? FIXED : FIXED_ON_KNET;
  return (path) =>
    (fixed.test(path) && !(path.startsWith('totem.') && isNew(path))) || findDirective(path)?.change === 'next start';
}

/**
 * Compares the running configuration with a newly loaded one.
 * @param isPushed all nodes switch together, so addresses may change on knet
 * @throws ConfigError if a running ring cannot apply it: a node's address or this node's id would change, or it is a cluster.conf
 * without a higher version
 */
export function reloadConfig(current: ClusterConfig, loaded: ClusterConfig, isPushed = false): ReloadResult {
  const next = withAddressesInUse(loaded, current);
  refuseOldVersion(current, next);
  refuseMovedNodes(current, next, isPushed && [current, next].every(({ totem }) => totem.transport === 'knet'));
  const before = new Map(current.entries.map((entry) => [entry.path, entry]));
  const after = new Map<string, CmapEntry>();
  const waiting = new Map<string, string>();
  const isFixed = fixedKeysOf(current, next);
  for (const entry of next.entries) if (!isFixed(entry.path)) after.set(entry.path, entry);
  for (const entry of current.entries) if (isFixed(entry.path)) after.set(entry.path, entry);
  for (const path of [...before.keys(), ...next.entries.map((entry) => entry.path)].filter(isFixed)) {
    const old = before.get(path);
    const wanted = next.entries.find((entry) => entry.path === path);
    if (sameValue(old, wanted) || COMPUTED.test(path)) continue;
    const text = `stays ${shown(old)}, not ${shown(wanted)}: it cannot change while the node runs; restart the node to change it`;
    waiting.set(path, text);
  }
  if ((current.satellites === undefined) !== (next.satellites === undefined)) {
    const text = `this node ${current.satellites ? 'keeps accepting' : 'does not accept'} satellites until it is restarted`;
    waiting.set('satellites', text);
  }
  if ((current.rings === undefined) !== (next.rings === undefined)) {
    const text = `this node ${current.rings ? 'stays connected' : 'does not connect'} to other rings until it is restarted`;
    waiting.set('rings', text);
  }
  // These default to the node's first link, so they can change without their key.
  for (const [key, old, wanted] of [
    ['satellites.listen', current.satellites?.host, next.satellites?.host],
    ['rings.listen', current.rings?.address, next.rings?.address],
  ] as const) {
    if (old && wanted && old !== wanted && !waiting.has(key))
      waiting.set(key, `stays "${old}", not "${wanted}", until the node is restarted`);
  }
  return {
    config: { ...withFixedParts(current, next), entries: [...after.values()] },
    changes: differences(before, after),
    notApplied: [...waiting].map(([key, text]) => formatProblem({ origin: { file: next.file, line: 0 }, key, text })),
    pending: [...waiting.keys()],
  };
}

/** The same text in another encoding is a different value for Corosync, and gives a different multicast address. */
function sameValue(a: CmapEntry | undefined, b: CmapEntry | undefined): boolean {
  const isBytes = (entry: CmapEntry | undefined): boolean => entry?.type === 'str' && entry.isBytes === true;
  return a?.value === b?.value && isBytes(a) === isBytes(b);
}

const shown = (entry: CmapEntry | undefined): string => (entry === undefined ? 'unset' : `"${entry.value}"`);

function withFixedParts(current: ClusterConfig, next: ClusterConfig): ClusterConfig {
  const { addressFamily } = current.totem;
  const links = linksAfter(current.totem.links, next.totem.links);
  const link = links?.[0] ?? current.totem.interface;
  const fixed = { ...fixedFields(TOTEM_DIRECTIVES, current.totem), addressFamily, interface: link };
  const { satellites: nextSatellites, rings: nextRings, ...others } = next;
  const { satellites } = current;
  return {
    ...others,
    ...(satellites && {
      satellites: { ...satellites, ...nextSatellites, host: satellites.host, port: satellites.port },
    }),
    ...(current.rings && { rings: ringsAfter(current.rings, nextRings) }),
    totem: { ...next.totem, ...fixed, ...(links && { links }) },
    quorum: { ...next.quorum, provider: current.quorum.provider },
    system: current.system,
  };
}

function ringsAfter(
  current: RingsConfig,
  { keyFiles, seeds, rings, tokenMs, wide }: RingsConfig = current,
): RingsConfig {
  return { ...current, keyFiles, seeds, rings, tokenMs, wide };
}

/** The links of a running node; each keeps its port. */
function linksAfter(before?: readonly LinkConfig[], next?: readonly LinkConfig[]): typeof before {
  // A change of transport needs a restart.
  if (before === undefined || next === undefined) return before;
  return next.map((link) => {
    const old = before.find((one) => one.link === link.link);
    return old === undefined ? link : { ...link, mcastPort: old.mcastPort };
  });
}

/** Nodes compare cluster.conf versions to find out which of them have reloaded. */
function refuseOldVersion(current: ClusterConfig, next: ClusterConfig): void {
  const { configVersion } = next.totem;
  const running = current.totem.configVersion;
  // Without versions there is nothing to compare.
  if (configVersion > running || (configVersion === 0n && running === 0n)) return;
  if (!next.entries.some(({ path }) => path === CLUSTER_DOCUMENT_KEY)) return;
  const text = `has to be larger than that of the running configuration, ${running}; raise it with each change`;
  const at = { origin: { file: next.file, line: 0 }, key: 'cluster/@config_version', value: `${configVersion}` };
  throw new ConfigError([{ ...at, stage: 'totem', text }]);
}

function refuseMovedNodes(current: ClusterConfig, next: ClusterConfig, mayMove: boolean): void {
  const problems: ConfigProblem[] = [];
  const fail = (text: string): unknown =>
    problems.push({ origin: { file: next.file, line: 0 }, stage: 'totem', key: 'nodelist.node', text });
  for (const node of next.nodes) {
    const known = current.nodes.find((other) => other.nodeId === node.nodeId);
    if (known === undefined || mayMove) continue;
    const addresses = addressesOf(node);
    for (const [link, before] of addressesOf(known).entries()) {
      const after = addresses[link];
      if (!before || !after || before === after) continue;
      const what = link === 0 ? 'the node' : `ring${link}_addr of all nodes`;
      fail(
        `the address of node id ${node.nodeId} may not change from ${before} to ${after}; remove ${what}, reload, add it again, reload`,
      );
    }
  }
  if ((next.satellite === undefined) !== (current.satellite === undefined)) {
    fail(`a running node stays ${current.satellite ? 'a satellite' : 'on the ring'}; restart it to change that`);
  }
  if (next.localNode.nodeId !== current.localNode.nodeId) {
    const { nodeId } = current.localNode;
    fail(`this node's id may not change from ${nodeId} to ${next.localNode.nodeId}; restart the node to change it`);
  }
  if (problems.length > 0) throw new ConfigError(problems);
}

const addressesOf = ({ address, addresses = [address] }: NodeConfig): readonly (string | undefined)[] => addresses;

function differences(before: ReadonlyMap<string, CmapEntry>, after: ReadonlyMap<string, CmapEntry>): ConfigChange[] {
  const changes: ConfigChange[] = [];
  for (const path of before.keys()) if (!after.has(path)) changes.push({ path, kind: 'removed' });
  for (const [path, entry] of after) {
    const old = before.get(path);
    if (old === undefined) changes.push({ path, kind: 'added', entry });
    else if (!sameValue(old, entry) || old.type !== entry.type) changes.push({ path, kind: 'modified', entry });
  }
  return changes.sort((a, b) => (a.path < b.path ? -1 : 1));
}

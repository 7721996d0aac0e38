import type { Directive } from '../../base/directives/directive.js';
import { heartbeatOf } from './links.js';
import { TOTEM_DIRECTIVES } from '../../base/directives/totem.js';
import type { ClusterConfig, CmapEntry, TotemConfig, TotemTuning, UidGidConfig } from './model.js';
import type { NodeList } from './nodes.js';
import type { ConfigStore } from './store.js';

/** The initial cmap keys: those of the file and those that Corosync adds. `list` is undefined on a satellite. */
export function entriesOf(
  store: ConfigStore,
  totem: TotemConfig,
  list: NodeList | undefined,
  uidgid: UidGidConfig,
  written: readonly CmapEntry[] = [],
): CmapEntry[] {
  const entries = new Map(store.entries().map((entry) => [entry.path, entry]));
  const set = (entry: CmapEntry): unknown => entries.set(entry.path, entry);
  const setIfAbsent = (entry: CmapEntry): unknown => entries.has(entry.path) || set(entry);
  if (list !== undefined) {
    for (const node of list.nodes) {
      set({ path: `nodelist.node.${node.position}.nodeid`, type: 'u32', value: node.nodeId });
    }
    set({ path: 'nodelist.local_node_pos', type: 'u32', value: list.localNode.position });
    for (const { link, bindNetAddr } of totem.links ?? [{ ...totem.interface, link: 0 }]) {
      set({ path: `totem.interface.${link}.bindnetaddr`, type: 'str', value: bindNetAddr });
    }
    if (totem.interface.mcastAddress !== undefined) {
      setIfAbsent({ path: 'totem.interface.0.mcastaddr', type: 'str', value: totem.interface.mcastAddress });
      setIfAbsent({ path: 'totem.interface.0.mcastport', type: 'u16', value: totem.interface.mcastPort });
    }
  }
  if (list?.isImplied) {
    // Services and clients would take a list of this node for the whole cluster.
    for (const path of entries.keys()) if (path.startsWith('nodelist.')) entries.delete(path);
    set({ path: 'quorum.votes', type: 'u32', value: list.localNode.votes });
  }
  written.forEach(setIfAbsent);
  operatorEntries(uidgid).forEach(set);
  return [...entries.values()];
}

export function operatorEntries({ uids, gids }: UidGidConfig): CmapEntry[] {
  const ids = [...uids.map((uid) => `uid.${uid}`), ...gids.map((gid) => `gid.${gid}`)];
  return ids.map((id) => ({ path: `uidgid.config.${id}`, type: 'u8', value: 1 }));
}

/** The `runtime.config.` keys, as Corosync has them: the values in use, computed ones included. They change with every reload. */
export function runtimeEntries(config: ClusterConfig): CmapEntry[] {
  const { totem } = config;
  const entry = (name: string, type: 'u32' | 'i32', value: number): CmapEntry => ({
    path: `runtime.config.totem.${name}`,
    type,
    value,
  });
  const rows: readonly Directive[] = TOTEM_DIRECTIVES;
  const tuning = rows
    .filter(
      ({ change, field, type, own }) =>
        change === 'followed' &&
        own !== true &&
        field! in totem &&
        (type !== 'str' || typeof totem[field as keyof TotemTuning] === 'boolean'),
    )
    .map(({ path, field, type }) =>
      entry(path.slice('totem.'.length), type === 'i32' ? 'i32' : 'u32', Number(totem[field as keyof TotemTuning])),
    );
  // Corosync shows knet's heartbeat settings on every transport.
  const heartbeats = (totem.links ?? [{ ...totem.interface, link: 0 }]).flatMap((one) => {
    const { pingIntervalMs, pingTimeoutMs } = heartbeatOf(one, totem);
    return [
      entry(`interface.${one.link}.knet_ping_interval`, 'u32', pingIntervalMs),
      entry(`interface.${one.link}.knet_ping_timeout`, 'u32', pingTimeoutMs),
    ];
  });
  const model = { type: 'str', value: totem.knetCompressionModel } as const;
  return [...tuning, ...heartbeats, { path: 'runtime.config.totem.knet_compression_model', ...model }];
}

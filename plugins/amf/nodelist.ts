import type { DirectivePath, PluginContext } from 'chorale/sdk/engine';

type Key = DirectivePath | `nodelist.node.${number}.${'nodeid' | 'name' | 'ring0_addr'}`;

interface Cmap {
  readonly map: {
    string(key: Key): string | undefined;
    u32(key: Key): number | undefined;
    u64(key: Key): bigint | undefined;
  };
}

/** The names of the cluster's nodes, by id. AMF also runs without cmap, so it cannot require the `configuration` capability. */
export function nodelistOf(context: PluginContext): Map<number, string> {
  const names = new Map([...(context.cluster?.rules().votes.keys() ?? [])].map((id) => [id, '']));
  const map = context.service?.<Cmap>('cmap')?.map;
  for (let at = 0; map !== undefined; at++) {
    const node = `nodelist.node.${at}` as const;
    const id = map.u32(`${node}.nodeid`);
    if (id === undefined) break;
    names.set(id, map.string(`${node}.name`) ?? map.string(`${node}.ring0_addr`) ?? '');
  }
  return names;
}

/** The version of corosync.conf that the daemon runs; 0 if it has none. */
export function configVersionOf(context: PluginContext): bigint {
  return context.service?.<Cmap>('cmap')?.map.u64('totem.config_version') ?? 0n;
}

export function isRecording(context: PluginContext): boolean {
  return (context.service?.<Cmap>('cmap')?.map.string('system.flight_recorder') ?? 'no') !== 'no';
}

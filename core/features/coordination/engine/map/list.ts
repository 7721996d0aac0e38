import { printable } from '../../../../base/printable.js';
import type { ListCell, PluginList } from '../../../../host/contract/plugin-monitoring.js';
import { valueSize } from '../../protocol/map.js';
import type { PartHost } from '../../../../replication/sessions/part.js';
import type { SessionEngine } from '../../../../replication/sessions/session-engine.js';
import type { EntryInfo } from '../../store/page.js';
import { itemsOf } from '../../store/table.js';
import { MapPart } from './part.js';
import type { MapState } from './state.js';

/** The keys for `chorale list` and the web page. Values may be secrets, so it has none. */
export const mapList: PluginList<SessionEngine> = {
  name: 'map',
  title: 'Map',
  columns: ['Key', 'Bytes', 'Revision', 'Expires in', 'Ends with'],
  size: (engine) => engine.part(MapPart).host.state.entries.size,
  *entries(engine) {
    const { host } = engine.part(MapPart);
    for (const entry of itemsOf(host.state.entries.snapshot()))
      yield [printable(entry.key), () => cellsOf(host, entry.key, entry)];
  },
};

function cellsOf(host: PartHost<MapState>, key: string, { length, revision, session }: EntryInfo): ListCell[] {
  const remainingMs = host.timerRemaining(key);
  const owner = host.session(session);
  return [
    valueSize({ length }),
    String(revision),
    remainingMs === undefined ? '' : `${Math.ceil(remainingMs / 1000)} s`,
    owner === undefined ? [] : [{ nodeId: owner.satellite || owner.node, pid: owner.pid, program: owner.program }],
  ];
}

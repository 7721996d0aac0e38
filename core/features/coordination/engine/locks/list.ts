import { printable } from '../../../../base/printable.js';
import type { ListCell, PluginList } from '../../../../host/contract/plugin-monitoring.js';
import type { ListedProcess } from '../../../../client/protocol/lists.js';
import type { SessionEngine } from '../../../../replication/sessions/session-engine.js';
import { LockPart } from './lock-part.js';
import { Loss, type Claim, type Lock } from './lock-table.js';

/** The locks for `chorale list` and the web page. */
export const lockList: PluginList<SessionEngine> = {
  name: 'locks',
  title: 'Locks and leaders',
  columns: ['Name', 'Held by', 'Token', 'Waiting'],
  size: (engine) => engine.part(LockPart).host.state.locks.size,
  *entries(engine) {
    for (const [name, lock] of engine.part(LockPart).host.state.locks) yield [printable(name), () => cellsOf(lock)];
  },
};

function cellsOf({ holder, waiters }: Lock): ListCell[] {
  return [[processOf(holder)], String(holder.token), [...waiters].map(processOf)];
}

function processOf({ node, satellite, pid, program, loss }: Claim): ListedProcess {
  return { nodeId: satellite || node, pid, program: printable(program), ...(loss !== Loss.NONE && { note: 'lost' }) };
}

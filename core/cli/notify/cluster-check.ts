import { connect, type ConnectOptions } from '../../client/connect.js';
import { Channel } from '../../client/session/channel.js';
import type { ClusterPin } from '../../client/session/cluster-pin.js';
import { Notices } from '../../client/protocol/sessions.js';
import { EntryKind, NodeState } from '../../client/protocol/sessions.proto.js';

const ANSWER_MS = 1000;

/** Rejects if the daemon belongs to another cluster than before. One that cannot tell, such as Corosync, is still watched. */
export async function checkCluster(daemon: ConnectOptions, pin: ClusterPin): Promise<void> {
  const state = await stateOf(daemon).catch(() => undefined);
  if (state === undefined) return;
  const objection = pin.objection(state);
  if (objection !== undefined) throw new Error(objection);
  pin.follow(state);
}

async function stateOf(daemon: ConnectOptions): Promise<NodeState> {
  const connection = await connect('coordination', { ...daemon, timeoutMs: ANSWER_MS });
  return new Promise<NodeState>((resolve, reject) => {
    setTimeout(reject, ANSWER_MS).unref();
    new Channel(connection, {
      entries: (entries) => {
        const notice = entries.find(({ kind, id }) => kind === EntryKind.NOTICE && id === Notices.state.id);
        if (notice !== undefined) resolve(NodeState.decode(notice.body));
      },
      writable: () => undefined,
      refused: reject,
      lost: reject,
    }).open();
  }).finally(() => connection.close());
}

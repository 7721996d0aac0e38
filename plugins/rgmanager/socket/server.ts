import { listenForRequests, type Logger, type SocketPeer, type Sockets } from 'chorale/sdk/engine';
import { RESULT_NUMBERS, type Manager, type ManagerRequest, type RequestResult } from '../types.js';
import { ACTIONS, Command, actionReply, requestIn, simpleReply, stateReply, type ToolRequest } from './protocol.js';
import { localTargetOf, managerNodesOf } from './view.js';

/** The argument of `clusvcadm -e SERVICE -F`. */
const BY_DOMAIN = 1;

/** rgmanager's socket, for `clustat` and `clusvcadm`. A connection carries one request. */
export class ToolServer {
  constructor(
    sockets: Sockets,
    path: string,
    private readonly manager: Manager,
    private readonly node: { readonly log: Logger; readonly userId: number },
  ) {
    const advice = 'name a directory of this node in "run_dir" of the service section';
    listenForRequests(sockets, {
      path,
      everybody: true,
      identify: true,
      createDirectory: true,
      isPrivileged: (uid) => this.mayChange(uid),
      failed: (why) => node.log.log('warning', `clustat and clusvcadm cannot connect at ${path}: ${why}; ${advice}`),
      parse: requestIn,
      // After the states, the tools send an acknowledgement and close the connection.
      serve: (request, peer) => this.answer(request, peer),
    });
  }

  private mayChange(uid: number | undefined): boolean {
    return uid === 0 || uid === this.node.userId;
  }

  private answer({ command, argument, action }: ToolRequest, { uid, write: reply }: SocketPeer): void {
    const { status } = this.manager;
    const fail = (code: RequestResult['code']): void => reply(simpleReply(Command.FAIL, RESULT_NUMBERS[code]));
    const change = (request: ManagerRequest, done: (result: RequestResult) => void): void => {
      if (!this.mayChange(uid)) return fail('denied');
      this.manager.request({ ...request, by: `${uid === 0 ? 'root' : `user ${uid}`} (clusvcadm)` }, done);
    };
    switch (command) {
      case Command.STATUS:
        // Without quorum, another partition may have moved the services.
        if (!status.quorate) return fail('noQuorum');
        for (const service of status.services) reply(stateReply(service));
        return reply(simpleReply(Command.SUCCESS));
      case Command.STATUS_NODE:
        for (const nodeId of managerNodesOf(status)) reply(simpleReply(Command.STATUS_NODE, nodeId));
        return reply(simpleReply(Command.SUCCESS));
      case Command.QUERY_LOCK:
        return status.quorate ? reply(simpleReply(status.locked ? Command.LOCK : Command.UNLOCK)) : fail('noQuorum');
      case Command.LOCK:
      case Command.UNLOCK:
        return change({ action: command === Command.LOCK ? 'lock' : 'unlock' }, ({ code }) =>
          code === 'success' ? reply(simpleReply(Command.SUCCESS)) : fail(code),
        );
    }
    const name = action && ACTIONS.get(action.number);
    if (action === undefined || name === undefined) return fail('invalid');
    const request = { action: name, service: action.service, nodeId: action.nodeId || undefined };
    const isLocal = name === 'enable' && request.nodeId === undefined && argument !== BY_DOMAIN;
    if (isLocal) request.nodeId = localTargetOf(status, this.manager.explain(action.service));
    change(request, (result) => reply(actionReply(action, result)));
  }
}

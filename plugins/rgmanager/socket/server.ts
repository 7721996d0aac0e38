import { peerUserOf } from 'chorale/sdk/engine';
import type { ListeningSocket, Logger, SocketEvent, Sockets } from 'chorale/sdk/engine';
import { RESULT_NUMBERS } from '../types.js';
import type { Manager, ManagerRequest, RequestResult } from '../types.js';
import { ACTIONS, Command, RequestReader, actionReply, simpleReply, stateReply } from './protocol.js';
import type { ToolRequest } from './protocol.js';

/** Every user may connect, and must not be able to use up the daemon's file descriptors. */
const MAX_UNPRIVILEGED_CONNECTIONS = 64;
/** The argument of `clusvcadm -e SERVICE -F`. */
const BY_DOMAIN = 1;

interface Connection {
  readonly reader: RequestReader;
  readonly uid: number | undefined;
  readonly mayChange: boolean;
}

/** rgmanager's socket, for `clustat` and `clusvcadm`. A connection carries one request. */
export class ToolServer {
  private readonly connections = new Map<number, Connection>();
  private readonly unprivileged = new Set<number>();
  private readonly socket: ListeningSocket;

  constructor(
    sockets: Sockets,
    private readonly path: string,
    private readonly manager: Manager,
    private readonly node: { readonly log: Logger; readonly userId: number },
  ) {
    const options = { path, everybody: true, identify: true, createDirectory: true };
    this.socket = sockets.listen(options, (event) => this.take(event));
  }

  private take(event: SocketEvent): void {
    if (event.kind === 'listening') return;
    if (event.kind === 'failed') {
      const advice = 'name a directory of this node in "run_dir" of the service section';
      return this.node.log.log(
        'warning',
        `clustat and clusvcadm cannot connect at ${this.path}: ${event.why}; ${advice}`,
      );
    }
    const id = event.connection;
    if (event.kind === 'connected') return this.accept(id, peerUserOf(event));
    if (event.kind === 'ended') return this.forget(id);
    const connection = this.connections.get(id);
    if (connection === undefined) return;
    const requests = connection.reader.read(event.bytes);
    if (requests === undefined) return this.close(id);
    if (requests.length === 0) return;
    // After the states, the tools send an acknowledgement and close the connection.
    this.connections.delete(id);
    this.answer(requests[0]!, connection, (bytes) => this.socket.write(id, bytes));
  }

  private accept(id: number, uid: number | undefined): void {
    const mayChange = uid === 0 || uid === this.node.userId;
    this.connections.set(id, { reader: new RequestReader(), uid, mayChange });
    if (!mayChange) this.unprivileged.add(id);
    const [oldest] = this.unprivileged;
    if (this.unprivileged.size > MAX_UNPRIVILEGED_CONNECTIONS) this.close(oldest!);
  }

  private close(id: number): void {
    this.forget(id);
    this.socket.end(id);
  }

  private forget(id: number): void {
    this.connections.delete(id);
    this.unprivileged.delete(id);
  }

  private answer(
    { command, argument, action }: ToolRequest,
    from: Connection,
    reply: (bytes: Uint8Array) => void,
  ): void {
    const { status } = this.manager;
    const fail = (code: RequestResult['code']): void => reply(simpleReply(Command.FAIL, RESULT_NUMBERS[code]));
    const change = (request: ManagerRequest, done: (result: RequestResult) => void): void => {
      if (!from.mayChange) return fail('denied');
      this.manager.request({ ...request, by: `${from.uid === 0 ? 'root' : `user ${from.uid}`} (clusvcadm)` }, done);
    };
    switch (command) {
      case Command.STATUS:
        // Without quorum, another partition may have moved the services.
        if (!status.quorate) return fail('noQuorum');
        for (const service of status.services) reply(stateReply(service));
        return reply(simpleReply(Command.SUCCESS));
      case Command.STATUS_NODE:
        for (const { nodeId, state } of status.nodes) {
          if (['ready', 'probing', 'leaving'].includes(state)) reply(simpleReply(Command.STATUS_NODE, nodeId));
        }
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
    change(isLocal ? { ...request, nodeId: this.localTarget(action.service) } : request, (result) =>
      reply(actionReply(action, result)),
    );
  }

  /** `clusvcadm -e` without `-F` starts a service on the local node, if it may run there. */
  private localTarget(service: string): number | undefined {
    const { nodeId } = this.manager.status;
    return this.manager.explain(service)?.nodes.find((node) => node.nodeId === nodeId && node.eligible)?.nodeId;
  }
}

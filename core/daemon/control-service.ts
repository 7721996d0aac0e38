import { jsonInSteps } from '../base/json-in-steps.js';
import type { Steps } from '../base/turns.js';
import { jsonReplacer } from '../base/plain-json.js';
import { bodyOf } from '../client/protocol/packet.js';
import { CONTROL_SERVICE, ControlRequest, type DurableState } from '../client/protocol/control.js';
import { responseMessage } from '../client/protocol/client-message.js';
import { CsError, CsErrorCode, messageOf } from '../base/errors.js';
import { rethrowViolation } from '../base/invariant.js';
import type { Logger } from '../base/logger.js';
import { printable } from '../base/printable.js';
import { logAdministrative } from '../host/clients/request-rights.js';
import type { MessageView } from '../base/message-view.js';
import type { RepairOptions } from '../host/contract/durability.js';
import { LocalService } from '../host/clients/local-service.js';
import type { NodeStatus } from '../client/protocol/node-status.js';
import type { Client } from '../host/contract/client-handling.js';
import { Inbox } from '../host/turns/inbox.js';
import { operatorTurns } from './monitoring/overview/operator-turns.js';
import {
  DumpReply,
  LeaveRequest,
  ListsRequest,
  LoadRequest,
  LogReply,
  LogRequest,
  LongResponse,
  OverviewReply,
  AcceptLossRequest,
  AcknowledgeRequest,
  DurableStateRequest,
  ReloadRequest,
  RepairRequest,
  SkipRequest,
  ServiceRequest,
  StatusReply,
  TextReply,
} from '../client/protocol/control.proto.js';
import type { DeploymentReply, DeploymentRequest } from '../client/protocol/deployment.js';
import type { ListQuery, ListView } from '../client/protocol/lists.js';
import type { MaintenanceReply, MaintenanceRequest } from '../client/protocol/maintenance.js';
import type { ManageRequest, RotationReply, RotationRequest } from '../client/protocol/management.js';
import type { LogPage, Overview } from '../client/protocol/overview.js';
import { refusalOf, type RefusalCode } from '../client/protocol/refusals.js';
import { LongResponses } from './long-responses.js';

export interface ControlCaller extends Pick<Client, 'uid' | 'pid'> {
  /** The same for all requests of a connection. */
  readonly closed: AbortSignal;
}

/** Operator commands. The asynchronous ones resolve to a message for the operator, or reject with the reason. */
export interface ControlActions {
  status(): NodeStatus;
  overview(): Overview;
  /** Plain data. */
  dump(): unknown;
  /** The latest log records numbered above `after`, oldest first, as many as fit in one response. */
  log(after: number): LogPage;
  lists(query: ListQuery): Promise<readonly ListView[]>;
  reload(force?: boolean): Promise<string>;
  /** Loads a plugin into the running node; `typedIn` is the operator's working directory. */
  load(specifier: string, typedIn?: string): Promise<string>;
  unload(service: string, force?: boolean): Promise<string>;
  /** Recreates the service's engine; `fresh` also rereads the plugin's file. */
  restart(service: string, fresh: boolean, waitMs?: number, keepsState?: boolean): Promise<string>;
  skip(service: string, revision: number): Promise<string>;
  repair(service: string, options: RepairOptions): Promise<string>;
  acceptLoss(service: string, keep: boolean): Promise<string>;
  /** The operator says that a node, given by name or id, is off. */
  acknowledge?(node: string): Promise<string>;
  /** Changes the cluster's nodes or configuration. Resolves to the reply. */
  manage(request: ManageRequest, closed: AbortSignal): Promise<unknown>;
  rotateKey?(request: RotationRequest): Promise<RotationReply>;
  /** @param closed is the same for all requests of a connection */
  maintain?(request: MaintenanceRequest, closed: AbortSignal): Promise<MaintenanceReply>;
  deploy?(request: DeploymentRequest, caller: ControlCaller): Promise<DeploymentReply>;
  /** Leaves the ring gracefully and exits. Resolves before the shutdown begins. */
  leave(warns: boolean): Promise<string>;
  stateDirIdentity(): Promise<string>;
  durableState(waitMs: number): Promise<DurableState>;
}

/** The requests that change something or hand out all data. Those with a JSON body are logged by their handlers. */
const ADMINISTRATIVE: Readonly<Record<number, string>> = {
  [ControlRequest.DUMP]: 'dump',
  [ControlRequest.RELOAD]: 'reload',
  [ControlRequest.LOAD]: 'load a plugin',
  [ControlRequest.UNLOAD]: 'unload a service',
  [ControlRequest.RESTART]: 'restart a service',
  [ControlRequest.ACCEPT_LOSS]: 'accept a loss',
  [ControlRequest.ACKNOWLEDGE]: 'acknowledge that a node is off',
  [ControlRequest.SKIP]: 'skip a log entry',
  [ControlRequest.REPAIR]: 'repair a service',
  [ControlRequest.LEAVE]: 'leave',
  [ControlRequest.DURABLE_STATE]: 'back up',
};

/** The daemon's own service, for `chorale status` and the like. Only the socket's owner can connect to it. */
export class ControlService extends LocalService {
  readonly requestTurns = new Inbox(operatorTurns, () => undefined);
  private readonly connections = new WeakMap<Client, AbortController>();
  private readonly responses = new LongResponses();
  private readonly dumps = operatorTurns.queue();

  constructor(
    private readonly actions: ControlActions,
    private readonly log?: Logger,
  ) {
    super(CONTROL_SERVICE);
  }

  override readonly clientDisconnected = (client: Client): void => this.connections.get(client)?.abort();

  override readonly request = (id: number, client: Client, request: MessageView): void => {
    if (id in ADMINISTRATIVE) this.logCall(client, ADMINISTRATIVE[id]!);
    switch (id) {
      case ControlRequest.STATUS:
        return this.responses.send(client, id, StatusReply.encode(statusReply(this.actions.status())));
      case ControlRequest.DUMP:
        return this.dumps.add(this.dump(client));
      case ControlRequest.PART:
        return this.responses.sendPart(client, decode(LongResponse, request));
      case ControlRequest.RELOAD:
        return this.answer(client, id, this.actions.reload(decode(ReloadRequest, request).force));
      case ControlRequest.LOAD: {
        const { specifier, typedIn } = decode(LoadRequest, request);
        return this.answer(client, id, this.actions.load(specifier, typedIn));
      }
      case ControlRequest.UNLOAD: {
        const { service, force } = decode(ServiceRequest, request);
        return this.answer(client, id, this.actions.unload(service, force));
      }
      case ControlRequest.RESTART: {
        const { service, fresh, waitMs, keepsState } = decode(ServiceRequest, request);
        return this.answer(client, id, this.actions.restart(service, fresh, waitMs, keepsState));
      }
      case ControlRequest.ACCEPT_LOSS: {
        const { service, keep } = decode(AcceptLossRequest, request);
        return this.answer(client, id, this.actions.acceptLoss(service, keep));
      }
      case ControlRequest.ACKNOWLEDGE:
        return this.answer(client, id, this.actions.acknowledge!(decode(AcknowledgeRequest, request).node));
      case ControlRequest.SKIP: {
        const { service, revision } = decode(SkipRequest, request);
        return this.answer(client, id, this.actions.skip(service, revision));
      }
      case ControlRequest.REPAIR: {
        const { service, ...options } = decode(RepairRequest, request);
        return this.answer(client, id, this.actions.repair(service, options));
      }
      case ControlRequest.OVERVIEW: {
        const { status, ...rest } = this.actions.overview();
        return this.responses.send(client, id, OverviewReply.encode({ ...rest, status: statusReply(status) }));
      }
      case ControlRequest.LOG:
        return client.respond([
          responseMessage(id, LogReply.encode(this.actions.log(decode(LogRequest, request).after))),
        ]);
      case ControlRequest.LISTS:
        return this.answer(client, id, this.actions.lists(decode(ListsRequest, request)).then(JSON.stringify));
      case ControlRequest.LEAVE:
        return this.answer(client, id, this.actions.leave(decode(LeaveRequest, request).warns));
      case ControlRequest.MANAGE:
        return this.answer(client, id, this.manage(decode(TextReply, request).text, client));
      case ControlRequest.ROTATE_KEY:
        return this.answer(client, id, this.rotateKey(decode(TextReply, request).text, client));
      case ControlRequest.MAINTAIN:
        return this.answer(client, id, this.maintain(decode(TextReply, request).text, client));
      case ControlRequest.DEPLOY:
        return this.answer(client, id, this.deploy(decode(TextReply, request).text, client));
      case ControlRequest.DURABLE_STATE:
        return this.answer(
          client,
          id,
          this.actions.durableState(decode(DurableStateRequest, request).waitMs).then(JSON.stringify),
        );
      case ControlRequest.STATE_DIR:
        return this.answer(client, id, this.actions.stateDirIdentity());
      default:
        throw new CsError(
          'ERR_INVALID_PARAM',
          `the control service has no request ${id}: use the same version of chorale and choraled`,
        );
    }
  };

  private *dump(client: Client): Steps {
    try {
      const state = this.actions.dump();
      yield;
      const json = yield* jsonInSteps(state, jsonReplacer);
      this.responses.send(client, ControlRequest.DUMP, DumpReply.encode({ json }));
    } catch (error) {
      fail(client, ControlRequest.DUMP, error);
    }
  }

  private async manage(json: string, client: Client): Promise<string> {
    const request = JSON.parse(json) as ManageRequest;
    if (!['progress', 'ready', 'check', 'history'].includes(request.kind)) this.logCall(client, request.kind);
    return JSON.stringify(await this.actions.manage(request, this.closed(client)));
  }

  private async rotateKey(json: string, client: Client): Promise<string> {
    if (this.actions.rotateKey === undefined) throw new Error('only the daemon of a ring node rotates keys: ask one');
    const request = JSON.parse(json) as RotationRequest;
    this.logCall(client, `${request.action} a key rotation`);
    return JSON.stringify(await this.actions.rotateKey(request));
  }

  private async maintain(json: string, client: Client): Promise<string> {
    if (this.actions.maintain === undefined) throw new Error('only the daemon of a ring node drains nodes: ask one');
    const request = JSON.parse(json) as MaintenanceRequest;
    // The command repeats its request to follow the progress.
    if (!this.connections.has(client)) this.logCall(client, `${request.kind} node ${request.nodeId}`);
    return JSON.stringify(await this.actions.maintain(request, this.closed(client)));
  }

  private logCall(client: Client, call: string): void {
    if (this.log !== undefined) logAdministrative(this.log, client, this.name, printable(call));
  }

  private async deploy(json: string, client: Client): Promise<string> {
    if (this.actions.deploy === undefined) throw new Error('only ring nodes store deployed services: ask one');
    const caller = { uid: client.uid, pid: client.pid, closed: this.closed(client) };
    return JSON.stringify(await this.actions.deploy(JSON.parse(json) as DeploymentRequest, caller));
  }

  private closed(client: Client): AbortSignal {
    if (!this.connections.has(client)) this.connections.set(client, new AbortController());
    return this.connections.get(client)!.signal;
  }

  private answer(client: Client, id: number, work: Promise<string>): void {
    work.then(
      (text) => this.responses.send(client, id, TextReply.encode({ text })),
      (error: unknown) => fail(client, id, error),
    );
  }
}

/** By request: the code of an error that has none of its own. */
const GENERAL_REFUSALS: Readonly<Record<number, RefusalCode>> = {
  [ControlRequest.RELOAD]: 'reload-refused',
  [ControlRequest.LOAD]: 'plugin-refused',
  [ControlRequest.UNLOAD]: 'plugin-refused',
  [ControlRequest.RESTART]: 'plugin-refused',
  [ControlRequest.ACCEPT_LOSS]: 'repair-refused',
  [ControlRequest.SKIP]: 'repair-refused',
  [ControlRequest.REPAIR]: 'repair-refused',
  [ControlRequest.LEAVE]: 'maintenance-refused',
  [ControlRequest.MAINTAIN]: 'maintenance-refused',
  [ControlRequest.MANAGE]: 'change-refused',
  [ControlRequest.ROTATE_KEY]: 'rotation-refused',
  [ControlRequest.DEPLOY]: 'deployment-refused',
};

function fail(client: Client, id: number, error: unknown): void {
  rethrowViolation(error);
  const body = TextReply.encode({
    text: messageOf(error),
    refusal: refusalOf(error) ?? GENERAL_REFUSALS[id] ?? 'request-failed',
  });
  client.respond([responseMessage(id, body, CsErrorCode.ERR_FAILED_OPERATION)]);
}

function decode<T>(codec: { decode(bytes: Uint8Array): T }, request: MessageView): T {
  try {
    return codec.decode(bodyOf(request));
  } catch (error) {
    throw new CsError(
      'ERR_INVALID_PARAM',
      `malformed request: ${messageOf(error)}: use the same version of chorale and choraled`,
    );
  }
}

function statusReply(status: NodeStatus): StatusReply {
  return {
    nodeId: status.nodeId,
    state: status.state,
    ...(status.ringId === undefined ? {} : { ringId: status.ringId }),
    members: [...status.members],
    rotationMs: status.rotationMs,
    sentPerSecond: status.rates.sent,
    deliveredPerSecond: status.rates.delivered,
    retransmittedPerSecond: status.rates.retransmitted,
    tokensPerSecond: status.rates.tokens,
    ...(status.tuning === undefined ? {} : { tuning: status.tuning }),
    ...(status.trouble === undefined ? {} : { trouble: status.trouble }),
    plugins: status.services.map((plugin) => ({ ...plugin, rx: [...plugin.rx], tx: [...plugin.tx] })),
  };
}

import { BELOW_WRAP, nextNumber } from '../../../base/counters.js';
import { u32Bytes } from '../../../base/bytes.js';
import { CsError } from '../../../base/errors.js';
import { grantFor } from '../../../base/grant.js';
import { MessageView } from '../../../base/message-view.js';
import type { ClientHub } from '../../../host/clients/client-hub.js';
import { NODE_LEAVES, type ClientService } from '../../../host/clients/client-service.js';
import { RequestPostponed, type Client } from '../../../host/contract/client-handling.js';
import { REQUEST_HEADER_BYTES } from '../../../client/protocol/client-message.js';
import { SERVICE_BY_NAME } from '../../../client/protocol/sessions.js';
import { Writer } from '../../../base/writer.js';
import { TunnelOp, type TunnelEntry } from '../link/tunnel-entries.js';
import { DeniedService } from './denied-service.js';
import { IMPLIED_SERVICES, isImplied, parseServices, type ForwardedService } from './forwarded-services.js';
import { OpenCalls } from './open-calls.js';
import { SatelliteEvs } from './satellite-evs.js';

/** The parent acknowledges handled requests after this many bytes. */
export const ACK_BYTES = 32 << 10;
/** While the parent has not acknowledged this many bytes of requests, the programs with more than `ACK_BYTES` of them wait. */
const MAX_UNHANDLED_BYTES = 256 << 10;

const NO_PARENT = 'this satellite has no parent at the moment; try again in a second';
const BY_NAME: ForwardedService = { name: SERVICE_BY_NAME, hasSessions: true, handsOver: false };

/** The satellite's end of the tunnel: offers the parent's services to local programs. */
export class Tunnel {
  /** It takes the place of the parent's EVS while the ring nodes relay that. */
  evs: SatelliteEvs | undefined;
  /** The services of the last parent. Their sockets stay while there is none, so that programs are told to try again. */
  private forwarded: readonly ForwardedService[] = [...IMPLIED_SERVICES, BY_NAME];
  /** Whether `forwarded` is from the present parent. */
  private isCurrent = false;
  private readonly offered = new Map(this.forwarded.map(({ name }) => [name, tunnelledService(name, this)]));
  private local: { readonly hub: ClientHub; readonly changed: () => void } | undefined;
  private readonly streams = new Map<Client, number>();
  private readonly clients = new Map<number, Client>();
  /** The other connections end with the link. */
  private readonly movable = new Map<Client, OpenCalls>();
  /** The connections that wait for the next parent, with their services. */
  private readonly moving = new Map<Client, string>();
  private last = BELOW_WRAP;
  /** The streams whose end a planned stop waits for. */
  private readonly awaited = new Set<number>();
  private handedOver: (() => void) | undefined;
  private unhandled = 0;
  private readonly unhandledOf = new Map<Client, number>();
  private readonly waiting: (() => void)[] = [];
  /** Sends an entry to the parent. Returns false if there is no parent. */
  send: (entry: TunnelEntry) => boolean = () => false;

  /** Whether a change of parent could disconnect programs, or fail their calls. */
  get isUsed(): boolean {
    return this.clients.size > 0;
  }

  get services(): ClientService[] {
    return [...this.offered.values()];
  }

  /** Keeps the parent's services registered in the satellite's hub, and calls `changed` after each change. */
  offerOn(hub: ClientHub, changed: () => void): void {
    this.local = { hub, changed };
    this.registerMissing();
    this.setCurrent(false);
  }

  /** The present parent forwards these services. */
  announced(announcement: string | undefined): void {
    this.expect(announcement);
    this.setCurrent(true);
    if (this.moving.size === 0) return;
    for (const [client, service] of this.moving) {
      this.moving.delete(client);
      this.openOrEnd(service, client);
    }
    this.handled(0);
  }

  /** Offers the services of an announcement, which may be that of an earlier parent. Without one, the implied services. */
  expect(announcement: string | undefined): void {
    const { offered, local } = this;
    this.forwarded = [...(announcement === undefined ? IMPLIED_SERVICES : parseServices(announcement)), BY_NAME];
    const relayedOf = (name: string) => (name === this.evs?.name && this.find(name)?.isRelayed ? this.evs : undefined);
    for (const [name, service] of offered) {
      const isGone = this.find(name) === undefined;
      if (!isGone && relayedOf(name) === (service instanceof SatelliteEvs ? service : undefined)) continue;
      offered.delete(name);
      const why = isGone
        ? `the satellite's parent has no service "${name}" now`
        : `the ring nodes serve "${name}" in another way now, as during an upgrade; connect again`;
      local?.hub.unregister(service, new CsError('ERR_LIBRARY', why));
    }
    for (const { name } of this.forwarded)
      if (!offered.has(name)) offered.set(name, relayedOf(name) ?? tunnelledService(name, this));
    this.registerMissing();
    local?.changed();
  }

  /** A service on the satellite itself hides the parent's of that name, until it is unloaded. */
  registerMissing(): void {
    const taken = this.local?.hub.serviceNames;
    for (const [name, service] of this.offered) if (!taken?.includes(name)) this.local?.hub.register(service);
  }

  find(service: string): ForwardedService | undefined {
    return this.forwarded.find(({ name }) => name === service);
  }

  /** Throws ERR_TRY_AGAIN while the services of the parent are unknown. */
  checkCurrent(): void {
    if (!this.isCurrent) throw new CsError('ERR_TRY_AGAIN', NO_PARENT);
  }

  hasRoomFor(client: Client): boolean {
    if (this.moving.has(client)) return false;
    return this.unhandled < MAX_UNHANDLED_BYTES || (this.unhandledOf.get(client) ?? 0) <= ACK_BYTES;
  }

  whenRoom(listener: () => void): void {
    this.waiting.push(listener);
  }

  open(service: string, client: Client, isDefined = false): void {
    const op = isDefined || isImplied(service) ? TunnelOp.OPEN : TunnelOp.OPEN_ANNOUNCED;
    if (op === TunnelOp.OPEN_ANNOUNCED) this.checkCurrent();
    const handsOver = this.find(service)?.handsOver === true;
    if (this.handedOver !== undefined && handsOver)
      throw new CsError('ERR_TRY_AGAIN', 'this satellite is stopping; try again when it has restarted');
    const stream = (this.last = nextNumber(this.last, this.clients));
    const { pid, uid, gid, grant } = client;
    const text = grant === undefined ? service : `${service}\0${JSON.stringify(grant)}`;
    const body = new Writer().u32(pid).u32(uid).u32(gid).put(new TextEncoder().encode(text));
    if (!this.send({ stream, op, bytes: body.bytes })) throw new CsError('ERR_TRY_AGAIN', NO_PARENT);
    this.streams.set(client, stream);
    this.clients.set(stream, client);
    if (handsOver) this.awaited.add(stream);
    else if (this.find(service)?.isMovable) this.movable.set(client, new OpenCalls(service));
  }

  /** As `open`, for a client that is connected already. */
  openOrEnd(service: string, client: Client, isDefined = false): void {
    try {
      this.open(service, client, isDefined);
    } catch (error) {
      if (!(error instanceof CsError)) throw error;
      client.end?.(error);
    }
  }

  /** Before a planned stop: lets the parent's services end their connections in good order. */
  handOver(done: () => void): void {
    this.handedOver = done;
    if (this.awaited.size === 0) done();
    for (const stream of this.awaited) this.send({ stream, op: TunnelOp.LEAVING, bytes: new Uint8Array(0) });
  }

  request(client: Client, bytes: Uint8Array): void {
    const stream = this.streams.get(client);
    if (stream === undefined) return;
    this.movable.get(client)?.sending(bytes);
    this.unhandled += bytes.length;
    this.unhandledOf.set(client, (this.unhandledOf.get(client) ?? 0) + bytes.length);
    this.send({ stream, op: TunnelOp.REQUEST, bytes });
  }

  extendGrant(client: Client): void {
    const stream = this.streams.get(client);
    if (stream !== undefined)
      this.send({ stream, op: TunnelOp.GRANT, bytes: new TextEncoder().encode(JSON.stringify(client.grant)) });
  }

  close(client: Client): void {
    this.moving.delete(client);
    const stream = this.streams.get(client);
    if (stream === undefined) return;
    this.forget(stream, client);
    // END says that the program has exited. A parent drops the sender of an empty request, as one that may still run.
    this.send({ stream, op: client.dropped === true ? TunnelOp.REQUEST : TunnelOp.END, bytes: new Uint8Array(0) });
  }

  came({ stream, op, bytes }: TunnelEntry): void {
    const client = this.clients.get(stream);
    if (op === TunnelOp.HANDLED) return this.handled(MessageView.over(bytes).u32(0), client);
    if (client === undefined) return;
    if (op === TunnelOp.RESPONSE) client.respond([bytes]);
    else if (op === TunnelOp.PINNED) this.movable.delete(client);
    else if (op === TunnelOp.EVENT) {
      this.movable.get(client)?.received(bytes);
      client.event([bytes]);
    } else if (op === TunnelOp.END) {
      const why = new TextDecoder().decode(bytes.subarray(4));
      if (why === NODE_LEAVES) return this.moveOrEnd(stream, client, why);
      this.forget(stream, client);
      client.end?.(new CsError(MessageView.over(bytes).i32(0), why));
    }
  }

  /** Called when the parent has changed or is lost. */
  parentLost(): void {
    this.setCurrent(false);
    const clients = [...this.clients];
    const why = 'the ring node that served this connection is lost; connect again';
    for (const [stream, client] of clients) this.moveOrEnd(stream, client, why);
    this.handled(this.unhandled);
  }

  private moveOrEnd(stream: number, client: Client, why: string): void {
    const calls = this.movable.get(client);
    this.forget(stream, client);
    if (calls?.canFail && this.find(calls.service)?.isMovable) {
      this.moving.set(client, calls.service);
      calls.fail(client);
    } else client.end?.(new CsError('ERR_LIBRARY', why));
  }

  private setCurrent(isCurrent: boolean): void {
    this.isCurrent = isCurrent;
    this.local?.hub.expect({ names: [], doubt: isCurrent ? undefined : NO_PARENT });
  }

  private handled(bytes: number, client?: Client): void {
    if (client !== undefined) this.unhandledOf.set(client, (this.unhandledOf.get(client) ?? 0) - bytes);
    this.unhandled = Math.max(0, this.unhandled - bytes);
    for (const listener of this.waiting.splice(0)) listener();
  }

  private forget(stream: number, client: Client): void {
    this.streams.delete(client);
    this.movable.delete(client);
    this.unhandledOf.delete(client);
    this.clients.delete(stream);
    if (this.awaited.delete(stream) && this.awaited.size === 0) this.handedOver?.();
  }
}

function tunnelledService(name: string, tunnel: Tunnel): ClientService {
  /** The clients that have yet to name their service. */
  const unnamed = new WeakSet<Client>();
  const denied = new WeakMap<Client, DeniedService>();
  return {
    name,
    alwaysOpen: false,
    isFlowControlled: () => false,
    isUnanswered: () => false,
    isKept: () => true,
    // Only the parent knows which requests are.
    isReplicated: () => true,
    // The library of such a service may report a request as sent while it still waits for the link.
    hasUnanswered: name !== SERVICE_BY_NAME && !isImplied(name),
    get hasSessions() {
      return tunnel.find(name)?.hasSessions === true;
    },
    clientConnected: (client) => {
      if (name !== SERVICE_BY_NAME) return tunnel.open(name, client);
      tunnel.checkCurrent();
      unnamed.add(client);
    },
    clientDisconnected: (client) => tunnel.close(client),
    grantExtended: (client) =>
      denied.has(client)
        ? client.end?.(new CsError('ERR_TRY_AGAIN', 'its grant has changed'))
        : tunnel.extendGrant(client),
    request: (id, client, request) => {
      if (denied.has(client)) return denied.get(client)!.request(id, request);
      if (!tunnel.hasRoomFor(client)) throw new RequestPostponed(tunnel);
      const bytes = request.copy(0, request.length);
      if (!unnamed.delete(client)) return tunnel.request(client, bytes);
      const service = new TextDecoder().decode(bytes.subarray(REQUEST_HEADER_BYTES));
      if (client.grant !== undefined && grantFor(client.grant, service).length === 0)
        return void denied.set(client, new DeniedService(service, client));
      tunnel.openOrEnd(service, client, true);
    },
  };
}

/** Encodes the body of an END entry to the satellite. */
export function endOf({ code, message }: CsError): Uint8Array {
  const why = message.replace(/^CS_\w+: /, '');
  return new Writer().put(u32Bytes(code)).put(new TextEncoder().encode(why)).bytes;
}

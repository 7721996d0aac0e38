import { BELOW_WRAP, nextNumber } from '../../base/counters.js';
import { u32Bytes } from '../../base/bytes.js';
import { CsError } from '../../base/errors.js';
import { grantFor } from '../../base/grant.js';
import { MessageView } from '../../base/message-view.js';
import type { ClientService } from '../../host/client-service.js';
import { RequestPostponed } from '../../host/service-engine.js';
import type { Client } from '../../host/service-engine.js';
import { REQUEST_HEADER_BYTES } from '../../protocol/client-message.js';
import { SERVICE_BY_NAME } from '../../protocol/sessions.js';
import { Writer } from '../../base/writer.js';
import { TunnelOp } from '../link/tunnel-entries.js';
import type { TunnelEntry } from '../link/tunnel-entries.js';
import { DeniedService } from './denied-service.js';

/** The parent's services that programs on satellites may use. Services that act on the client's machine are excluded. */
export const TUNNELLED = ['clm', 'ckpt', 'evt', 'msg', 'lck', 'tmr', 'coordination'] as const;

/** The services with `clientLeaving`. */
const HANDED_OVER: ReadonlySet<string> = new Set(['msg']);

/** The parent acknowledges handled requests after this many bytes. */
export const ACK_BYTES = 32 << 10;
/** While the parent has not acknowledged this many bytes of requests, the programs with more than `ACK_BYTES` of them wait. */
const MAX_UNHANDLED_BYTES = 256 << 10;

const OLD_PARENT = "the satellite's parent cannot enforce access sections: upgrade the ring nodes";

/** The satellite's end of the tunnel: offers the parent's services to local programs. Their connections end with the link. */
export class Tunnel {
  readonly services = [...TUNNELLED, SERVICE_BY_NAME].map((name) => tunnelledService(name, this));
  private readonly streams = new Map<Client, number>();
  private readonly clients = new Map<number, Client>();
  private last = BELOW_WRAP;
  /** The streams whose end a planned stop waits for. */
  private readonly awaited = new Set<number>();
  private handedOver: (() => void) | undefined;
  private unhandled = 0;
  private readonly unhandledOf = new Map<Client, number>();
  private readonly waiting: (() => void)[] = [];
  /** Sends an entry to the parent. Returns false if there is no parent. */
  send: (entry: TunnelEntry) => boolean = () => false;

  /** Whether a change of parent would disconnect programs. */
  get isUsed(): boolean {
    return this.clients.size > 0;
  }

  hasRoomFor(client: Client): boolean {
    return this.unhandled < MAX_UNHANDLED_BYTES || (this.unhandledOf.get(client) ?? 0) <= ACK_BYTES;
  }

  whenRoom(listener: () => void): void {
    this.waiting.push(listener);
  }

  open(service: string, client: Client): void {
    if (this.handedOver !== undefined && HANDED_OVER.has(service))
      throw new CsError('ERR_TRY_AGAIN', 'this satellite is stopping; try again when it has restarted');
    const stream = (this.last = nextNumber(this.last, this.clients));
    const { pid, uid, gid, grant } = client;
    const text = grant === undefined ? service : `${service}\0${JSON.stringify(grant)}`;
    const body = new Writer().u32(pid).u32(uid).u32(gid).put(new TextEncoder().encode(text));
    if (!this.send({ stream, op: TunnelOp.OPEN, bytes: body.bytes })) {
      throw new CsError('ERR_TRY_AGAIN', 'this satellite has no parent at the moment; try again in a second');
    }
    this.streams.set(client, stream);
    this.clients.set(stream, client);
    if (HANDED_OVER.has(service)) this.awaited.add(stream);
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
    const stream = this.streams.get(client);
    if (stream === undefined) return;
    this.forget(stream, client);
    // END says that the program has exited. A parent of any release drops the sender of an empty request, as one that may still run.
    this.send({ stream, op: client.dropped === true ? TunnelOp.REQUEST : TunnelOp.END, bytes: new Uint8Array(0) });
  }

  came({ stream, op, bytes }: TunnelEntry): void {
    const client = this.clients.get(stream);
    if (op === TunnelOp.HANDLED) return this.handled(MessageView.over(bytes).u32(0), client);
    if (client === undefined) return;
    if (op === TunnelOp.RESPONSE) client.respond([bytes]);
    else if (op === TunnelOp.EVENT) client.event([bytes]);
    else if (op === TunnelOp.END) {
      this.forget(stream, client);
      const why = new TextDecoder().decode(bytes.subarray(4));
      // An earlier release quotes the grant as a part of the service's name.
      client.end?.(new CsError(MessageView.over(bytes).i32(0), why.includes('\0') ? OLD_PARENT : why));
    }
  }

  /** Called when the parent has changed or is lost. */
  parentLost(): void {
    const clients = [...this.clients];
    const why = 'the ring node that served this connection is lost; connect again';
    for (const [stream, client] of clients) {
      this.forget(stream, client);
      client.end?.(new CsError('ERR_LIBRARY', why));
    }
    this.handled(this.unhandled);
  }

  private handled(bytes: number, client?: Client): void {
    if (client !== undefined) this.unhandledOf.set(client, (this.unhandledOf.get(client) ?? 0) - bytes);
    this.unhandled = Math.max(0, this.unhandled - bytes);
    for (const listener of this.waiting.splice(0)) listener();
  }

  private forget(stream: number, client: Client): void {
    this.streams.delete(client);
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
    clientConnected: (client) => (name === SERVICE_BY_NAME ? void unnamed.add(client) : tunnel.open(name, client)),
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
      try {
        tunnel.open(service, client);
      } catch (error) {
        if (!(error instanceof CsError)) throw error;
        client.end?.(error);
      }
    },
  };
}

/** Encodes the body of an END entry to the satellite. */
export function endOf({ code, message }: CsError): Uint8Array {
  const why = message.replace(/^CS_\w+: /, '');
  return new Writer().put(u32Bytes(code)).put(new TextEncoder().encode(why)).bytes;
}

import { concat, u32Bytes } from '../../base/bytes.js';
import { CsError } from '../../base/errors.js';
import { parseGrant } from '../../base/grant.js';
import { MessageView } from '../../base/message-view.js';
import type { ClientChannel, ClientGate, ClientPort } from '../../host/client-transport.js';
import { DEFINITION } from '../../protocol/sessions.js';
import { TunnelOp } from '../link/tunnel-entries.js';
import type { TunnelEntry } from '../link/tunnel-entries.js';
import type { LinkName } from '../server/messages.js';
import { TUNNELLED, endOf } from './tunnel.js';

/** Handled requests are acknowledged to the satellite after this many bytes. */
const ACK_BYTES = 32 << 10;
const allowed: ReadonlySet<string> = new Set(TUNNELLED);

/** The connections of one satellite's programs. */
interface Tunnelled {
  readonly link: LinkName;
  readonly ends: Map<number, TunnelEnd>;
  /** Bytes of handled requests that are not acknowledged yet. */
  handled: number;
}

/** The parent's end of the tunnel: connects programs on satellites to this node's services like local clients. */
export class TunnelEnds {
  private readonly links = new Map<number, Tunnelled>();

  constructor(
    private readonly gate: () => ClientGate,
    private readonly send: (link: LinkName, entry: TunnelEntry) => void,
    private readonly engineOf?: (service: string) => object | undefined,
  ) {}

  came(link: LinkName, { stream, op, bytes }: TunnelEntry): void {
    const tunnelled = this.of(link);
    const { ends } = tunnelled;
    if (op === TunnelOp.OPEN) this.open(tunnelled, stream, bytes);
    else if (op === TunnelOp.REQUEST) {
      const end = ends.get(stream);
      // The service may have closed the connection without the program knowing yet.
      if (end === undefined) this.handled(tunnelled, bytes.length);
      else end.request(bytes);
    } else if (op === TunnelOp.LEAVING) {
      ends.get(stream)?.port?.leaving?.();
    } else if (op === TunnelOp.GRANT) {
      ends.get(stream)?.port?.extendGrant?.(parseGrant(new TextDecoder().decode(bytes)));
    } else if (op === TunnelOp.END) {
      ends.get(stream)?.close();
      ends.delete(stream);
    }
  }

  /** Closes a satellite's connections, which releases what its programs held. */
  linkLost(nodeId: number): void {
    for (const end of this.links.get(nodeId)?.ends.values() ?? []) end.close(true);
    this.links.delete(nodeId);
  }

  stop(): void {
    for (const nodeId of [...this.links.keys()]) this.linkLost(nodeId);
  }

  private of(link: LinkName): Tunnelled {
    const known = this.links.get(link.nodeId);
    if (known?.link.run === link.run && known.link.link === link.link) return known;
    this.linkLost(link.nodeId);
    const tunnelled = { link, ends: new Map<number, TunnelEnd>(), handled: 0 };
    this.links.set(link.nodeId, tunnelled);
    return tunnelled;
  }

  private handled(tunnelled: Tunnelled, bytes: number): void {
    tunnelled.handled += bytes;
    if (tunnelled.handled < ACK_BYTES) return;
    this.send(tunnelled.link, { stream: 0, op: TunnelOp.HANDLED, bytes: u32Bytes(tunnelled.handled) });
    tunnelled.handled = 0;
  }

  private open(tunnelled: Tunnelled, stream: number, bytes: Uint8Array): void {
    const { link, ends } = tunnelled;
    const view = MessageView.over(bytes);
    const [pid, uid, gid] = [view.u32(0), view.u32(4), view.u32(8)];
    const [service = '', json] = new TextDecoder().decode(bytes.subarray(12)).split('\0');
    const credentials = {
      pid,
      uid,
      gid,
      satellite: link.nodeId,
      ...(json !== undefined && { grant: parseGrant(json) }),
    };
    const end = new TunnelEnd(
      (op, sent) => this.send(link, { stream, op, bytes: sent }),
      (count) => this.handled(tunnelled, count),
      () => ends.delete(stream),
    );
    try {
      if (!allowed.has(service) && !(DEFINITION in (this.engineOf?.(service) ?? {})))
        throw new CsError('ERR_NOT_SUPPORTED', `the parent has no service "${service}" that satellites can use`);
      end.port = this.gate().open(service, credentials, end);
      ends.set(stream, end);
    } catch (error) {
      if (!(error instanceof CsError)) throw error;
      this.send(link, { stream, op: TunnelOp.END, bytes: endOf(error) });
    }
  }
}

/** One connection. */
class TunnelEnd implements ClientChannel {
  port: ClientPort | undefined;
  private readonly requests: Uint8Array[] = [];

  constructor(
    private readonly send: (op: TunnelEntry['op'], bytes: Uint8Array) => void,
    private readonly handled: (bytes: number) => void,
    private readonly over: () => void,
  ) {}

  request(bytes: Uint8Array): void {
    this.requests.push(bytes);
    if (this.requests.length === 1) this.resume();
  }

  close(dropped = false): void {
    this.port?.close(dropped);
    this.forgetRequests();
  }

  respond(parts: readonly Uint8Array[]): void {
    this.send(TunnelOp.RESPONSE, concat(parts));
  }

  event(parts: readonly Uint8Array[]): void {
    this.send(TunnelOp.EVENT, concat(parts));
  }

  resume(): void {
    const { requests, port } = this;
    while (requests.length > 0) {
      const bytes = requests[0]!;
      const data = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
      if (port?.request(bytes, data, 0, bytes.length) === false) return;
      // The queue is empty if the service has closed the connection.
      if (requests.shift() !== undefined) this.handled(bytes.length);
    }
  }

  end(reason: CsError): void {
    this.over();
    this.forgetRequests();
    this.send(TunnelOp.END, endOf(reason));
  }

  /** Acknowledges dropped requests, so that the satellite's other programs may send again. */
  private forgetRequests(): void {
    for (const { length } of this.requests.splice(0)) this.handled(length);
  }
}

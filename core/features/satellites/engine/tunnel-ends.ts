import { concat, lengthOf, u32Bytes } from '../../../base/bytes.js';
import { CsError, CsErrorCode } from '../../../base/errors.js';
import { parseGrant } from '../../../base/grant.js';
import { MessageView } from '../../../base/message-view.js';
import type { ClientChannel, ClientGate, ClientPort } from '../../../host/contract/client-transport.js';
import type { ServiceEngine } from '../../../host/contract/service-engine.js';
import { MAX_CLIENT_MESSAGE_BYTES, responseMessage } from '../../../client/protocol/client-message.js';
import { DEFINITION } from '../../../client/protocol/sessions.js';
import { TunnelOp, weightOf, type TunnelEntry } from '../link/tunnel-entries.js';
import type { LinkName } from '../server/messages.js';
import { isForwarded, isImplied } from './forwarded-services.js';
import { HeldOutput } from './held-output.js';
import { TunnelOrder } from './tunnel-order.js';
import { TunnelQueue } from './tunnel-queue.js';
import { ACK_BYTES, endOf } from './tunnel.js';

/** Holding requests stops neither events nor the replies to calls under way. This bounds them, for all links together. */
const MAX_QUEUED_BYTES = 512 << 20;
/** A connection's requests wait while it has this much behind group messages. A session sends less ahead, so its renewals go on. */
const MAX_HELD_WEIGHT = 4 << 20;

/** The connections of one satellite's programs. */
interface Tunnelled {
  readonly link: LinkName;
  readonly ends: Map<number, TunnelEnd>;
  readonly queue: TunnelQueue;
  /** Bytes of handled requests that are not acknowledged yet: in all, and by stream. */
  handled: number;
  readonly handledOf: Map<number, number>;
}

/** The parent's end of the tunnel: connects programs on satellites to this node's services like local clients. */
export class TunnelEnds {
  order = new TunnelOrder();
  private readonly links = new Map<number, Tunnelled>();
  private readonly queued = { weight: 0 };

  constructor(
    private readonly gate: () => ClientGate,
    private readonly send: (link: LinkName, entry: TunnelEntry) => void,
    private readonly later: (work: () => void) => void,
    private readonly engineOf?: (service: string) => ServiceEngine | undefined,
    private readonly maxQueuedBytes = MAX_QUEUED_BYTES,
  ) {}

  came(link: LinkName, { stream, op, bytes }: TunnelEntry): void {
    const tunnelled = this.of(link);
    const { ends } = tunnelled;
    if (op === TunnelOp.OPEN || op === TunnelOp.OPEN_ANNOUNCED) this.open(tunnelled, { stream, op, bytes });
    else if (op === TunnelOp.REQUEST) {
      const end = ends.get(stream);
      // The service may have closed the connection without the program knowing yet.
      if (end === undefined) this.handled(tunnelled, stream, bytes.length);
      else end.request(bytes);
    } else if (op === TunnelOp.LEAVING) {
      ends.get(stream)?.port?.leaving?.();
    } else if (op === TunnelOp.GRANT) {
      ends.get(stream)?.port?.extendGrant?.(parseGrant(new TextDecoder().decode(bytes)));
    } else if (op === TunnelOp.END) {
      ends.get(stream)?.exited();
      tunnelled.queue.discard(stream);
    }
  }

  /** The link has room again. */
  sent({ nodeId, run, link }: LinkName, weight: number): void {
    const tunnelled = this.links.get(nodeId);
    if (tunnelled?.link.run !== run || tunnelled.link.link !== link) return;
    for (const stream of tunnelled.queue.sent(weight)) tunnelled.ends.get(stream)?.linkHasRoom();
  }

  /** Closes a satellite's connections, which releases what its programs held. */
  linkLost(nodeId: number): void {
    const tunnelled = this.links.get(nodeId);
    if (tunnelled === undefined) return;
    for (const end of tunnelled.ends.values()) end.close(true);
    for (const stream of tunnelled.queue.streams.keys()) tunnelled.queue.discard(stream);
    this.links.delete(nodeId);
  }

  stop(): void {
    for (const nodeId of [...this.links.keys()]) this.linkLost(nodeId);
  }

  private of(link: LinkName): Tunnelled {
    const known = this.links.get(link.nodeId);
    if (known?.link.run === link.run && known.link.link === link.link) return known;
    this.linkLost(link.nodeId);
    const queue = new TunnelQueue((entry) => this.send(link, entry), this.queued);
    const tunnelled: Tunnelled = { link, ends: new Map(), queue, handled: 0, handledOf: new Map() };
    this.links.set(link.nodeId, tunnelled);
    return tunnelled;
  }

  private handled(tunnelled: Tunnelled, stream: number, bytes: number): void {
    const { handledOf, queue } = tunnelled;
    handledOf.set(stream, (handledOf.get(stream) ?? 0) + bytes);
    tunnelled.handled += bytes;
    if (tunnelled.handled < ACK_BYTES) return;
    const counts = [...handledOf];
    handledOf.clear();
    tunnelled.handled = 0;
    for (const [of, count] of counts) queue.sendNow({ stream: of, op: TunnelOp.HANDLED, bytes: u32Bytes(count) });
  }

  /** Disconnects the program for which the most is queued. */
  private dropSlowest(): void {
    const { tunnelled, stream, weight } = [...this.links.values()]
      .flatMap((of) => [
        ...[...of.queue.streams].map(([id, queue]) => ({ tunnelled: of, stream: id, weight: queue.weight })),
        ...[...of.ends].map(([id, end]) => ({ tunnelled: of, stream: id, weight: end.tunnel.weight })),
      ])
      .reduce((most, next) => (next.weight > most.weight ? next : most));
    const why = `${weight >> 20} MiB of responses and events wait for the satellite's link; request less at a time`;
    this.drop(tunnelled, stream, why);
  }

  private drop(tunnelled: Tunnelled, stream: number, why: string): void {
    tunnelled.queue.discard(stream);
    tunnelled.queue.sendNow({ stream, op: TunnelOp.END, bytes: endOf(new CsError('ERR_LIBRARY', why)) });
    const end = tunnelled.ends.get(stream);
    if (end === undefined) return;
    end.mute();
    tunnelled.ends.delete(stream);
    // The service is in the middle of sending.
    this.later(() => end.close(true));
  }

  private mayOpen(service: string, op: TunnelOp): boolean {
    if (isImplied(service)) return true;
    this.gate().checkExpected?.(service);
    const engine = this.engineOf?.(service);
    return engine !== undefined && (op === TunnelOp.OPEN ? DEFINITION in engine : isForwarded(engine));
  }

  private open(tunnelled: Tunnelled, { stream, op: opening, bytes }: TunnelEntry): void {
    const { link, ends, queue } = tunnelled;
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
    const inOrder = (pass: () => void): void => this.order.send(link.nodeId, pass);
    const write = (entry: TunnelEntry): void => {
      queue.add(entry);
      if (output.weight < MAX_HELD_WEIGHT && output.weight + weightOf(entry) >= MAX_HELD_WEIGHT)
        this.later(() => ends.get(stream)?.linkHasRoom());
    };
    const output = new HeldOutput(inOrder, write, this.queued);
    const end = new TunnelEnd(
      output,
      (op, sent) => {
        // No frame of the link could carry it, and no local client would accept it.
        if (sent.length > MAX_CLIENT_MESSAGE_BYTES)
          return this.drop(tunnelled, stream, `an event of ${sent.length} bytes is too long for a client`);
        output.add({ stream, op, bytes: sent });
        if (this.queued.weight > this.maxQueuedBytes) this.dropSlowest();
      },
      () => queue.isFull(stream) || output.weight >= MAX_HELD_WEIGHT,
      (count) => this.handled(tunnelled, stream, count),
      () => ends.delete(stream),
    );
    // The engine may already end the connection in `clientConnected`.
    ends.set(stream, end);
    try {
      if (!this.mayOpen(service, opening))
        throw new CsError('ERR_NOT_SUPPORTED', `the parent has no service "${service}" that satellites can use`);
      end.port = this.gate().open(service, credentials, end);
    } catch (error) {
      ends.delete(stream);
      if (!(error instanceof CsError)) throw error;
      queue.add({ stream, op: TunnelOp.END, bytes: endOf(error) });
    }
  }
}

/** One connection. */
class TunnelEnd implements ClientChannel {
  port: ClientPort | undefined;
  /** Nobody reads its output any more. */
  private isMuted = false;
  /** Its requests wait for the link, and not for the service. */
  private awaitsLink = false;
  private hasExited = false;
  private readonly requests: Uint8Array[] = [];

  constructor(
    readonly tunnel: HeldOutput,
    private readonly send: (op: TunnelEntry['op'], bytes: Uint8Array) => void,
    private readonly isLinkFull: () => boolean,
    private readonly handled: (bytes: number) => void,
    private readonly over: () => void,
  ) {}

  request(bytes: Uint8Array): void {
    this.requests.push(bytes);
    if (this.requests.length === 1) this.resume();
  }

  mute(): void {
    this.isMuted = true;
    this.tunnel.discard();
  }

  linkHasRoom(): void {
    if (this.awaitsLink) this.resume();
  }

  /** The program has closed the connection. As for a local one, the requests that its library has accepted still run. */
  exited(): void {
    this.mute();
    this.linkHasRoom();
    this.hasExited = true;
    this.closeIfDone();
    if (this.requests.length > 0) this.port?.exiting?.();
  }

  close(dropped = false): void {
    // The program's last requests count, such as its confirmations of messages.
    this.mute();
    this.linkHasRoom();
    this.port?.close(dropped);
    this.forgetRequests();
  }

  respond(parts: readonly Uint8Array[]): void {
    if (lengthOf(parts) > MAX_CLIENT_MESSAGE_BYTES) parts = [responseMessage(0, undefined, CsErrorCode.ERR_TOO_BIG)];
    if (!this.isMuted) this.send(TunnelOp.RESPONSE, concat(parts));
  }

  event(parts: readonly Uint8Array[]): void {
    if (!this.isMuted) this.send(TunnelOp.EVENT, concat(parts));
  }

  pin(): void {
    if (!this.isMuted) this.send(TunnelOp.PINNED, new Uint8Array(0));
  }

  resume(): void {
    const { requests, port } = this;
    while (requests.length > 0) {
      this.awaitsLink = !this.isMuted && this.isLinkFull();
      if (this.awaitsLink) return;
      const bytes = requests[0]!;
      const data = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
      if (port?.request(bytes, data, 0, bytes.length) === false) break;
      // The queue is empty if the service has closed the connection.
      if (requests.shift() !== undefined) this.handled(bytes.length);
    }
    if (this.hasExited) this.closeIfDone();
  }

  end(reason: CsError): void {
    this.tunnel.release();
    this.over();
    this.forgetRequests();
    this.tunnel.place('ahead', () => this.send(TunnelOp.END, endOf(reason)));
  }

  private closeIfDone(): void {
    const { requests, port } = this;
    if (requests.length > 0 && (port?.hasUnanswered === true || port?.awaitsTurn === true)) return;
    this.close();
    this.over();
  }

  /** Acknowledges dropped requests, so that the satellite's other programs may send again. */
  private forgetRequests(): void {
    for (const { length } of this.requests.splice(0)) this.handled(length);
  }
}

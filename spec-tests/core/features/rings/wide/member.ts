import { concat } from '../../../../../core/base/bytes.js';
import { CsErrorCode } from '../../../../../core/base/errors.js';
import { MessageView } from '../../../../../core/base/message-view.js';
import { readEvent, type CpgMember, type CpgMembershipEvent } from '../../../../../core/services/cpg/client/events.js';
import type { ClientPort } from '../../../../../core/host/contract/client-transport.js';
import { CpgGuarantee, RequestId, Size, nameField } from '../../../../../core/services/cpg/protocol.js';
import { request } from '../../../../../core/client/protocol/packet.js';
import type { SimulatedRings } from '../../../../support/sim/rings.js';

export interface Sent {
  readonly sender: Member;
  /** From 1. */
  readonly number: number;
  readonly at: number;
}

export type Seen = { readonly at: number } & (
  | CpgMembershipEvent
  | { readonly kind: 'message'; readonly message: Sent }
);

/** A program in one group. It sends libcpg's bytes straight to the node, without promises, so that hundreds of them are cheap. */
export class Member {
  readonly sent: Sent[] = [];
  readonly seen: Seen[] = [];
  /** Events that were not what anybody sent. */
  readonly damage: string[] = [];
  /** Its own messages that it has received. */
  returned = 0;
  /** It has neither ended nor asked to leave. */
  isAlive = true;
  /** The last answer to its join. */
  joinError: number = CsErrorCode.ERR_TRY_AGAIN;
  readonly pid: number;
  private readonly port: ClientPort;
  private held: Uint8Array | undefined;
  private onAnswer: (code: number) => void = () => undefined;

  /** `all` has the members by pid; this one is added. */
  constructor(
    private readonly rings: SimulatedRings,
    private readonly all: Member[],
    readonly nodeId: number,
    readonly group: string,
  ) {
    this.pid = all.length;
    this.port = rings.node(nodeId).clients.open(
      'cpg',
      { pid: this.pid, uid: 0, gid: 0 },
      {
        respond: (parts) => this.onAnswer(MessageView.over(concat(parts)).i32(16)),
        event: (parts) => this.told(concat(parts)),
        resume: () => this.submit(this.held!),
        end: () => (this.isAlive = false),
      },
    );
    all.push(this);
    this.join();
  }

  get name(): string {
    return `process ${this.pid} of node ${this.nodeId}`;
  }

  get messages(): Sent[] {
    return this.seen.flatMap((event) => (event.kind === 'message' ? [event.message] : []));
  }

  get changes(): CpgMembershipEvent[] {
    return this.seen.filter((event) => event.kind === 'membership');
  }

  get members(): readonly CpgMember[] {
    return this.seen.findLast((event) => event.kind === 'membership')?.members ?? [];
  }

  /** Returns false while the node holds it back. */
  send(bytes = 8, isSafe = false): boolean {
    if (!this.isAlive || this.held !== undefined || !this.join()) return false;
    const number = this.sent.push({ sender: this, number: this.sent.length + 1, at: this.rings.now });
    const message = request(RequestId.MCAST, Size.REQUEST_MCAST + bytes);
    message.u32(24, isSafe ? CpgGuarantee.SAFE : CpgGuarantee.AGREED).u32(32, bytes);
    this.submit(message.u32(Size.REQUEST_MCAST, number).u32(Size.REQUEST_MCAST + bytes - 4, bytes).bytes);
    return true;
  }

  /** Does nothing while the node is busy. */
  leave(): void {
    if (!this.isAlive || this.held !== undefined) return;
    this.ask(request(RequestId.LEAVE, 160).bytes, (code) => (this.isAlive &&= code !== CsErrorCode.OK));
  }

  exit(): void {
    if (this.held !== undefined && MessageView.over(this.held).u32(0) === RequestId.MCAST) this.sent.pop();
    this.held = undefined;
    this.isAlive = false;
    this.port.close();
  }

  /** Repeats the join if the node was busy. */
  join(): boolean {
    if (this.joinError === CsErrorCode.ERR_TRY_AGAIN && this.held === undefined) {
      this.ask(
        request(RequestId.JOIN, 168)
          .put(16, nameField(new TextEncoder().encode(this.group)))
          .u32(152, this.pid).bytes,
        (code) => (this.joinError = code),
      );
    }
    return this.joinError === CsErrorCode.OK;
  }

  /** The answer comes in a later turn if the node has used up this one. */
  private ask(bytes: Uint8Array, onAnswer: (code: number) => void): void {
    this.onAnswer = onAnswer;
    this.submit(bytes);
  }

  private submit(bytes: Uint8Array): void {
    const isDone = this.port.request(
      bytes,
      new DataView(bytes.buffer, bytes.byteOffset, bytes.length),
      0,
      bytes.length,
    );
    this.held = isDone ? undefined : bytes;
  }

  private told(bytes: Uint8Array): void {
    const event = readEvent(bytes);
    const at = this.rings.now;
    if (event?.kind === 'membership') this.seen.push({ ...event, at });
    if (event?.kind !== 'message') return;
    const data = MessageView.over(event.data);
    const message = this.all[event.sender.pid]?.sent[data.u32(0) - 1];
    if (message?.sender.nodeId !== event.sender.nodeId || data.u32(data.length - 4) !== data.length) {
      this.damage.push(`a message of ${data.length} bytes from node ${event.sender.nodeId}`);
    } else this.seen.push({ kind: 'message', message, at });
    if (message?.sender === this) this.returned++;
  }
}

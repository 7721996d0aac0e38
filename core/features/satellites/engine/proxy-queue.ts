import { MessageView } from '../../../base/message-view.js';
import { Guarantee } from '../../../base/ring.js';
import { ringExtension, type ServiceRing } from '../../../host/contract/service-ring.js';
import { FRAGMENT_LIMIT, NAME_LIMIT, RingFn, Size } from '../../../services/cpg/protocol.js';
import { REQUEST_HEADER } from '../../../client/protocol/packet.js';

/** Bytes multicast for satellites per token, so that this node's own programs are not starved. */
const BYTES_AT_ONCE = 256 << 10;

/** A message that is multicast on behalf of a satellite. */
export interface ProxyMessage {
  readonly nodeId: number;
  readonly fn: number;
  readonly body: Uint8Array;
  readonly isSafe: boolean;
  /** Whether this node should still multicast the message. */
  readonly isWanted: () => boolean;
}

/** Multicasts the group messages of this node's satellites in order, as fast as the ring accepts them. */
export class ProxyQueue {
  private queue: ProxyMessage[] = [];
  private waits = false;

  constructor(private readonly ring: ServiceRing) {}

  send(message: ProxyMessage): void {
    this.queue.push(message);
    if (!this.waits) this.flush();
  }

  stop(): void {
    this.queue = [];
  }

  private flush(): void {
    const { ring, queue } = this;
    const proxy = ringExtension(ring, 'proxySend');
    let sent = 0;
    let bytes = 0;
    while (sent < queue.length && bytes < BYTES_AT_ONCE && !ring.synchronizing) {
      const { nodeId, fn, body, isSafe, isWanted } = queue[sent]!;
      if (isWanted()) {
        if (!proxy.multicastAs(nodeId, fn, [body], isSafe ? Guarantee.SAFE : Guarantee.AGREED)) break;
        bytes += body.length;
      }
      sent++;
    }
    queue.splice(0, sent);
    if (queue.length === 0) return;
    this.waits = true;
    ring.whenRoom(() => {
      this.waits = false;
      this.flush();
    });
  }
}

/** By function: the minimum size of a message, and the offsets of its pid and its data length. All include the header. */
const FORMS: Readonly<Record<number, { minBytes: number; pid: number; length?: number }>> = {
  [RingFn.PROCJOIN]: { minBytes: Size.PROCESS, pid: 152 },
  [RingFn.PROCLEAVE]: { minBytes: Size.PROCESS, pid: 152 },
  [RingFn.MCAST]: { minBytes: Size.MCAST, pid: 160, length: 152 },
  [RingFn.PARTIAL_MCAST]: { minBytes: Size.PARTIAL_MCAST, pid: 168, length: 160 },
};

/** Validates a satellite's message, because Corosync nodes would read it unchecked. Returns the error, if any. */
export function validationErrorOf(fn: number, body: Uint8Array): string | undefined {
  const form = FORMS[fn];
  if (form === undefined) return `function ${fn} is not a join, leave or multicast`;
  const data = body.length + REQUEST_HEADER - form.minBytes;
  if (data < 0) return `it has ${body.length} bytes`;
  const view = MessageView.over(body);
  const name = view.u32(0);
  if (name > NAME_LIMIT) return `the name of its group has ${name} bytes`;
  const length = form.length === undefined ? 0 : view.u32(form.length - REQUEST_HEADER);
  if (length > FRAGMENT_LIMIT) return `it has ${length} bytes of data, the maximum is ${FRAGMENT_LIMIT}`;
  return length === data ? undefined : `it announces ${length} bytes of data, but has ${data}`;
}

/** The pid and the group name in the body of a valid message. */
export function subjectOf(fn: number, body: Uint8Array): { readonly pid: number; readonly name: Uint8Array } {
  const view = MessageView.over(body);
  return { pid: view.u32(FORMS[fn]!.pid - REQUEST_HEADER), name: body.subarray(8, 8 + view.u32(0)) };
}

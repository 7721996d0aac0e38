import { fillWith, uninitialized } from '../../../base/bytes.js';
import { FragmentType } from '../protocol.js';

/** Beyond this size, memory follows the bytes that have arrived, and not the length that a sender claims. */
const MAX_ANNOUNCED_BYTES = 64 * 1024 * 1024;

/** A message fragment. `data` may be a view of the connection's memory. */
export interface Fragment {
  readonly nodeId: number;
  readonly pid: number;
  readonly type: number;
  /** The length of the whole message. */
  readonly messageLength: number;
  readonly data: Uint8Array;
}

interface Unfinished {
  readonly messageLength: number;
  bytes: Uint8Array;
  length: number;
}

/** Reassembles fragmented messages, at most one for each process at a time. */
export class Reassembly {
  private readonly unfinished = new Map<string, Unfinished>();

  /** Returns the whole message after its last fragment. An inconsistent fragment discards the sender's partial message. */
  add({ nodeId, pid, type, messageLength, data }: Fragment): Uint8Array | undefined {
    const key = `${nodeId} ${pid}`;
    if (type === FragmentType.FIRST) {
      const bytes = uninitialized(Math.min(messageLength, MAX_ANNOUNCED_BYTES));
      this.unfinished.set(key, { messageLength, bytes, length: 0 });
    }
    const message = this.unfinished.get(key);
    if (!message) return undefined;
    if (message.messageLength !== messageLength || message.length + data.length > messageLength) {
      this.unfinished.delete(key);
      return undefined;
    }
    if (message.length + data.length > message.bytes.length)
      message.bytes = fillWith(uninitialized(Math.min(messageLength, 2 * message.bytes.length)), [message.bytes]);
    message.bytes.set(data, message.length);
    message.length += data.length;
    if (type !== FragmentType.LAST) return undefined;
    this.unfinished.delete(key);
    return message.length === messageLength ? message.bytes : undefined;
  }

  /** Discards the partial message of a process that has left. */
  drop(nodeId: number, pid: number): void {
    this.unfinished.delete(`${nodeId} ${pid}`);
  }
}

import { uninitialized } from '../../../base/bytes.js';
import { FragmentType } from '../protocol.js';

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
  readonly bytes: Uint8Array;
  length: number;
}

/** Reassembles fragmented messages, at most one for each process at a time. */
export class Reassembly {
  private readonly unfinished = new Map<string, Unfinished>();

  /** Returns the whole message after its last fragment. An inconsistent fragment discards the sender's partial message. */
  add({ nodeId, pid, type, messageLength, data }: Fragment): Uint8Array | undefined {
    const key = `${nodeId} ${pid}`;
    // As in libcpg. Only the pages that fragments have filled take memory.
    if (type === FragmentType.FIRST) this.unfinished.set(key, { bytes: uninitialized(messageLength), length: 0 });
    const message = this.unfinished.get(key);
    if (!message) return undefined;
    if (message.bytes.length !== messageLength || message.length + data.length > messageLength) {
      this.unfinished.delete(key);
      return undefined;
    }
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

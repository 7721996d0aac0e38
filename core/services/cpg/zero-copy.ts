import { viewOf } from '../../base/bytes.js';
import { CsErrorCode, messageOf } from '../../base/errors.js';
import type { MessageView } from '../../base/message-view.js';
import type { Client } from '../../host/contract/client-handling.js';
import { textAt } from '../../client/protocol/packet.js';
import { FRAGMENT_LIMIT } from './protocol.js';

/** Memory shared with a client, which may change it at any time. */
export interface ZeroCopyMapping {
  readonly bytes: Uint8Array;
  close(): void;
}

/** The file that a client has made for a buffer. */
export interface ZeroCopyFile {
  readonly path: string;
  readonly length: number;
  /** The client's user. */
  readonly uid: number;
}

/** Maps client buffers. The client library leaves it to the daemon to remove the files, even on errors. */
export interface ZeroCopyMemory {
  /**
   * Maps the file. Throws if it is in the wrong directory, not owned by the client or too short, or if the mapping fails. Omitted
   * where zero-copy buffers are not supported.
   */
  map?(file: ZeroCopyFile): ZeroCopyMapping;
  /** Unlinks the file, if it is the client's own buffer. */
  remove(file: ZeroCopyFile): void;
  /** Schedules the removal of files that disconnected clients never announced. */
  tidy(): void;
}

/** A message in the client's shared memory. */
export interface ZeroCopyMessage {
  readonly guarantee: number;
  readonly data: Uint8Array;
}

const { OK, ERR_INVALID_PARAM, ERR_NOT_EXIST, ERR_NOT_SUPPORTED, ERR_TOO_BIG } = CsErrorCode;

/** Buffer layout: a u64 address at offset 8, then a multicast request. */
const ADDRESS = 8;
const GUARANTEE = 40;
const LENGTH = 48;
const DATA = 56;
const PATH_ROOM = 128;

/** The zero-copy buffers of all clients. A buffer's address is an opaque handle, valid only for its own client. */
export class ZeroCopyBuffers {
  private readonly owners = new Map<Client, Map<bigint, ZeroCopyMapping>>();
  private last = 0n;

  /** @param refused called with the reason when a buffer is rejected */
  constructor(
    private readonly memory: ZeroCopyMemory,
    private readonly refused: (why: string) => void,
  ) {}

  get supported(): boolean {
    return this.memory.map !== undefined;
  }

  /**
   * Request 9. Returns a cs_error_t, which libcpg ignores: after a failure it just finds no address in the buffer. Since libcpg
   * expects no limit, only the system's applies.
   */
  allocate(client: Client, request: MessageView): number {
    const file = { path: textAt(request, 24, PATH_ROOM), length: Number(request.u64(16)), uid: client.uid };
    try {
      if (!this.memory.map) return ERR_NOT_SUPPORTED;
      if (file.length < DATA) throw new Error(`it has ${file.length} bytes`);
      const mapping = this.memory.map(file);
      const address = ++this.last;
      this.of(client).set(address, mapping);
      viewOf(mapping.bytes).setBigUint64(ADDRESS, address, true);
      return OK;
    } catch (thrown) {
      this.refused(`process ${client.pid} has a zero-copy buffer that cannot be used: ${messageOf(thrown)}`);
      return ERR_INVALID_PARAM;
    } finally {
      this.memory.remove(file);
    }
  }

  /** Request 10. */
  free(client: Client, request: MessageView): number {
    const owned = this.of(client);
    const address = request.u64(24);
    const buffer = owned.get(address);
    if (!buffer) return ERR_NOT_EXIST;
    owned.delete(address);
    buffer.close();
    return OK;
  }

  /** The message that request 11 multicasts, or a cs_error_t. */
  message(client: Client, request: MessageView): ZeroCopyMessage | number {
    const buffer = this.of(client).get(request.u64(16));
    if (!buffer) return ERR_NOT_EXIST;
    const view = viewOf(buffer.bytes);
    // Read once: the client may write another length meanwhile.
    const length = view.getUint32(LENGTH, true);
    if (length > FRAGMENT_LIMIT) return ERR_TOO_BIG;
    if (length > buffer.bytes.length - DATA) return ERR_INVALID_PARAM;
    return { guarantee: view.getUint32(GUARANTEE, true), data: buffer.bytes.subarray(DATA, DATA + length) };
  }

  disconnect(client: Client): void {
    for (const mapping of this.owners.get(client)?.values() ?? []) mapping.close();
    this.owners.delete(client);
    this.memory.tidy();
  }

  close(): void {
    for (const client of [...this.owners.keys()]) this.disconnect(client);
  }

  private of(client: Client): Map<bigint, ZeroCopyMapping> {
    let owned = this.owners.get(client);
    if (!owned) this.owners.set(client, (owned = new Map()));
    return owned;
  }
}

import { allows, denial, type NameRight } from '../base/grant.js';
import type { Client } from '../host/contract/client-handling.js';
import { SaError } from '../client/protocol/ais/error.js';

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Throws ERR_ACCESS unless the client is an operator, or its grant covers this name of an SA Forum object. */
export function checkNameRight({ grant }: Client, right: NameRight, name: Uint8Array): void {
  if (grant === undefined) return;
  const text = decoder.decode(name);
  if (!allows(grant, right, text)) throw new SaError('ERR_ACCESS', denial(grant, right, text));
}

/**
 * Checks the calls that change an object through a handle that may have been opened only for reading. The node checks a request
 * before it is ordered, and an open that is still in flight could bind the handle to another object by then.
 */
export class HandleRights {
  /** By handle: the opens in flight of objects that the client may not change. */
  private readonly opening = new WeakMap<Client, Map<number, number>>();

  /** Call it before an open is multicast. Throws ERR_ACCESS unless the client has this right. */
  open(client: Client, handle: number, right: NameRight, name: Uint8Array): void {
    checkNameRight(client, right, name);
    if (client.grant === undefined || allows(client.grant, 'write', decoder.decode(name))) return;
    const handles = this.opening.get(client) ?? new Map<number, number>();
    this.opening.set(client, handles.set(handle, (handles.get(handle) ?? 0) + 1));
  }

  /** Call it when an open is delivered. `client` is undefined on the other nodes. */
  opened(client: Client | undefined, handle: number, name: Uint8Array): void {
    if (client?.grant === undefined || allows(client.grant, 'write', decoder.decode(name))) return;
    const handles = this.opening.get(client);
    const left = (handles?.get(handle) ?? 1) - 1;
    if (left > 0) handles!.set(handle, left);
    else handles?.delete(handle);
  }

  /** Throws ERR_ACCESS unless the client may change the object with this name, which the handle has now. */
  checkWrite(client: Client, handle: number, name: Uint8Array): void {
    checkNameRight(client, 'write', name);
    if (this.opening.get(client)?.has(handle))
      throw new SaError('ERR_ACCESS', 'the handle is being opened for reading');
  }
}

import { CsError, CsErrorCode } from '../base/errors.js';
import type { ServiceConnection } from './protocol/service-connection.js';
import { abortable } from './service-client.js';

/** Keeps the multicasts that have to wait in call order. */
export class SendQueue {
  /** Resolves when the last waiting multicast has settled; undefined if none waits. */
  tail: Promise<void> | undefined;

  add(send: () => Promise<void>): Promise<void> {
    const sent = (this.tail ?? Promise.resolve()).then(send);
    const settled = sent
      .catch(() => undefined)
      .then(() => {
        if (this.tail === settled) this.tail = undefined;
      });
    this.tail = settled;
    return sent;
  }
}

/** Shared result of the fast path, which avoids allocating a promise. */
const ACCEPTED = Promise.resolve();

/** Resolves when the last message has left this process. Only then is it accepted, because only then does it outlast an exit. */
export function accepted(connection: ServiceConnection, signal: AbortSignal | undefined): Promise<void> {
  const sent = connection.sent?.();
  return sent === undefined ? ACCEPTED : abortable(sent, signal);
}

/** Returns false under back-pressure, and throws any other error. */
export function sendUnlessBusy(connection: ServiceConnection, message: Uint8Array): boolean {
  try {
    connection.send(message);
    return true;
  } catch (thrown) {
    if (thrown instanceof CsError && thrown.code === CsErrorCode.ERR_TRY_AGAIN) return false;
    throw thrown;
  }
}

import { CsError, CsErrorCode } from '../base/errors.js';
import type { ServiceConnection } from '../protocol/service-connection.js';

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

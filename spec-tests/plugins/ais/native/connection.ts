import { CsError, CsErrorCode } from '../../../../core/base/errors.js';
import type { ServiceConnection } from '../../../../core/client/protocol/service-connection.js';

/** A connection that takes everything: what has no room yet waits here. */
export class Connection {
  private readonly waiting: Uint8Array[] = [];

  constructor(private readonly inner: ServiceConnection) {}

  send(message: Uint8Array): void {
    if (this.waiting.length === 0 && this.takes(message)) return;
    if (this.waiting.push(message.slice()) === 1) void this.later();
  }

  close(): void {
    this.waiting.length = 0;
    this.inner.close();
  }

  private async later(): Promise<void> {
    while (this.waiting.length > 0) {
      await this.inner.writable();
      while (this.waiting.length > 0 && this.takes(this.waiting[0]!)) this.waiting.shift();
    }
  }

  private takes(message: Uint8Array): boolean {
    try {
      this.inner.send(message);
      return true;
    } catch (thrown) {
      if (thrown instanceof CsError && thrown.code === CsErrorCode.ERR_TRY_AGAIN) return false;
      // It has ended, which the program is told.
      return true;
    }
  }
}

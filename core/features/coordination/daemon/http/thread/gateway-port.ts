import type { MessagePort } from 'node:worker_threads';
import { ClusterError } from '../../../../../client/protocol/cluster-error.js';
import {
  CALL_TIMEOUT_MS,
  type CallMessage,
  type CallOutcome,
  type EncodedCall,
  type GatewayMessage,
  type Grants,
} from '../messages.js';

/** The gateway ends every call before this, unless the daemon's event loop has stalled. */
const STALLED_MS = CALL_TIMEOUT_MS + 5000;

/** The HTTP thread's end of the port to the gateway. */
export class GatewayPort {
  grants: Grants = { tokens: [] };
  private readonly waiting = new Map<number, (outcome: CallOutcome) => void>();
  private readonly unsent: CallMessage[] = [];
  private lastId = 0;

  constructor(private readonly port: MessagePort) {
    port.on('message', (message: GatewayMessage) => {
      if ('tokens' in message) this.grants = message;
      else this.waiting.get(message.id)?.(message);
    });
  }

  call(call: EncodedCall): Promise<Uint8Array> {
    const id = ++this.lastId;
    return new Promise((resolve, reject) => {
      const settle = (outcome: CallOutcome): void => {
        clearTimeout(timer);
        this.waiting.delete(id);
        if ('reply' in outcome) resolve(outcome.reply);
        else reject(new ClusterError(outcome.code, outcome.message));
      };
      const code = call.kind === 'change' ? 'OUTCOME_UNKNOWN' : 'UNAVAILABLE';
      const message = `the daemon's event loop has not responded for ${STALLED_MS} ms`;
      const timer = setTimeout(settle, STALLED_MS, { code, message });
      this.waiting.set(id, settle);
      // An encoder's output may be a view of a larger buffer, which the message would carry whole.
      if (this.unsent.push({ ...call, id, body: new Uint8Array(call.body) }) === 1) setImmediate(() => this.flush());
    });
  }

  /** The daemon has the higher priority, so it would otherwise commit each change alone before this thread reads the next request. */
  private flush(): void {
    for (const call of this.unsent.splice(0)) this.port.postMessage(call, [call.body.buffer as ArrayBuffer]);
  }
}

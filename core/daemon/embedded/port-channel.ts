import type { MessagePort } from 'node:worker_threads';
import { concat } from '../../base/bytes.js';
import { CsError } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import type { ClientChannel, ClientGate, ClientPort } from '../../host/client-hub.js';
import type { PortAnswer, PortRequest } from '../../protocol/embedded.js';

/** The interval at which a slow reader's multicasts are tried again. */
const SLOW_READER_MS = 2;

export interface PortClient {
  readonly service: string;
  readonly port: MessagePort;
  readonly unread: Int32Array;
}

/**
 * The node's end of a connection from its own program. It treats a slow reader as the daemon does: from a quarter of `maxUnreadBytes`
 * on its multicasts wait, and at the limit it is disconnected.
 */
export class PortChannel implements ClientChannel {
  private session: ClientPort | undefined;
  private readonly requests: PortRequest[] = [];
  private answers: PortAnswer[] = [];
  private isHeld = false;
  private isEnded = false;
  private retry: NodeJS.Timeout | undefined;

  constructor(
    private readonly client: PortClient,
    private readonly maxUnreadBytes: number,
    private readonly log: Logger,
  ) {}

  open(gate: ClientGate): void {
    const { port, service } = this.client;
    this.queue({ kind: 'opened' });
    try {
      this.session = gate.open(service, { pid: process.pid, uid: process.getuid!(), gid: process.getgid!() }, this);
    } catch (error) {
      if (!(error instanceof CsError)) throw error;
      this.answers.length = 0;
      return this.end(error);
    }
    port.on('message', (request: PortRequest) => {
      this.requests.push(request);
      if (this.requests.length === 1) this.offer();
    });
    port.once('close', () => {
      this.isEnded = true;
      clearTimeout(this.retry);
      this.session!.close();
    });
  }

  respond(parts: readonly Uint8Array[]): void {
    this.queue({ kind: 'response', bytes: concat(parts) });
  }

  event(parts: readonly Uint8Array[]): void {
    if (this.isEnded) return;
    const bytes = concat(parts);
    if (Atomics.add(this.client.unread, 0, bytes.length) <= this.maxUnreadBytes) {
      return this.queue({ kind: 'event', bytes });
    }
    const text = `more than ${this.maxUnreadBytes} bytes of events of service ${this.client.service} were not read`;
    this.log.log('warning', `A client of this program is disconnected: ${text}`);
    this.end(new CsError('ERR_LIBRARY', `${text}; read them faster, and do not block the event loop`));
  }

  resume(): void {
    this.isHeld = false;
    this.offer();
  }

  end({ code, spec, message }: CsError): void {
    this.queue({ kind: 'ended', code, advice: message.slice(`${spec}: `.length) });
    this.isEnded = true;
  }

  private offer(): void {
    let done = 0;
    for (const { bytes, answered, wantsDrained } of this.requests) {
      if (this.isHeld || this.isEnded) break;
      if (!answered && Atomics.load(this.client.unread, 0) > this.maxUnreadBytes / 4) {
        clearTimeout(this.retry);
        this.retry = setTimeout(() => this.offer(), SLOW_READER_MS);
        break;
      }
      this.isHeld = !this.session!.request(bytes, new DataView(bytes.buffer), 0, bytes.length);
      if (this.isHeld) break;
      if (wantsDrained) this.queue({ kind: 'drained' });
      done++;
    }
    this.requests.splice(0, done);
  }

  private queue(answer: PortAnswer): void {
    if (this.isEnded) return;
    if (this.answers.push(answer) === 1) process.nextTick(this.flush);
  }

  /** One message for all answers of a turn: each costs the program a wake-up. */
  private readonly flush = (): void => {
    const { answers } = this;
    if (answers.length === 0) return;
    this.answers = [];
    this.client.port.postMessage(answers);
    if (this.isEnded) this.client.port.close();
  };
}

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

const CARD_LIMIT_CENTS = 100_000;

export interface Charge {
  readonly order: string;
  readonly cents: number;
  readonly receipt: string;
}

/** A mock of a payment API on loopback. Like a real one, it charges once for each idempotency key. */
export class PaymentApi {
  /** By idempotency key. */
  readonly charges = new Map<string, Charge>();
  /** Called for each request after its charge. If it rejects, the connection breaks without an answer. */
  beforeAnswer: (charge: Charge) => unknown = () => undefined;
  private readonly server = createServer((request, response) => {
    this.answer(request).then(
      ([status, text]) => response.writeHead(status).end(text),
      () => response.destroy(),
    );
  });

  constructor(private readonly apiKey: string) {}

  /** Resolves to the URL. */
  async listen(port = 0): Promise<string> {
    await once(this.server.listen(port, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.server.close().closeAllConnections();
  }

  private async answer(request: IncomingMessage): Promise<[status: number, text: string]> {
    const { authorization, 'idempotency-key': key } = request.headers;
    const { order, cents } = (await json(request)) as Charge;
    if (authorization !== `Bearer ${this.apiKey}`) return [401, `${authorization} is not valid`];
    if (typeof key !== 'string') return [400, 'the idempotency key is missing'];
    if (cents > CARD_LIMIT_CENTS) return [402, 'declined'];
    const charge = this.charges.get(key) ?? { order, cents, receipt: `r${this.charges.size + 1}` };
    this.charges.set(key, charge);
    await this.beforeAnswer(charge);
    return [200, charge.receipt];
  }
}

import { isDigested, openDigesting } from './recording-clients.js';
import { CsError } from '../../base/errors.js';
import type { ClientChannel, ClientGate, ClientPort, Credentials } from '../../host/contract/client-transport.js';
import { ToClient, type OutputDigest } from './output-digest.js';
import type { ReplayFeed } from './replay-feed.js';

interface Connection {
  readonly port: ClientPort;
  readonly digest: OutputDigest | undefined;
  /** The request that had to wait. */
  held: Uint8Array | undefined;
}

/** Repeats the recorded requests of clients, and digests the node's output to them. */
export class ReplayClients {
  /** By connection number; refused connections are absent. */
  private readonly connections = new Map<number, Connection>();
  private opened = 0;

  /** @param resume called when the node resumes a waiting client */
  constructor(
    private readonly gate: ClientGate,
    private readonly feed: ReplayFeed,
    private readonly outside: readonly string[],
    private readonly resume: () => void,
  ) {}

  open(service: string, credentials: Credentials): void {
    const number = this.opened++;
    const digest = this.outside.includes(service) ? undefined : this.feed.digest;
    const open = (channel: ClientChannel): ClientPort => this.gate.open(service, credentials, channel);
    try {
      const port = openDigesting(open, number, () => (isDigested(service) ? digest : undefined), this.resume);
      this.connections.set(number, { port, digest, held: undefined });
    } catch (error) {
      if (!(error instanceof CsError)) throw error;
    }
  }

  /** @param request undefined retries the held request */
  request(number: number, request: Uint8Array | undefined): void {
    const connection = this.connections.get(number);
    const bytes = request ?? connection?.held;
    if (connection === undefined || bytes === undefined) {
      this.feed.differ('inputs', `connection ${number} sends a request, but does not exist or has none pending`);
      return;
    }
    const data = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const done = connection.port.request(bytes, data, 0, bytes.length);
    connection.held = done ? undefined : bytes;
    if (!done) connection.digest?.toClient(ToClient.HELD, number);
  }

  port(number: number): ClientPort | undefined {
    return this.connections.get(number)?.port;
  }

  close(number: number): void {
    const connection = this.connections.get(number);
    this.connections.delete(number);
    if (connection === undefined) this.feed.differ('inputs', `connection ${number} closes, but does not exist`);
    else connection.port.close();
  }
}

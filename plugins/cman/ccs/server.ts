import type { ClusterElement, ListeningSocket, Logger, Sockets } from 'chorale/sdk/engine';
import { concat } from 'chorale/sdk/library';
import { answerTo } from './requests.js';
import { packed, wordsIn } from './words.js';

/**
 * Serves the configuration to the cluster suite's programs, through the C library in native/ccs. Each connection carries one request
 * and no state outlives it, so a restart of the daemon is invisible to them.
 */
export class CcsServer {
  /** Partial requests, by connection. */
  private readonly begun = new Map<number, Uint8Array>();

  /** `document` returns the current configuration, if there is one. */
  constructor(
    private readonly sockets: Sockets,
    private readonly document: () => ClusterElement | undefined,
    private readonly log: Logger,
  ) {}

  /** For root and the daemon's user only: the configuration has the passwords of fence devices. */
  listen(path: string): void {
    const socket = this.sockets.listen({ path }, (event) => {
      if (event.kind === 'failed') {
        this.log.log('error', `Cannot serve the configuration to the cluster suite's programs: ${event.why}`);
      }
      if (event.kind === 'connected') this.begun.set(event.connection, new Uint8Array());
      if (event.kind === 'received') this.received(socket, event.connection, event.bytes);
      if (event.kind === 'ended') this.begun.delete(event.connection);
    });
  }

  private received(socket: ListeningSocket, connection: number, chunk: Uint8Array): void {
    const before = this.begun.get(connection);
    // The request has been answered already.
    if (before === undefined) return;
    const bytes = concat([before, chunk]);
    const answer = this.answer(bytes);
    if (answer === undefined) {
      this.begun.set(connection, bytes);
      return;
    }
    this.begun.delete(connection);
    socket.write(connection, packed(answer));
    socket.end(connection);
  }

  private answer(request: Uint8Array): readonly string[] | undefined {
    try {
      const words = wordsIn(request);
      return words && answerTo(words, this.document());
    } catch (error) {
      this.log.log('notice', `A request for the cluster's configuration is refused: ${(error as Error).message}`);
      return ['EINVAL'];
    }
  }
}

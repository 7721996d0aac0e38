import type { LibraryBindings } from 'chorale/sdk';
import type { ServiceConnection } from '../../../core/client/protocol/service-connection.js';

/** The bindings of a program whose requests can be kept on their way to the service; what the service sends arrives meanwhile. */
export class HeldRequests implements LibraryBindings {
  readonly clock: LibraryBindings['clock'];
  readonly entropy: LibraryBindings['entropy'];
  private held: (() => void)[] | undefined;

  constructor(private readonly program: LibraryBindings) {
    this.clock = program.clock;
    this.entropy = program.entropy;
  }

  readonly connect = async (service: string): Promise<ServiceConnection> => {
    const connection = await this.program.connect(service);
    const send = connection.send.bind(connection);
    connection.send = (message) => {
      if (this.held === undefined) send(message);
      else this.held.push(send.bind(undefined, new Uint8Array(message)));
    };
    return connection;
  };

  /** From now on. */
  hold(): void {
    this.held ??= [];
  }

  /** Those that were held go out, in order, and later ones at once. */
  release(): void {
    const { held = [] } = this;
    this.held = undefined;
    for (const send of held) send();
  }
}

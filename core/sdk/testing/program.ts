import type { Clock } from '../../base/clock.js';
import type { Entropy } from '../../base/entropy.js';
import type { ServiceConnection } from '../../client/protocol/service-connection.js';
import type { LibraryBindings } from '../../client/ais/library.js';

/**
 * A program on one node of a simulated cluster, as client libraries see it: its connections, virtual time, and its own random numbers.
 * Pass it to a library as its bindings.
 */
export class SimulatedProgram implements LibraryBindings {
  /** @internal */
  readonly numbersBeforeWrap: number = 2;
  private readonly connections: ServiceConnection[] = [];
  private readonly killListeners: (() => void)[] = [];

  constructor(
    private readonly open: (service: string) => ServiceConnection,
    readonly clock: Clock,
    readonly entropy: Entropy,
    /** Its process id, as CPG shows it. */
    readonly pid = 0,
  ) {}

  readonly connect = async (service: string): Promise<ServiceConnection> => {
    const connection = this.open(service);
    this.connections.push(connection);
    return connection;
  };

  /** For clients that would otherwise reconnect. */
  readonly onKill = (listener: () => void): void => void this.killListeners.push(listener);

  /** Kills the program: its connections close, and nothing is finalized. */
  kill(): void {
    for (const listener of this.killListeners.splice(0)) listener();
    for (const connection of this.connections.splice(0)) connection.close();
  }
}

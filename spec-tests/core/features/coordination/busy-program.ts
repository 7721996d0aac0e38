import type { Entropy } from '../../../../core/base/entropy.js';
import type { SessionBindings } from '../../../../core/features/coordination/client/index.js';
import type { ServiceConnection } from '../../../../core/client/protocol/service-connection.js';
import { VirtualClock } from '../../../../core/sdk/testing/virtual-clock.js';

/** A simulated program that can block its event loop. As in Node.js, its timers then run before it reads its input. */
export class BusyProgram implements SessionBindings {
  readonly clock: VirtualClock;
  readonly entropy: Entropy;
  private readonly unread: (() => void)[] = [];
  private isBlocked = false;

  constructor(private readonly program: SessionBindings) {
    // The connection keeps the other clock, because the node goes on meanwhile.
    this.clock = new VirtualClock((program.clock as VirtualClock).scheduler, 1);
    this.entropy = program.entropy;
  }

  readonly connect = async (service: string): Promise<ServiceConnection> => {
    const connection = await this.program.connect(service);
    const onEvent = connection.onEvent.bind(connection);
    connection.onEvent = (listener) =>
      onEvent((event) => (this.isBlocked ? this.unread.push(() => listener(event)) : listener(event)));
    connection.pollEvents = () => this.read();
    return connection;
  };

  readonly block = (ms: number): void => this.clock.scheduler.runUntil(this.clock.scheduler.now + ms);

  /** Blocks until `ended` resolves, and then runs one turn of the event loop. */
  async compute(ended: Promise<void>): Promise<void> {
    this.isBlocked = true;
    this.clock.pause();
    await ended;
    this.clock.resume();
    this.read();
    this.isBlocked = false;
  }

  private read(): void {
    for (const handle of this.unread.splice(0)) handle();
  }
}

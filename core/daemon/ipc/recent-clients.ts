import type { Cpus } from '../../platform/cpus.js';
import type { Connection } from './connection.js';
import { FloodPauses } from './flood-pauses.js';

/** Empty polls after which a client is left to the poller. */
const MAX_EMPTY_POLLS = 64;
const MAX_RECENT = 64;

/** Recently active clients. Their requests are read from shared memory ahead of the poller when a token may have arrived. */
export class RecentClients {
  /** For each client, the number of empty polls since its last request. */
  private readonly emptyPolls = new Map<Connection, number>();
  /** The recent clients that can send multicasts without waiting for replies. */
  private readonly senders = new Set<Connection>();
  private readonly pauses: FloodPauses | undefined;

  /** `cpus` is given if the daemon has a higher scheduling priority than its clients. */
  constructor(
    private readonly serveOne: (connection: Connection) => void,
    cpus?: Cpus,
  ) {
    this.pauses = cpus && new FloodPauses(cpus);
  }

  /** Call before serving: lets the requests of a flooding client accumulate. */
  pauseForFlood(): void {
    if (this.senders.size > 0) this.pauses?.pauseIfWorthIt(this.senders);
  }

  /** Marks a client as active. */
  note(connection: Connection): void {
    if (this.emptyPolls.size >= MAX_RECENT) return;
    this.emptyPolls.set(connection, 0);
    if (connection.canFlood) this.senders.add(connection);
  }

  forget(connection: Connection): void {
    this.emptyPolls.delete(connection);
    this.senders.delete(connection);
  }

  /** Serves the requests that are already in shared memory, so that their messages leave with a token that may have just arrived. False: there were none. */
  serve(): boolean {
    let served = false;
    for (const [connection, emptyPolls] of this.emptyPolls) {
      if (connection.hasRequest) {
        this.emptyPolls.set(connection, 0);
        this.serveOne(connection);
        served = true;
      } else if (emptyPolls < MAX_EMPTY_POLLS) this.emptyPolls.set(connection, emptyPolls + 1);
      else this.forget(connection);
    }
    return served;
  }
}

import type { Cpus } from '../../platform/cpus.js';
import { MAX_UNPRODUCTIVE_PAUSES, PAUSE_MS } from './flood-pauses.js';

/** The polling interval for a full client buffer, and its maximum for clients that do not read. */
const RETRY_MS = 1;
const MAX_RETRY_MS = 16;

export interface Backlogged {
  readonly queuedBytes: number;
  /** Its current backlog has grown so long that pauses evidently do not help. */
  readonly isFarBehind?: boolean;
  /** Moves queued messages to the client's buffer. Returns true if none remain. */
  flush(): boolean;
}

/** The clients whose buffers are full, so that messages are queued for them. libqb has no notification of free space. */
export class Backlogs<Client extends Backlogged> {
  private readonly clients = new Set<Client>();
  private retry: NodeJS.Timeout | undefined;
  private retryMs = RETRY_MS;
  private pausesLeft = 0;

  /** `cpus` is given if the daemon has a higher scheduling priority than its clients. */
  constructor(
    private readonly wakeClients: () => void,
    private readonly cpus?: Cpus,
  ) {}

  add(client: Client): void {
    if (this.clients.size === 0) this.pausesLeft = MAX_UNPRODUCTIVE_PAUSES;
    this.clients.add(client);
    this.retry ??= setTimeout(this.flushAgain, RETRY_MS);
  }

  delete(client: Client): void {
    this.clients.delete(client);
  }

  /**
   * Call before handling frames. A real-time daemon would take the CPU from its readers, and order ever more messages that it has to
   * queue for them. While no CPU is free, it lets them read first, which slows the ring to their pace. It does not pause for a
   * reader that is far behind, since that would delay all other groups for as long as a flood lasts.
   */
  pauseForReaders(): void {
    const { cpus, clients } = this;
    if (clients.size === 0 || this.pausesLeft === 0 || this.areAllFarBehind) return;
    this.flush();
    if (clients.size === 0 || cpus?.areAllBusy() !== true) return;
    this.wakeClients();
    cpus.yieldFor(PAUSE_MS);
    this.pausesLeft--;
    this.flush();
  }

  close(): void {
    clearTimeout(this.retry);
    this.clients.clear();
  }

  private get areAllFarBehind(): boolean {
    for (const client of this.clients) if (client.isFarBehind !== true) return false;
    return true;
  }

  /** Returns whether any client has made room. */
  private flush(): boolean {
    let hasRead = false;
    for (const client of this.clients) {
      const before = client.queuedBytes;
      if (client.flush()) this.clients.delete(client);
      hasRead ||= client.queuedBytes < before;
    }
    if (hasRead) this.pausesLeft = MAX_UNPRODUCTIVE_PAUSES;
    return hasRead;
  }

  private readonly flushAgain = (): void => {
    this.retry = undefined;
    this.retryMs = this.flush() ? RETRY_MS : Math.min(2 * this.retryMs, MAX_RETRY_MS);
    if (this.clients.size > 0) this.retry ??= setTimeout(this.flushAgain, this.retryMs);
  };
}

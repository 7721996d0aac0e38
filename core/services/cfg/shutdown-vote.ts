import type { Clock, Timer } from '../../base/clock.js';
import type { Client } from '../../host/service-engine.js';

/** Shutdown request types. They are compared as values, not as bits. */
export const ShutdownFlag = { REQUEST: 0, REGARDLESS: 1, IMMEDIATE: 2 } as const;

/** Whether the node shuts down, and whether replies were missing. A missing reply counts as a veto. */
export interface Outcome {
  readonly shutsDown: boolean;
  readonly timedOut: boolean;
}

/** Asks the clients that track cfg whether this node may shut down. Only one request runs at a time. */
export class ShutdownVote {
  private readonly timer: Timer;
  private readonly open = new Set<Client>();
  private refusals = 0;
  /** The client that requested the shutdown; undefined if no request is pending. */
  requester: Client | undefined;
  flags = 0;

  constructor(
    clock: Clock,
    private readonly decided: (requester: Client, outcome: Outcome) => void,
  ) {
    this.timer = clock.timer(() => this.decide(true));
  }

  ask(requester: Client, flags: number, asked: Iterable<Client>, timeoutMs: number): void {
    this.requester = requester;
    this.flags = flags;
    this.refusals = 0;
    this.open.clear();
    for (const client of asked) this.open.add(client);
    this.timer.start(timeoutMs);
    this.check();
  }

  /** Adds a client to the pending request. */
  alsoAsk(client: Client): void {
    this.open.add(client);
  }

  answer(client: Client, agrees: boolean): void {
    if (!this.open.delete(client)) return;
    if (!agrees) this.refusals++;
    this.check();
  }

  /** A disconnected client counts as agreeing. If it is the requester, the request is cancelled. */
  forget(client: Client): void {
    if (this.requester === client) {
      this.close();
      return;
    }
    this.answer(client, true);
  }

  close(): void {
    this.timer.stop();
    this.requester = undefined;
    this.open.clear();
  }

  private check(): void {
    if (this.requester && this.open.size === 0) this.decide(false);
  }

  private decide(timedOut: boolean): void {
    const { requester } = this;
    if (!requester) return;
    const agreed = this.refusals === 0 && !timedOut;
    this.close();
    this.decided(requester, { shutsDown: agreed || this.flags === ShutdownFlag.REGARDLESS, timedOut });
  }
}

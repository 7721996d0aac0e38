import type { Clock, Timer } from '../../base/clock.js';
import { CsErrorCode } from '../../base/errors.js';
import type { Client } from '../../host/contract/client-handling.js';
import { event, response } from '../../client/protocol/packet.js';
import { ResponseId } from './requests.js';

const { OK, ERR_TIMEOUT, ERR_ACCESS, ERR_BUSY, ERR_EXIST } = CsErrorCode;

/** Shutdown request types. They are compared as values, not as bits. */
export const ShutdownFlag = { REQUEST: 0, REGARDLESS: 1, IMMEDIATE: 2 } as const;

/**
 * Asks the clients that track cfg whether this node may shut down. Only one request runs at a time, and a missing reply counts as a
 * veto. The methods that handle a request return a cs_error_t.
 */
export class ShutdownVote {
  readonly trackers = new Set<Client>();
  private readonly timer: Timer;
  private readonly open = new Set<Client>();
  private isRefused = false;
  /** The client that requested the shutdown; undefined if no request is pending. */
  private requester: Client | undefined;
  private flags = 0;

  constructor(
    clock: Clock,
    private readonly shutDown: () => void,
  ) {
    this.timer = clock.timer(() => {
      this.decide(false);
      for (const client of this.trackers) this.notify(client, ERR_TIMEOUT);
    });
  }

  request(requester: Client, flags: number, timeoutMs: number): void {
    const others = [...this.trackers].filter((other) => other !== requester);
    if (flags !== ShutdownFlag.IMMEDIATE && this.requester) return this.respond(requester, ERR_EXIST);
    if (flags === ShutdownFlag.IMMEDIATE || others.length === 0) return this.respond(requester, OK);
    this.requester = requester;
    this.flags = flags;
    this.isRefused = false;
    this.timer.start(timeoutMs);
    for (const other of others) this.open.add(other);
    for (const other of others) this.notify(other, OK);
  }

  reply(client: Client, agrees: boolean): number {
    if (this.requester === undefined) return ERR_ACCESS;
    if (this.open.delete(client)) this.isRefused ||= !agrees;
    if (this.open.size === 0) this.decide(!this.isRefused);
    return OK;
  }

  track(client: Client): number {
    if (this.requester && !this.trackers.has(client)) {
      this.open.add(client);
      this.notify(client, OK);
    }
    this.trackers.add(client);
    return OK;
  }

  untrack(client: Client): number {
    this.trackers.delete(client);
    this.reply(client, true);
    return OK;
  }

  /** A disconnected client counts as agreeing. If it is the requester, the request is cancelled. */
  disconnect(client: Client): void {
    if (this.requester === client) this.close();
    this.untrack(client);
  }

  close(): void {
    this.timer.stop();
    this.requester = undefined;
    this.open.clear();
  }

  private decide(isAgreed: boolean): void {
    const { requester } = this;
    this.close();
    this.respond(requester!, isAgreed || this.flags === ShutdownFlag.REGARDLESS ? OK : ERR_BUSY);
  }

  private respond(requester: Client, error: number): void {
    requester.respond([response(ResponseId.TRY_SHUTDOWN, error).bytes]);
    if (error === OK) this.shutDown();
  }

  private notify(client: Client, error: number): void {
    client.event([event(ResponseId.SHUTDOWN_EVENT, 32).u32(16, error).u32(24, this.flags).bytes]);
  }
}

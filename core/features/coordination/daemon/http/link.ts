import type { Timer } from '../../../../base/clock.js';
import { SessionClient, type SessionBindings } from '../../../../client/session/session-client.js';
import { ClusterError, Raw } from '../../../../client/protocol/sessions.js';
import { CALL_TIMEOUT_MS, type EncodedCall } from './messages.js';

/** Calls wait this long for a node that cannot serve, which covers a restart of the service. Then their callers should try another. */
const GRACE_MS = 2000;
/** A reply is copied, because a message to a thread would carry the whole buffer behind a view. */
const COPIED = { encode: Raw.encode, decode: Raw.decode };

/** The session of one grant with one service. Unlike a program's client, it does not wait through an outage. */
export class Link {
  private client: SessionClient | undefined;
  private opened: Promise<void> | undefined;
  /** Set when the grace is over, until the node serves again. */
  private trouble: string | undefined;
  private readonly grace: Timer;

  constructor(
    private readonly service: string,
    private readonly bindings: SessionBindings,
  ) {
    this.grace = bindings.clock.timer(() => {
      this.trouble = this.client?.trouble || 'the node does not answer';
      this.close();
      this.open();
    });
  }

  /** Rejects with a ClusterError. Only OUTCOME_UNKNOWN leaves open whether a change has taken effect. */
  async call({ operation: id, kind, body }: EncodedCall): Promise<Uint8Array> {
    if (this.client === undefined) this.open();
    const client = this.client!;
    try {
      await this.opened;
      if (this.trouble !== undefined && kind !== 'query') throw new ClusterError('UNAVAILABLE', client.trouble);
      return await client.call({ id, kind, request: Raw, reply: COPIED }, body, { timeoutMs: CALL_TIMEOUT_MS });
    } catch (error) {
      const { code } = error as ClusterError;
      if (!client.isClosed || (code !== 'CLOSED' && code !== 'OUTCOME_UNKNOWN')) throw error;
      const cause = this.trouble ?? 'the node stops, or the access section has changed';
      if (code === 'CLOSED') throw new ClusterError('UNAVAILABLE', cause);
      throw new ClusterError(code, `the call may have taken effect; ${cause}`);
    }
  }

  close(): void {
    this.grace.stop();
    void this.client?.close();
    this.client = undefined;
  }

  private open(): void {
    const client = (this.client = new SessionClient(this.service, this.bindings, {
      name: 'http',
      timeoutMs: GRACE_MS,
    }));
    const follow = (): void => {
      if (client !== this.client) return;
      if (client.isAvailable) {
        this.trouble = undefined;
        this.grace.stop();
      } else if (this.trouble === undefined && !this.grace.running) this.grace.start(GRACE_MS);
    };
    for (const event of ['connected', 'available', 'unavailable'] as const) client.on(event, follow);
    client.on('disconnected', () => {
      // Only a new client reports that the service is gone.
      if (client === this.client && this.trouble !== undefined) this.close();
    });
    this.opened = client.open();
    this.opened.catch(() => client === this.client && this.close());
  }
}

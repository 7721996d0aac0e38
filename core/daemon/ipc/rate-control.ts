import { FlowControl } from '../../client/protocol/libqb/layout.js';

/** The fill level of the ring's send queue, with Corosync's thresholds. */
export type QueueLevel = 'low' | 'good' | 'high' | 'critical';

/**
 * Synchronization waits for the quorum device's vote. corosync-qdevice reads cmap after a reload, which may load a plugin
 * and so start a synchronization, and it cannot vote while that read blocks.
 */
const SERVED_IN_SYNCHRONIZATION: ReadonlySet<string> = new Set(['votequorum', 'cmap']);

/**
 * These announce members before the synchronization ends, and programs send from that callback without a retry. Their requests are
 * accepted, and read afterwards. If they were read at once, a join or a fragment would get TRY_AGAIN, which libcpg does not retry.
 */
const DEFERRED_IN_SYNCHRONIZATION: ReadonlySet<string> = new Set(['cpg', 'evs']);

/** Requests per client and round, by level. */
const REQUESTS_AT_ONCE: Readonly<Record<QueueLevel, number>> = { low: 50, good: 5, high: 1, critical: 1 };

/** Limits the request rate of clients by the fill level of the send queue, and during synchronization. */
export class RateControl {
  level: QueueLevel = 'low';
  /** From the transitional configuration until the last service is synchronized. */
  synchronizing = false;

  constructor(private readonly hasSessions?: (service: string) => boolean) {}

  /** Updates the level, which is unchanged between the bands (hysteresis). Returns true if it changed. */
  used(percent: number): boolean {
    const before = this.level;
    if (percent >= 75) this.level = 'critical';
    else if (percent < 30) this.level = 'low';
    else if (percent > 40 && percent < 50) this.level = 'good';
    else if (percent > 60 && percent < 70) this.level = 'high';
    return this.level !== before;
  }

  /** The flow control value for a service's clients. Requests are read only while it is OPEN. */
  valueFor(service: string): number {
    // Clients with sessions limit themselves, and must be able to renew them however busy the ring is.
    if (this.hasSessions?.(service) === true) return FlowControl.OPEN;
    if (this.level === 'critical') return FlowControl.LIMITED;
    if (!this.synchronizing || SERVED_IN_SYNCHRONIZATION.has(service) || this.defers(service)) return FlowControl.OPEN;
    return FlowControl.LIMITED;
  }

  /** Whether the requests of a service's clients stay unread, even if flow control is OPEN. */
  defers(service: string): boolean {
    return this.synchronizing && DEFERRED_IN_SYNCHRONIZATION.has(service);
  }

  get requestsAtOnce(): number {
    return REQUESTS_AT_ONCE[this.level];
  }
}

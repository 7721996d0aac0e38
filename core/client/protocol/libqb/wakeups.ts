import { WAKEUP_FIELDS, type NativeIpcPoller } from '../../../platform/native-ipc.js';

const SETTLED = Promise.resolve();

/** The policy for waking peers after a batch of writes. */
export interface WakeupTime {
  /** Schedules `flush` for the end of the batch. */
  readonly soon: (flush: () => void) => void;
  /** A peer is woken at the latest after this many messages. */
  readonly maxBatch: number;
}

/** Flushes after the current I/O event, which may carry many messages. A microtask is cheaper than process.nextTick. */
const AFTER_THE_EVENT: WakeupTime = { soon: (flush) => void SETTLED.then(flush), maxBatch: Infinity };

/** The pending wake-ups of one peer. */
export class PeerWakeup {
  semaphorePosts = 0;
  socketBytes = 0;
  /** It is in the list. */
  listed = false;

  constructor(readonly socket: number) {}
}

/**
 * Collects wake-ups and performs them at the end of the batch, in one native call. Semaphores are posted, and one byte per event is
 * sent, with one send per client.
 */
export class Wakeups {
  private readonly listed: PeerWakeup[] = [];
  private count = 0;
  private armed = false;

  constructor(
    private readonly poller: NativeIpcPoller,
    private readonly time = AFTER_THE_EVENT,
  ) {}

  /** One more message in the ring whose reader waits for the semaphore. */
  postSemaphore(peer: PeerWakeup): void {
    peer.semaphorePosts++;
    this.list(peer);
  }

  /** More messages in the ring whose reader waits for a byte. */
  sendByte(peer: PeerWakeup, messages = 1): void {
    peer.socketBytes += messages;
    this.list(peer);
    if (peer.socketBytes >= this.time.maxBatch) this.flush();
  }

  /** The next message to this peer must not be signalled before those that other peers have got since its last one. */
  keepOrder(peer: PeerWakeup): void {
    if (peer.listed && this.listed[this.count - 1] !== peer) this.flush();
  }

  /** Performs all pending wake-ups now. */
  readonly flush = (): void => {
    this.armed = false;
    const { wakeups } = this.poller;
    const maxRows = wakeups.length / WAKEUP_FIELDS;
    let rows = 0;
    for (let i = 0; i < this.count; i++) {
      const peer = this.listed[i]!;
      const at = rows * WAKEUP_FIELDS;
      wakeups[at] = peer.socket;
      wakeups[at + 1] = peer.semaphorePosts;
      wakeups[at + 2] = peer.socketBytes;
      peer.semaphorePosts = peer.socketBytes = 0;
      peer.listed = false;
      if (++rows === maxRows) {
        this.poller.ring(rows);
        rows = 0;
      }
    }
    this.count = 0;
    if (rows > 0) this.poller.ring(rows);
  };

  private list(peer: PeerWakeup): void {
    if (!peer.listed) {
      peer.listed = true;
      this.listed[this.count++] = peer;
    }
    if (this.armed) return;
    this.armed = true;
    this.time.soon(this.flush);
  }
}

import type { Logger } from '../../base/logger.js';
import { isOwnCipher } from '../config/encryption.js';
import type { SuspectSender } from '../../platform/native.js';
import type { RejectedSender, RejectedView } from '../../client/protocol/control.proto.js';

/** A sender is logged at most once in this time, and shown in the status until it has been silent for as long. */
const WINDOW_MS = 60_000;
/** Unlisted senders that are tracked at a time, which also bounds their log lines. */
const MAX_UNLISTED = 8;
const PERSISTENT_MS = 2000;

interface Sender {
  readonly firstAt: number;
  lastAt: number;
  loggedAt: number;
  isObsolete?: boolean;
}

export interface RejectedPacketsOptions {
  readonly now: () => number;
  /** The cipher in use. */
  readonly cipher: () => string;
  readonly log: Logger;
}

/** Counts, logs and remembers the packets that cannot be decrypted or come from outside the nodelist. */
export class RejectedPackets {
  private readonly undecryptable = new Map<string, Sender>();
  private readonly unlisted = new Map<string, Sender>();
  private readonly totals = { undecryptablePackets: 0, unlistedPackets: 0 };

  constructor(private readonly options: RejectedPacketsOptions) {}

  get view(): RejectedView {
    this.expire();
    return { ...this.totals, undecryptable: viewsOf(this.undecryptable), unlisted: viewsOf(this.unlisted) };
  }

  add({ address, port, packets, undecryptable }: SuspectSender): void {
    const { log, cipher } = this.options;
    this.expire();
    if (undecryptable !== undefined) {
      this.totals.undecryptablePackets += packets;
      if (!this.note(this.undecryptable, address)) return;
      const why = isOwnCipher(cipher())
        ? `that node has another key or cipher; Corosync has no ${cipher()}: with it in the ring, use aes256 and sha256 on every node`
        : 'its key, crypto_cipher or crypto_hash differs: use the same on all nodes';
      log.log('error', `rx: Unable to decrypt packet from ${address}:${port} (size ${undecryptable.length})! ${why}`);
      return;
    }
    this.totals.unlistedPackets += packets;
    const hasRoom = this.unlisted.has(address) || this.unlisted.size < MAX_UNLISTED;
    if (address === '' || !hasRoom || !this.note(this.unlisted, address)) return;
    log.log(
      'warning',
      `Packet rejected from ${address}:${port}: the address is not in the nodelist. Add that node and reload, or stop the sender`,
    );
  }

  /** A member had the right key, so its earlier packets do not explain why it has left. */
  memberLeft(addresses: readonly (string | undefined)[]): void {
    for (const [address, sender] of this.undecryptable) if (addresses.includes(address)) sender.isObsolete = true;
  }

  /** True if the sender is due for a log line. */
  private note(senders: Map<string, Sender>, address: string): boolean {
    const now = this.options.now();
    const sender: Sender = senders.get(address) ?? { firstAt: now, lastAt: now, loggedAt: -Infinity };
    senders.set(address, sender);
    sender.lastAt = now;
    sender.isObsolete = false;
    if (now - sender.loggedAt < WINDOW_MS) return false;
    sender.loggedAt = now;
    return true;
  }

  private expire(): void {
    const now = this.options.now();
    for (const senders of [this.undecryptable, this.unlisted]) {
      for (const [address, { lastAt }] of senders) if (now - lastAt >= WINDOW_MS) senders.delete(address);
    }
  }
}

function viewsOf(senders: ReadonlyMap<string, Sender>): RejectedSender[] {
  return [...senders]
    .filter(([, { isObsolete }]) => !isObsolete)
    .map(([address, { firstAt, lastAt }]) => ({
      address,
      persistent: lastAt - firstAt >= PERSISTENT_MS,
    }));
}

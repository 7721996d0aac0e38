import type { Logger } from '../../base/logger.js';
import type { Encryption } from '../../config/encryption.js';
import { decryptsAny } from './key-ring.js';
import type { KeyRing } from './key-ring.js';

/** Minimum time between two reads of the configuration, because anybody can send undecryptable packets. */
const PAUSE_MS = 1000;

export interface MissedKeyOptions {
  readonly keys: KeyRing;
  readonly now: () => number;
  /** Reads the current encryption settings from the configuration. */
  readonly read: () => Promise<Encryption>;
  /** The wanted key has changed, and another node is known to use it. */
  readonly loaded: () => void;
  readonly log: Logger;
}

/**
 * Catches up with a key rotation that this node missed, because it was cut off or Corosync members did not wait for it. The key in the
 * configuration is loaded only if it decrypts another node's packet, and nothing else of the configuration is applied: the
 * administrator may still be editing it.
 */
export class MissedKey {
  /** The latest packet of each address, so that one sender cannot hide another. */
  private readonly samples = new Map<string, Uint8Array>();
  private notBefore = -Infinity;

  constructor(private readonly options: MissedKeyOptions) {}

  /** No key decrypts this packet from a configured address. */
  add(address: string, packet: Uint8Array): void {
    this.samples.set(address, packet);
  }

  async check(): Promise<void> {
    const { keys, now, read, loaded, log } = this.options;
    if (this.samples.size === 0 || now() < this.notBefore) return;
    this.notBefore = Infinity;
    const packets = [...this.samples.values()];
    this.samples.clear();
    const before = keys.wanted;
    try {
      const encryption = await read();
      // A reload in the meantime may have read a newer file.
      if (keys.wanted === before && decryptsAny(encryption, packets)) keys.load(encryption);
      else return;
    } catch {
      // The file is being edited, or is broken. The packets are logged in any case, and a reload reports the errors.
      return;
    } finally {
      this.notBefore = now() + PAUSE_MS;
    }
    if (keys.wanted === before) return;
    log.log('notice', 'Another node already uses the key in the configuration: loaded it. Other changes need a reload');
    loaded();
  }
}

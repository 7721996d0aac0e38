import { attempt } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import type { Encryption } from '../config/encryption.js';
import { KeyFile } from '../../platform/key-file.js';
import type { KeyId } from '../../services/cfg/key-store.js';
import { decryptsAny, type KeyRing } from './key-ring.js';
import { keyIdOf, withSecret } from './secret.js';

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

  /** `seen` are the accepted keys that other nodes have sent with. */
  async check(seen: readonly KeyId[]): Promise<void> {
    const { keys, now, read, loaded, log } = this.options;
    // A waiting node may still accept the missed key from an earlier attempt, so that no packet is undecryptable.
    const others = keys.wanted === keys.sending ? [] : seen.filter((id) => id !== keys.wanted && id !== keys.sending);
    if (this.samples.size + others.length === 0 || now() < this.notBefore) return;
    this.notBefore = Infinity;
    const packets = [...this.samples.values()];
    this.samples.clear();
    const before = keys.wanted;
    try {
      const encryption = await read();
      await installIfUsed(encryption, packets);
      const isUsed = decryptsAny(encryption, packets) || isAmong(encryption, others);
      // A reload in the meantime may have read a newer file.
      if (keys.wanted === before && isUsed) keys.load(encryption);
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

function isAmong({ cryptoCipher, cryptoHash, keySource }: Encryption, ids: readonly KeyId[]): boolean {
  if (keySource === undefined || ids.length === 0) return false;
  return withSecret(keySource, cryptoCipher, (key) => ids.includes(keyIdOf(cryptoCipher, cryptoHash, key)));
}

/** No node sends with a key of `chorale key rotate` before all have staged it, so its packets prove that the rotation can proceed. */
async function installIfUsed(encryption: Encryption, packets: readonly Uint8Array[]): Promise<void> {
  const { keySource } = encryption;
  if (keySource === undefined || !('file' in keySource)) return;
  const file = new KeyFile(keySource.file);
  if (attempt(() => decryptsAny({ ...encryption, keySource: { file: file.next } }, packets))) await file.install();
}

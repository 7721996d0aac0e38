import type { Logger } from '../../base/logger.js';
import type { Encryption } from '../config/encryption.js';
import type { TotemConfig } from '../config/model.js';
import type { SuspectSender } from '../../platform/native.js';
import type { KeyId } from '../../services/cfg/key-store.js';
import type { KeyRing } from './key-ring.js';
import { MissedKey } from './missed-key.js';
import { RejectedPackets } from './rejected-packets.js';

/** A new cipher session costs a few packets, so only a gap that has broken the ring anyway starts one. */
const MIN_GAP_MS = 10_000;

export interface PacketWatchOptions {
  readonly keys: KeyRing;
  readonly totem: () => Pick<TotemConfig, 'tokenMs' | 'transport' | 'blockUnlistedIps'>;
  readonly readEncryption: () => Promise<Encryption>;
  /** Other nodes send with these keys, and this node does not. */
  readonly keysSeen: (keys: readonly KeyId[]) => void;
  readonly now: () => number;
  readonly log: Logger;
}

/** Handles the sockets' reports about incoming packets. The transport polls it with its other routine work. */
export class PacketWatch {
  readonly rejected: RejectedPackets;
  private readonly missedKey: MissedKey;

  constructor(private readonly options: PacketWatchOptions) {
    const { keys, now, log, readEncryption, keysSeen } = options;
    this.rejected = new RejectedPackets({ now, log, cipher: () => keys.name });
    this.missedKey = new MissedKey({ keys, now, log, read: readEncryption, loaded: () => keysSeen([keys.wanted]) });
  }

  poll(suspects: readonly SuspectSender[]): void {
    const { keys, keysSeen, log } = this.options;
    const { tokenMs, transport, blockUnlistedIps } = this.options.totem();
    for (const suspect of suspects) {
      if (suspect.undecryptable !== undefined) this.missedKey.add(suspect.address, suspect.undecryptable);
      // knet takes no data from unlisted addresses, whatever the setting.
      else if (!blockUnlistedIps && transport !== 'knet') continue;
      this.rejected.add(suspect);
    }
    const seen = keys.takeSeen();
    void this.missedKey.check(seen);
    if (seen.length > 0) keysSeen(seen);
    keys.cryptor.setMaxGap(Math.max(MIN_GAP_MS, 2 * tokenMs));
    if (keys.cryptor.takeRenewals() > 0) {
      log.log(
        'notice',
        'Started a new cipher session to avoid reusing nonces: this node was paused or restored from a snapshot, or its clock was set',
      );
    }
  }
}

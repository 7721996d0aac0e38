import type { Logger } from '../../../base/logger.js';
import { readMaster } from '../../../daemon/config/satellite-keys.js';
import type { ClusterConfig } from '../../../daemon/config/model.js';
import { sodiumCipher } from '../../../platform/sodium-cipher.js';
import { KeyRing } from '../../../daemon/encryption/key-ring.js';

/** The two keys that are derived from one key file. */
export interface RingsKey {
  readonly announcements: Uint8Array;
  readonly backbone: Uint8Array;
}

const DIRECTIVES = ['rings.keyfile', 'rings.second_keyfile'];
/** Four digests fill the shortest key of a ring. */
const BACKBONE_DIGESTS = [0, 1, 2, 3];

/** The key for sending comes first. Throws an Error with the remedy if a file is unusable. */
export function readRingsKeys({ rings, totem }: ClusterConfig): RingsKey[] {
  return rings!.keyFiles.map((file, at) => {
    const master = readMaster(sodiumCipher, file, DIRECTIVES[at]!);
    const derive = (purpose: string): Uint8Array => sodiumCipher.hash(master, Buffer.from(purpose));
    return {
      announcements: derive('chorale announcements 1'),
      backbone: Buffer.concat(
        BACKBONE_DIGESTS.map((part) => derive(`chorale backbone 1 ${part} ${totem.clusterName}`)),
      ),
    };
  });
}

/** The keys of the backbone's packets. It never accepts or sends a clear one. */
export class BackboneKeys {
  readonly ring: KeyRing;

  constructor(keys: readonly RingsKey[], log: Logger) {
    this.ring = new KeyRing(log);
    this.ring.start(encryptionOf(keys[0]!));
    this.use(keys);
  }

  use(keys: readonly RingsKey[]): void {
    const { ring } = this;
    const ids = keys.map((key) => {
      ring.load(encryptionOf(key));
      return ring.wanted;
    });
    if (ring.sending !== ids[0]) ring.sendWith(ids[0]!);
    for (const id of ring.accepted) if (!ids.includes(id)) ring.retire(id);
  }
}

function encryptionOf({ backbone }: RingsKey) {
  return { cryptoCipher: 'aes256-gcm', cryptoHash: 'none', keySource: { bytes: backbone } } as const;
}

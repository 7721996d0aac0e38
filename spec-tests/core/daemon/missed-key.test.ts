import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { silentLogger as log } from '../../../core/base/logger.js';
import type { Encryption } from '../../../core/daemon/config/encryption.js';
import { KeyRing } from '../../../core/daemon/encryption/key-ring.js';
import { MissedKey } from '../../../core/daemon/encryption/missed-key.js';

describe('a node that sends with key 0, still accepts key 1, and waits with key 2', () => {
  let directory: string;
  before(() => (directory = mkdtempSync(join(tmpdir(), 'chorale-keys-'))));
  after(() => rmSync(directory, { recursive: true }));

  function encryptionOf(key: number): Encryption {
    const file = join(directory, `key-${key}`);
    writeFileSync(file, Buffer.alloc(256, key + 1), { mode: 0o600 });
    return { cryptoCipher: 'aes256', cryptoHash: 'sha256', keySource: { file } } as Encryption;
  }

  for (const [configured, seen, wanted] of [
    [1, 1, 1],
    [1, 2, 2],
    [0, 0, 2],
    [3, 1, 2],
  ] as const) {
    it(`wants key ${wanted} with key ${configured} in its file and key ${seen} on the wire`, async () => {
      const keys = new KeyRing(log);
      keys.start(encryptionOf(0));
      for (const key of [1, 2]) keys.load(encryptionOf(key));
      const ids = keys.accepted;
      const read = () => Promise.resolve(encryptionOf(configured));
      await new MissedKey({ keys, log, read, now: () => 0, loaded: () => undefined }).check([ids[seen]!]);
      expect(keys.wanted).to.equal(ids[wanted]);
    });
  }
});

import { link, readFile, readdir, realpath, rename, rm, stat } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import type { Encryption } from '../../../daemon/config/encryption.js';
import type { Environment } from '../../../daemon/config/environment.js';
import { restrictIfSecret } from '../../../daemon/config/file-mode.js';
import { thisHost } from '../../../daemon/config/host.js';
import { keyIdOf, withSecret } from '../../../daemon/encryption/secret.js';
import { replaceFile, syncDirectory } from '../../../platform/durable-file.js';
import { writeOwner } from '../../../daemon/state/owner.js';

/** The calls that replace a configuration file. They reject as those of `node:fs` do. */
export interface ConfigFileSystem {
  stat(path: string): Promise<{ size: number; mode: number; uid: number; gid: number }>;
  realpath(path: string): Promise<string>;
  readFile(path: string): Promise<Buffer>;
  readdir(directory: string): Promise<string[]>;
  link(existing: string, path: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  rm(path: string, options?: { force: boolean }): Promise<void>;
  replaceFile: typeof replaceFile;
  syncDirectory: typeof syncDirectory;
  restrictIfSecret: typeof restrictIfSecret;
}

/** The host as a change of the configuration uses it. The simulator has its own, and so runs the daemon's code for a push. */
export interface ConfigHost {
  readonly files: ConfigFileSystem;
  environment(): Environment;
  /** Milliseconds since 1970. */
  now(): number;
  /** Does not keep the process alive. */
  delay(milliseconds: number): Promise<void>;
  /** Undefined without encryption. Throws if the key cannot be read. */
  keyIdOf(encryption: Encryption): string | undefined;
  writeOwner: typeof writeOwner;
}

export const localConfigHost: ConfigHost = {
  files: { stat, realpath, readFile, readdir, link, rename, rm, replaceFile, syncDirectory, restrictIfSecret },
  environment: thisHost,
  now: Date.now,
  delay: (milliseconds) => delay(milliseconds, undefined, { ref: false }),
  keyIdOf: ({ keySource, cryptoCipher, cryptoHash }) =>
    keySource && withSecret(keySource, cryptoCipher, (key) => keyIdOf(cryptoCipher, cryptoHash, key)),
  writeOwner,
};

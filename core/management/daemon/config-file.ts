import { link, open, readFile, readdir, realpath, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { modeFor, restrictIfSecret } from '../../config/file-mode.js';
import { MAX_MANAGED_BYTES } from '../../config/managed.js';
import { syncDirectory } from '../../platform/directory-disk.js';
import { using } from '../../platform/file-disk.js';

/**
 * The configuration file of a managed node, and the files beside it: `FILE.VERSION.prepared` for each version that is prepared, and
 * `FILE.previous`. All access is asynchronous, so that a hanging disk does not stall the ring.
 */
export class ConfigFile {
  constructor(private readonly named: string) {}

  async read(): Promise<Buffer> {
    const { size } = await stat(this.named);
    if (size > MAX_MANAGED_BYTES) throw tooLarge(this.named, size);
    return readFile(this.named);
  }

  /** The highest version that was prepared and is neither installed nor discarded; 0 if there is none. */
  async promised(): Promise<number> {
    return Math.max(0, ...(await preparedVersions(await this.path())));
  }

  /** Writes a version durably, with the owner of the file in use, and its mode unless there are passwords. Resolves to its path. */
  async prepare(version: number, bytes: Uint8Array): Promise<string> {
    const path = await this.path();
    const { mode, uid, gid } = await stat(path);
    const prepared = preparedPath(path, version);
    await this.discard(version);
    await using(await open(prepared, 'wx', 0o600), async (file) => {
      await file.writeFile(bytes);
      await file.chmod(modeFor(bytes, mode));
      if (process.getuid?.() === 0) await file.chown(uid, gid);
      await file.sync();
    });
    // Fails now where the rename would fail after the commit: for an immutable file, or one that is a mount point.
    await link(path, `${prepared}.old`);
    await syncDirectory(dirname(path));
    return prepared;
  }

  async install(version: number): Promise<void> {
    const path = await this.path();
    const prepared = preparedPath(path, version);
    await rename(prepared, path);
    await syncDirectory(dirname(path));
    // The version is installed, whether or not the rest succeeds.
    await restrictIfSecret(`${prepared}.old`);
    await rename(`${prepared}.old`, `${path}.previous`).catch(() => undefined);
    for (const old of await preparedVersions(path)) if (old < version) await this.discard(old).catch(() => undefined);
  }

  async discard(version: number): Promise<void> {
    const prepared = preparedPath(await this.path(), version);
    for (const path of [prepared, `${prepared}.old`]) await rm(path, { force: true });
  }

  /** Renames the file, so that the daemon does not start with it again. Resolves to the new name. */
  async setAside(): Promise<string> {
    const path = await this.path();
    await rename(path, `${path}.removed`);
    await syncDirectory(dirname(path));
    await restrictIfSecret(`${path}.removed`);
    for (const version of await preparedVersions(path)) {
      for (const end of ['', '.old']) await rm(`${preparedPath(path, version)}${end}`, { force: true });
    }
    return `${path}.removed`;
  }

  /** A symbolic link stays, and its target is replaced. */
  private path(): Promise<string> {
    return realpath(this.named);
  }
}

export function tooLarge(name: string, size: number): Error {
  return new Error(`${name} has ${size} bytes, and a managed file may have ${MAX_MANAGED_BYTES}: shorten it`);
}

const preparedPath = (path: string, version: number): string => `${path}.${version}.prepared`;

async function preparedVersions(path: string): Promise<number[]> {
  return (await readdir(dirname(path))).flatMap((name) => {
    const [, file, version] = /^(.*)\.(\d{1,16})\.prepared$/.exec(name) ?? [];
    return file === basename(path) && Number.isSafeInteger(Number(version)) ? [Number(version)] : [];
  });
}

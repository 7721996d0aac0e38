import { basename, dirname } from 'node:path';
import { messageOf } from '../../../base/errors.js';
import { modeFor } from '../../../daemon/config/file-mode.js';
import { MAX_MANAGED_BYTES } from '../../../daemon/config/managed.js';
import { unlessMissing } from '../../../daemon/state/lock.js';
import { localConfigHost } from './config-host.js';

/**
 * The configuration file of a managed node, and the files beside it: `FILE.VERSION.prepared` for each version that is prepared,
 * `FILE.VERSION.alternate`, `FILE.edited`, `FILE.history`, and for an operator whose daemon does not start, `FILE.previous`.
 * All access is asynchronous, so that a hanging disk does not stall the ring.
 */
export class ConfigFile {
  constructor(
    private readonly named: string,
    private readonly files = localConfigHost.files,
  ) {}

  async read(): Promise<Buffer> {
    const { size } = await this.files.stat(this.named);
    if (size > MAX_MANAGED_BYTES) throw tooLarge(this.named, size);
    return this.files.readFile(this.named);
  }

  /** The highest version that was prepared and is neither installed nor discarded; 0 if there is none. */
  async promised(): Promise<number> {
    return Math.max(0, ...(await this.preparedVersions(await this.path())));
  }

  /** Undefined if no change has replaced the file yet. */
  async previous(): Promise<Buffer | undefined> {
    return this.files.readFile(`${await this.path()}.previous`).catch(unlessMissing);
  }

  /** Without that file: the earlier files that a node kept instead, the oldest first. */
  async history(): Promise<Buffer | Buffer[]> {
    const path = await this.path();
    const stored = await this.files.readFile(`${path}.history`).catch(unlessMissing);
    if (stored !== undefined) return stored;
    const previous = await this.previous();
    // The older files count only with it, since they would otherwise skip a change.
    if (previous === undefined) return [];
    return [...(await Promise.all((await this.olderFiles(path)).map((name) => this.files.readFile(name)))), previous];
  }

  /** Writes a version durably. Resolves to its path. */
  async prepare(version: number, bytes: Uint8Array): Promise<string> {
    const path = await this.path();
    const prepared = preparedPath(path, version);
    await this.discard(version, path);
    await this.write(prepared, bytes);
    // Fails now where the rename would fail after the commit: for an immutable file, or one that is a mount point.
    await this.files.link(path, `${prepared}.old`);
    return prepared;
  }

  /** Writes the history that ends with a prepared version. It has the secrets of all its files. */
  async prepareHistory(version: number, bytes: Uint8Array): Promise<void> {
    await this.write(`${preparedPath(await this.path(), version)}.history`, bytes, 0o600);
  }

  /** Makes this the content of the file, and of `FILE.previous` once `version` is installed. Keeps other content as `FILE.edited`. */
  async restore(version: number, bytes: Buffer): Promise<void> {
    const path = await this.path();
    const found = await this.files.readFile(path);
    if (found.equals(bytes)) return;
    await this.write(`${path}.edited`, found);
    await this.write(`${preparedPath(path, version)}.old`, bytes);
    await this.write(path, bytes);
  }

  async alternates(): Promise<Map<number, Buffer>> {
    const path = await this.path();
    const texts = new Map<number, Buffer>();
    for (const version of await this.versionsOf(path, 'alternate'))
      texts.set(version, await this.files.readFile(`${path}.${version}.alternate`));
    return texts;
  }

  async setAlternates(texts: ReadonlyMap<number, Buffer>): Promise<void> {
    const path = await this.path();
    for (const [version, bytes] of texts) await this.write(`${path}.${version}.alternate`, bytes);
    for (const old of await this.versionsOf(path, 'alternate'))
      if (!texts.has(old)) await this.files.rm(`${path}.${old}.alternate`);
  }

  /** Rejects unless the version is installed. Resolves to a warning if only the files beside it could not be updated. */
  async install(version: number): Promise<string | undefined> {
    const path = await this.path();
    const prepared = preparedPath(path, version);
    // First, because an entry beyond the file is ignored, while a file without its entry would pass for an edit by hand.
    await this.files.rename(`${prepared}.history`, `${path}.history`).catch(unlessMissing);
    // After a crash, an older file must not pass for the replaced one. The rename below reports a failure.
    await this.files.rm(`${path}.previous`, { force: true }).catch(() => undefined);
    await this.files.rename(prepared, path);
    await this.files.syncDirectory(dirname(path));
    try {
      const replaced = `${prepared}.old`;
      await this.files.restrictIfSecret(replaced);
      await this.files.rename(replaced, `${path}.previous`);
      for (const old of await this.olderFiles(path)) await this.files.rm(old);
      for (const old of [version, ...(await this.preparedVersions(path))])
        if (old <= version) await this.discard(old, path);
      return undefined;
    } catch (error) {
      return `version ${version} is installed, but the files beside ${path} are out of date: ${messageOf(error)}`;
    }
  }

  async discard(version: number, path?: string): Promise<void> {
    const prepared = preparedPath(path ?? (await this.path()), version);
    for (const file of [prepared, `${prepared}.old`, `${prepared}.history`]) await this.files.rm(file, { force: true });
  }

  /** Renames the file, so that the daemon does not start with it again. Resolves to the new name. */
  async setAside(): Promise<string> {
    const path = await this.path();
    await this.setAlternates(new Map());
    await this.files.rename(path, `${path}.removed`);
    await this.files.syncDirectory(dirname(path));
    for (const old of [`${path}.history`, `${path}.previous`, ...(await this.olderFiles(path))])
      await this.files.rm(old, { force: true });
    await this.files.restrictIfSecret(`${path}.removed`);
    for (const version of await this.preparedVersions(path)) await this.discard(version, path);
    return `${path}.removed`;
  }

  /** Writes atomically and durably, with the owner of the file in use, and its mode unless there may be secrets. */
  private async write(target: string, bytes: Uint8Array, mode?: number): Promise<void> {
    const owner = await this.files.stat(this.named);
    const temporary = `${await this.path()}.partial`;
    await this.files.replaceFile(target, bytes, { temporary, mode: mode ?? modeFor(bytes, owner.mode), owner });
  }

  /** A symbolic link stays, and its target is replaced. */
  private path(): Promise<string> {
    return this.files.realpath(this.named);
  }

  /** The files before `FILE.previous` that `FILE.history` replaces, the oldest first. */
  private async olderFiles(path: string): Promise<string[]> {
    return (await this.versionsOf(path, 'previous'))
      .sort((a, b) => a - b)
      .map((version) => `${path}.${version}.previous`);
  }

  private preparedVersions(path: string): Promise<number[]> {
    return this.versionsOf(path, 'prepared');
  }

  private async versionsOf(path: string, suffix: string): Promise<number[]> {
    return (await this.files.readdir(dirname(path))).flatMap((name) => {
      const [, file, version] = new RegExp(`^(.*)\\.(\\d{1,16})\\.${suffix}$`).exec(name) ?? [];
      return file === basename(path) && Number.isSafeInteger(Number(version)) ? [Number(version)] : [];
    });
  }
}

export function tooLarge(name: string, size: number): Error {
  return new Error(`${name} has ${size} bytes, and a managed file may have ${MAX_MANAGED_BYTES}: shorten it`);
}

const preparedPath = (path: string, version: number): string => `${path}.${version}.prepared`;

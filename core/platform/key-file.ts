import { link, realpath, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { replaceFile, syncDirectory } from './durable-file.js';

/** A key file, and the files beside it during a rotation. Each change is atomic and durable. */
export class KeyFile {
  /** The new key, until it is installed. */
  readonly next: string;
  /** The replaced key, which a cancellation needs. */
  readonly previous: string;

  constructor(readonly path: string) {
    this.next = `${path}.next`;
    this.previous = `${path}.previous`;
  }

  async stage(key: Uint8Array): Promise<void> {
    // Fails now where the installation would: for an immutable file, a mount point, or a link to another file system.
    await rm(this.temporary, { force: true });
    await link(await realpath(this.path), this.temporary);
    const owner = await stat(this.path);
    await replaceFile(this.next, key, { temporary: this.temporary, mode: owner.mode & 0o660, owner });
  }

  /** A symbolic link stays, and its target is replaced. */
  async install(): Promise<void> {
    const target = await realpath(this.path);
    await rm(this.previous, { force: true });
    await link(target, this.previous);
    await rename(this.next, target);
    await syncDirectory(dirname(target));
  }

  async clean(): Promise<void> {
    for (const path of [this.temporary, this.next, this.previous]) await rm(path, { force: true });
    await syncDirectory(dirname(this.path));
  }

  private get temporary(): string {
    return `${this.next}.tmp`;
  }
}

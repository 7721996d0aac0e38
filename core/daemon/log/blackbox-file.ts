import { lstat, readFile, readlink, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import { loadNative } from '../../platform/native.js';
import { CIRCULAR_HEADER, CircularWriter } from './circular-writer.js';
import type { RecentLines } from './recent-lines.js';

const BYTES = 1024 * 1024;

const exists = (path: string): Promise<boolean> => lstat(path).then(Boolean, () => false);

/**
 * Keeps the daemon's last log lines in a mapped file, which outlasts any end of the process. A store into a mapped file on a disk waits
 * while that disk is busy or frozen, and the ring's thread must not. The mapped file is therefore in the run directory, which is in
 * memory. `blackbox` in the state directory is a link to it, until the end of this run or the start of the next puts a copy there.
 */
export class BlackboxFile {
  private path: string;
  /** The name if several daemons share the state directory, and another one has `blackbox`. */
  private readonly ownPath: string;
  private started: Promise<void> | undefined;
  private bytes: Uint8Array | undefined;

  /** The caller holds the locks of the state directory, and of the name `mapped`. */
  constructor(
    stateDir: string,
    nodeId: number,
    private readonly mapped: string,
    private readonly recent: RecentLines,
    private readonly log: Logger,
  ) {
    this.path = join(stateDir, 'blackbox');
    this.ownPath = join(stateDir, `blackbox.node${nodeId}`);
  }

  /** Renames the previous run's file to `blackbox.1`, and writes the lines so far. Only the first call counts, and it never rejects. */
  start(): Promise<void> {
    return (this.started ??= this.open());
  }

  /** Moves the file to the state directory. Never rejects. */
  async close(): Promise<void> {
    await this.started;
    const { bytes } = this;
    if (bytes !== undefined) await this.warning(`Cannot move ${this.mapped} to ${this.path}`, () => this.save(bytes));
  }

  private async open(): Promise<void> {
    const { mapped, ownPath } = this;
    const linked = await readlink(this.path).catch(() => mapped);
    if ((linked !== mapped && (await exists(linked))) || (await exists(ownPath))) this.path = ownPath;
    await this.warning(`Cannot keep the previous blackbox as ${this.path}.1`, () => this.keepPrevious());
    await this.warning('The blackbox will not survive a crash', async () => {
      await rm(mapped, { force: true });
      // The addon reserves the space now, and survives the SIGBUS of a file that fails later.
      this.bytes = new Uint8Array(new (loadNative().SharedMemory)(mapped, BYTES, { create: true }).buffer);
      await symlink(mapped, this.path).catch(async (error: unknown) => {
        if (!(await exists(this.path))) throw error;
        await symlink(mapped, (this.path = ownPath));
      });
    });
    const bytes = (this.bytes ??= new Uint8Array(BYTES));
    bytes.set(Buffer.from(CIRCULAR_HEADER));
    this.recent.copyTo(
      new CircularWriter({
        maxBytes: BYTES,
        write: (line, length, position) => {
          for (let i = 0; i < length; i++) bytes[position + i] = line[i]!;
        },
        eraseFrom: (position) => void bytes.fill(0, position),
      }),
    );
  }

  private async keepPrevious(): Promise<void> {
    const { path, mapped } = this;
    const previous = await lstat(path).catch(() => undefined);
    if (previous === undefined) return;
    if (previous.isSymbolicLink()) {
      const bytes = await readFile(path).catch(() => undefined);
      // A reboot has emptied the run directory.
      if (bytes === undefined) return rm(path);
      try {
        await this.save(bytes);
      } catch {
        // The disk is full, so the lines stay in memory.
        await rename(mapped, `${mapped}.1`);
        await rm(path);
        await symlink(`${mapped}.1`, path);
      }
    }
    await rename(path, `${path}.1`);
  }

  private async save(bytes: Uint8Array): Promise<void> {
    const temporary = `${this.path}.tmp`;
    try {
      // An existing file would keep its mode, and a link would lead the lines elsewhere.
      await rm(temporary, { force: true });
      await writeFile(temporary, bytes.slice(0, bytes.lastIndexOf(0x0a) + 1), { mode: 0o600, flag: 'wx' });
      await rename(temporary, this.path);
    } finally {
      await rm(temporary, { force: true });
    }
    await rm(this.mapped, { force: true });
  }

  private async warning(text: string, step: () => Promise<void>): Promise<void> {
    await step().catch((error: unknown) =>
      this.log.log('warning', `${text}: ${messageOf(error)}; make that directory writable, or free some space in it`),
    );
  }
}

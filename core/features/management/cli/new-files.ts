import {
  closeSync,
  existsSync,
  fchmodSync,
  fsyncSync,
  lstatSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { syncParentOf } from '../../../platform/create-directory.js';

/** The files that a command writes and replaces, so that a failure can restore what was there. */
export class NewFiles {
  private readonly undoSteps: (() => void)[] = [];
  private readonly suffix = `.${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}.${process.pid}.bak`;

  constructor(private readonly say: (line: string) => void) {}

  directory(path: string): void {
    if (existsSync(path)) return;
    this.directory(dirname(path));
    mkdirSync(path, { mode: 0o755 });
    this.undoSteps.push(() => rmdirSync(path));
    syncParentOf(path);
  }

  /** Takes note of a directory that something else has written. */
  created(path: string): void {
    this.undoSteps.push(() => rmSync(path, { recursive: true, force: true }));
  }

  /** Renames a file or directory, if it exists. */
  setAside(path: string): void {
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return;
    const backup = `${path}${this.suffix}`;
    renameSync(path, backup);
    this.say(`Moved ${path} to ${backup}.`);
    this.undoSteps.push(() => {
      rmSync(path, { recursive: true, force: true });
      renameSync(backup, path);
    });
    syncParentOf(path);
  }

  /** Writes durably: the other nodes are about to count on this one. */
  write(path: string, bytes: Uint8Array, mode: number): void {
    this.setAside(path);
    const file = openSync(path, 'wx', mode);
    this.undoSteps.push(() => rmSync(path, { force: true }));
    try {
      fchmodSync(file, mode);
      writeFileSync(file, bytes);
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
    syncParentOf(path);
  }

  undo(): void {
    for (const step of this.undoSteps.splice(0).reverse()) {
      try {
        step();
      } catch (error) {
        // A directory stays if the daemon has written to it.
        if ((error as NodeJS.ErrnoException).code !== 'ENOTEMPTY')
          this.say(`Cannot clean up: ${(error as Error).message}`);
      }
    }
  }
}

import { createHash } from 'node:crypto';
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execFileSync } from '../support/commands.js';

const MAX_BUILD_MS = 30 * 60_000;
const MAX_UNUSED_MS = 24 * 60 * 60_000;

/** Runs `action` in one process at a time. The kernel releases the lock however the process ends. */
export function withLock(path: string, action: () => void): void {
  const lock = openSync(`${path}.lock`, 'a');
  try {
    execFileSync('flock', ['3'], { stdio: ['ignore', 'ignore', 'inherit', lock], timeout: MAX_BUILD_MS });
    action();
  } finally {
    closeSync(lock);
  }
}

/**
 * Returns `path`, which exists only when it is complete. Of several processes one builds it, and the others wait.
 * @param build works in an empty folder, and returns the result: that folder, or a file in it.
 */
export function builtOnce(path: string, build: (folder: string) => string): string {
  if (existsSync(path)) return path;
  withLock(path, () => {
    if (existsSync(path)) return;
    const folder = `${path}.partial`;
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder);
    try {
      renameSync(build(folder), path);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
  return path;
}

/** As `builtOnce`, for each set of inputs. It deletes the builds of this name that have not been used for a day. */
export function builtFrom(
  name: string,
  inputs: readonly (string | Buffer)[],
  build: (folder: string) => string,
): string {
  const cache = join(tmpdir(), `chorale-builds-${process.getuid!()}`, name);
  const hash = createHash('sha256');
  for (const input of inputs) hash.update(`${input.length}:`).update(input);
  const path = join(cache, hash.digest('hex').slice(0, 16));
  mkdirSync(cache, { recursive: true });
  withLock(cache, () => {
    utimesSync(builtOnce(path, build), new Date(), new Date());
    for (const other of readdirSync(cache).map((entry) => join(cache, entry)))
      if (Date.now() - statSync(other).mtimeMs > MAX_UNUSED_MS) rmSync(other, { recursive: true });
  });
  return path;
}

/** The contents of a file, or the names and contents of all files in a folder. */
export function contentsOf(path: string): (string | Buffer)[] {
  if (!statSync(path).isDirectory()) return [readFileSync(path)];
  return readdirSync(path)
    .sort()
    .flatMap((name) => [name, ...contentsOf(join(path, name))]);
}

/**
 * A package manager may replace or delete the package under a running daemon. The daemon therefore opens at its start every file that it
 * may load later, and reads those through their descriptors. Without held files, as in a command, every path stands for itself.
 */

export interface HeldFiles {
  /** The package's directory, with a trailing slash. */
  readonly folder: string;
  /** The folder in /proc that has the descriptors. */
  readonly links: string;
  /** By the absolute path that the file had. */
  readonly descriptors: Readonly<Record<string, number>>;
}

export const OWN_LINKS = '/proc/self/fd';
/** Another process can open these too. */
export const publicLinks = (): string => `/proc/${process.pid}/fd`;

// An `import` of node:fs reads all its exports, which would slow down the start of every command.
const fs = () => process.getBuiltinModule('fs');

let held: HeldFiles | undefined;

export const heldFiles = (): HeldFiles | undefined => held;

/** Holds those of the files that exist, until the process ends. */
export function holdFiles(folder: string, files: readonly string[]): void {
  const { existsSync, openSync } = fs();
  if (!existsSync(OWN_LINKS)) return;
  const descriptors = Object.fromEntries(files.filter(existsSync).map((file) => [file, openSync(file, 'r')]));
  held = { folder, links: OWN_LINKS, descriptors };
}

/** For a thread or a child process of the daemon. The build adds the call to their bundles. */
export function inheritFiles(files: HeldFiles | undefined): void {
  held = files;
}

/** The path by which this process reads the content that the file had at the daemon's start. */
export function heldPath(file: string): string {
  const descriptor = held?.descriptors[file];
  return descriptor === undefined ? file : `${held!.links}/${descriptor}`;
}

/** Whether one of the files that a daemon holds existed at its start. */
export function hasFile(file: string): boolean {
  return held === undefined ? fs().existsSync(file) : file in held.descriptors;
}

/** The names in a folder whose files a daemon holds. The folder ends with a slash. */
export function filesIn(folder: string): string[] {
  if (held === undefined) return fs().readdirSync(folder);
  return Object.keys(held.descriptors).flatMap((file) => (file.startsWith(folder) ? file.slice(folder.length) : []));
}

/** Whether the path of a held file now leads to another file, or to none. */
export function isReplaced(file: string): boolean {
  if (held?.descriptors[file] === undefined) return false;
  try {
    const [now, before] = [file, heldPath(file)].map((path) => fs().statSync(path, { bigint: true }));
    return now!.ino !== before!.ino || now!.dev !== before!.dev;
  } catch {
    return true;
  }
}

/** The path by which any process executes a held program. The usual path is preferred, because the kernel names a process after it. */
export function heldProgram(file: string): string {
  return isReplaced(file) ? `${publicLinks()}/${held!.descriptors[file]!}` : file;
}

/** Loads an addon. `require` would resolve the link in /proc, and miss the file. */
export function loadHeldAddon(file: string): unknown {
  const addon = { exports: {} };
  process.dlopen(addon, heldPath(file));
  return addon.exports;
}

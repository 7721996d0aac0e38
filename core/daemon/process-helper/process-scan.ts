import { createReadStream } from 'node:fs';
import { readdir, readlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { isShortage, processTable, type ProcessEntry } from './process-table.js';

/** The kernel lists the listening sockets first, so the connections of a busy server need not be read. */
const MAX_BYTES = 65_536;
/** A server opens its sockets early. */
const MAX_DESCRIPTORS = 128;
const LISTENING = '0A';

/**
 * The machine's processes at one moment. Their details are read asynchronously, because that can block on a process that waits for a
 * disk, and the helper must stay able to kill its programs. Each detail is read once, however many programs share the scan.
 */
export class ProcessScan {
  readonly all = processTable().filter(({ isZombie }) => !isZombie);
  readonly wordsOf = cached(wordsOf);
  readonly isLocal = cached(isLocal);
  private readonly byPid = new Map(this.all.map((one) => [one.pid, one]));
  private readonly children = new Map(this.all.map(({ pid }) => [pid, [] as ProcessEntry[]]));
  private sockets: Promise<Set<string>> | undefined;
  private pidFiles: Promise<Map<number, string>> | undefined;

  constructor() {
    for (const one of this.all) this.children.get(one.parent)?.push(one);
  }

  /** The `roots` that still run, followed by their descendants. */
  treeOf(roots: readonly ProcessEntry[]): ProcessEntry[] {
    const tree = new Set(this.all.filter((one) => roots.some(({ identity }) => identity === one.identity)));
    for (const { pid } of tree) for (const one of this.children.get(pid)!) tree.add(one);
    return [...tree];
  }

  includes({ pid, identity }: ProcessEntry): boolean {
    return this.byPid.get(pid)?.identity === identity;
  }

  parentOf({ parent }: ProcessEntry): ProcessEntry | undefined {
    return this.byPid.get(parent);
  }

  async pidFileOf({ pid }: ProcessEntry): Promise<string | undefined> {
    return (await (this.pidFiles ??= pidFilesIn('/run', 1).then((pairs) => new Map(pairs)))).get(pid);
  }

  /** Whether the process accepts TCP connections. */
  async listens({ pid }: ProcessEntry): Promise<boolean> {
    const descriptors = (await readdir(`/proc/${pid}/fd`).catch(orElse([]))).filter(
      (fd) => Number(fd) < MAX_DESCRIPTORS,
    );
    for (const fd of descriptors) {
      const target = await linkOf(`/proc/${pid}/fd/${fd}`);
      if (target?.startsWith('socket:') && (await (this.sockets ??= listeningSockets())).has(target)) return true;
    }
    return false;
  }
}

function cached<T>(read: (entry: ProcessEntry) => Promise<T>): typeof read {
  const results = new Map<number, Promise<T>>();
  return (entry) => {
    if (!results.has(entry.pid)) results.set(entry.pid, read(entry));
    return results.get(entry.pid)!;
  };
}

/** The words of its command line, without their directories. */
async function wordsOf({ pid }: ProcessEntry): Promise<string[]> {
  return (await headOf(`/proc/${pid}/cmdline`)).match(/[^\0\s;]+/g)?.map((word) => basename(word)) ?? [];
}

/** Another container may run the same program. A process that may not be inspected counts as local. */
async function isLocal({ pid }: ProcessEntry): Promise<boolean> {
  const namespace = await linkOf(`/proc/${pid}/ns/net`);
  return namespace === undefined || namespace === (await linkOf('/proc/self/ns/net'));
}

async function listeningSockets(): Promise<Set<string>> {
  const tables = await Promise.all(['tcp', 'tcp6'].map((name) => headOf(`/proc/net/${name}`)));
  const rows = tables.flatMap((table) => table.split('\n')).map((line) => line.trim().split(/ +/));
  return new Set(rows.filter((row) => row[3] === LISTENING).map((row) => `socket:[${row[9]}]`));
}

async function pidFilesIn(directory: string, depth: number): Promise<[number, string][]> {
  const found: [number, string][] = [];
  for (const entry of await readdir(directory, { withFileTypes: true }).catch(orElse([]))) {
    const path = join(directory, entry.name);
    if (entry.isFile() && path.endsWith('.pid')) found.push([parseInt(await headOf(path)), path]);
    else if (entry.isDirectory() && depth > 0) found.push(...(await pidFilesIn(path, depth - 1)));
  }
  return found;
}

function headOf(path: string): Promise<string> {
  return text(createReadStream(path, { end: MAX_BYTES })).catch(orElse(''));
}

function linkOf(path: string): Promise<string | undefined> {
  return readlink(path).catch(orElse(undefined));
}

/** A file can vanish with its process, or be forbidden. But a shortage fails the scan, which would otherwise overlook a running program. */
function orElse<T>(value: T): (error: unknown) => T {
  return (error) => {
    if (isShortage(error)) throw error;
    return value;
  };
}

import { createHash, randomInt } from 'node:crypto';
import { lstatSync, readFileSync, readdirSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../base/errors.js';
import { readProcessFile, type ProcessEntry } from './process-table.js';

/** It is in memory: a subreaper that waits for a disk could not kill its program. */
const DIRECTORY = '/dev/shm';
/** A tag has 19 digits. In that of a program, these depend on its mark, and the other seven are random. */
export const TAG_PREFIX_LENGTH = 12;

export interface ProcessRecord {
  readonly path: string;
  /** The tag, a space, and the program's mark in hexadecimal. Each further line is the identity of a process. */
  readonly header: string;
}

/**
 * Identifies the processes of programs without a cgroup, after their subreapers and the helper were killed together.
 *
 * A program gets a tag: a number as its soft RLIMIT_LOCKS. Linux does not enforce that limit, and it survives fork, exec, setsid, a
 * change of user and a new process title. pam_limits may reset it, so the subreaper records each descendant that has lost it. Programs
 * that end with the daemon share the daemon's tag. One that may outlive it has its own, which marks an orphan only while its record exists.
 */
export class ProcessRecords {
  private readonly tag: string;
  private readonly prefix: string;
  /** The marks of the loaded records, by tag and by identity. */
  private readonly marks = new Map<string, string>();

  constructor(daemon: string) {
    const boot = attempt(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8'));
    this.tag = tagOf(`${boot}${daemon}`);
    this.prefix = `chorale-program-${this.tag}-`;
  }

  /** The program's subreaper writes and removes the file. */
  create(mark: string, outlives: boolean): ProcessRecord {
    const own = tagPrefixOf(mark) + String(randomInt(1_000_000, 10_000_000));
    const header = `${outlives ? own : this.tag} ${Buffer.from(mark).toString('hex')}`;
    return { path: join(DIRECTORY, this.prefix + own), header };
  }

  /** Reads the records of earlier helpers, and returns their paths. */
  load(): string[] {
    const names = (attempt(() => readdirSync(DIRECTORY)) ?? []).filter((name) => name.startsWith(this.prefix));
    const paths = names.map((name) => join(DIRECTORY, name)).filter(isOwnFile);
    for (const path of paths) {
      const [tag, mark = '', ...identities] = attempt(() => readFileSync(path, 'utf8').match(/\S+/g)) ?? [];
      if (tag !== undefined && tag !== this.tag) identities.push(tag);
      for (const key of identities) this.marks.set(key, Buffer.from(mark, 'hex').toString());
    }
    return paths;
  }

  /** Undefined unless the process belongs to a program that has to end. Call it only before this helper has started a program. */
  programOf({ pid, identity }: ProcessEntry): { readonly mark: string | undefined } | undefined {
    const tag = tagOfProcess(pid, false);
    const mark = this.marks.get(identity) ?? this.marks.get(tag);
    return mark !== undefined || tag === this.tag ? { mark } : undefined;
  }
}

export function tagPrefixOf(mark: string): string {
  return tagOf(mark).slice(0, TAG_PREFIX_LENGTH);
}

/** Empty if the process has none. A subreaper has that of its program in its environment. */
export function tagOfProcess(pid: number, isSubreaper: boolean): string {
  const pattern = isSubreaper ? /CHORALE_RECORD_HEADER=(\d+)/ : /^Max file locks +(\d+)/m;
  return pattern.exec(readProcessFile(pid, isSubreaper ? 'environ' : 'limits'))?.[1] ?? '';
}

export function removeRecord(path: string): void {
  attempt(() => unlinkSync(path));
}

/** A number far above any limit that an operator would set. */
function tagOf(text: string): string {
  const bytes = createHash('sha256').update(text).digest();
  return String((bytes.readBigUInt64BE() >> 2n) | (1n << 62n));
}

/** Every user can create files in the directory. */
function isOwnFile(path: string): boolean {
  const stat = attempt(() => lstatSync(path));
  return stat?.isFile() === true && stat.uid === process.geteuid!() && stat.nlink === 1 && (stat.mode & 0o77) === 0;
}

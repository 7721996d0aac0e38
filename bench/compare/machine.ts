import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { cpus, release, totalmem } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageFolder } from '../../core/platform/package-folder.js';

/** The compared versions and the hardware. */
export interface Machine {
  readonly processors: string;
  readonly memoryGigabytes: number;
  readonly linux: string;
  readonly node: string;
  /** The version, as the tables name it. */
  readonly chorale: string;
  /** It ends in `+` if there were changes, and is missing outside a checkout. */
  readonly commit?: string;
  readonly corosync: string;
  readonly knet: string;
  /** Missing where it is not installed. */
  readonly jgroups?: string;
  readonly etcd?: string;
  readonly nats?: string;
  readonly redis?: string;
}

export function thisMachine(): Machine {
  const processors = cpus();
  const checkout = fileURLToPath(new URL('.', import.meta.url));
  const commit = said('git', '-C', checkout, 'describe', '--always', '--dirty=+', '--exclude=*');
  const jgroups = versionOf('libjgroups-java');
  const [etcd, nats, redis] = ['etcd', 'nats-server', 'redis-server'].map(
    (program) => said(program, '--version')?.match(/\d[\d.]+/)?.[0],
  );
  return {
    processors: `${processors.length} x ${processors[0]?.model ?? 'unknown'}`,
    memoryGigabytes: Math.round(totalmem() / 1e9),
    linux: release(),
    node: process.version.slice(1),
    chorale: versionIn(packageFolder()),
    ...(commit === undefined ? {} : { commit }),
    corosync: /version '([^']+)'/.exec(said('corosync', '-v') ?? '')?.[1] ?? 'unknown',
    knet: versionOf('libknet1') ?? 'unknown',
    ...(jgroups === undefined ? {} : { jgroups }),
    ...(etcd === undefined ? {} : { etcd }),
    ...(nats === undefined ? {} : { nats }),
    ...(redis === undefined ? {} : { redis }),
  };
}

/** Between two releases, the package still has the number of the earlier one. */
export function versionIn(checkout: string): string {
  const read = (file: string): string => readFileSync(join(checkout, file), 'utf8');
  const { version } = JSON.parse(read('package.json')) as { version: string };
  return /^## Unreleased$/m.test(read('CHANGELOG.md')) ? `${version} with later changes` : version;
}

/** The version of a Debian package; undefined if it is not installed. */
function versionOf(name: string): string | undefined {
  return said('dpkg-query', '-W', '-f', '${Version}', name) || undefined;
}

/** A program's output; undefined if it is missing or fails. */
function said(program: string, ...words: string[]): string | undefined {
  try {
    return execFileSync(program, words, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }).trim();
  } catch {
    return undefined;
  }
}

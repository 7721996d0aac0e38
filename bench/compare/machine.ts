import { execFileSync } from 'node:child_process';
import { cpus, release, totalmem } from 'node:os';
import { fileURLToPath } from 'node:url';

/** The compared versions and the hardware. */
export interface Machine {
  readonly processors: string;
  readonly memoryGigabytes: number;
  readonly linux: string;
  readonly node: string;
  /** The commit; `+` if there were changes, `unknown` outside a checkout. */
  readonly chorale: string;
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
    chorale: commit ?? 'unknown',
    corosync: /version '([^']+)'/.exec(said('corosync', '-v') ?? '')?.[1] ?? 'unknown',
    knet: versionOf('libknet1') ?? 'unknown',
    ...(jgroups === undefined ? {} : { jgroups }),
    ...(etcd === undefined ? {} : { etcd }),
    ...(nats === undefined ? {} : { nats }),
    ...(redis === undefined ? {} : { redis }),
  };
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

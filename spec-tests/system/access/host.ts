import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { Lines } from '../../core/cli/lines.js';
import type { Application } from './application.js';

export const PROJECT = fileURLToPath(new URL('../../..', import.meta.url));
export const CHORALE = [process.execPath, join(PROJECT, 'dist/core/cli/chorale.js')];

export interface User {
  readonly uid: number;
  readonly groups?: readonly number[];
}

export const ROOT: User = { uid: 0 };

export interface Started {
  readonly child: ChildProcessWithoutNullStreams;
  readonly closed: Promise<unknown>;
  readonly out: Lines;
  readonly err: Lines;
}

/** Runs a function in the application's process, so it must not use variables from outside. */
export type Remote = <R, A = undefined>(
  work: (application: Application, argument: A) => Promise<R>,
  argument?: A,
) => Promise<R>;

/** A host with its own network, /run and /dev/shm, on which programs run as real users. */
export class Host {
  readonly directory = mkdtempSync(join(tmpdir(), 'chorale-access-'));
  private readonly children: Started[] = [];

  /** The first child keeps the namespaces. */
  async boot(): Promise<void> {
    chmodSync(this.directory, 0o755);
    const script = 'ip link set lo up; for d in /run /dev/shm; do mount -t tmpfs none $d; done; echo ready; exec cat';
    await this.launch('unshare', ['-m', '-n', 'sh', '-ec', script]).out.find(/ready/);
  }

  write(name: string, text: string): string {
    writeFileSync(join(this.directory, name), text);
    return join(this.directory, name);
  }

  start({ uid, groups = [] }: User, words: readonly string[]): Started {
    const ids = [
      `--reuid=${uid}`,
      `--regid=${uid}`,
      groups.length > 0 ? `--groups=${groups.join()}` : '--clear-groups',
    ];
    return this.launch('nsenter', ['-t', `${this.children[0]!.child.pid}`, '-m', '-n', 'setpriv', ...ids, ...words]);
  }

  async run(user: User, words: readonly string[]): Promise<{ code: number | null; text: string }> {
    const { child, closed, out, err } = this.start(user, words);
    await closed;
    return { code: child.exitCode, text: out.text + err.text };
  }

  /** Runs `chorale` as root, which must succeed. */
  async chorale(...words: string[]): Promise<string> {
    const { code, text } = await this.run(ROOT, [...CHORALE, ...words]);
    expect(code, text).to.equal(0);
    return text;
  }

  async daemon(file: string, checkout = PROJECT): Promise<Lines> {
    const { err } = this.start(ROOT, [process.execPath, join(checkout, 'dist/core/cli/choraled.js'), '-f', '-c', file]);
    await err.find(/This node is within the primary component/);
    return err;
  }

  /** `library` is the checkout whose clients it uses, and `stream` the socket for `connect()`. */
  application(user: User, instance?: string, { library = PROJECT, stream = '' } = {}): Remote {
    const program = join(PROJECT, 'dist/spec-tests/system/access/application.js');
    const { child, out } = this.start(user, [process.execPath, program, JSON.stringify({ library, instance, stream })]);
    return async (work, argument) => {
      const from = out.all.length;
      child.stdin.write(`${JSON.stringify([work.toString(), argument])}\n`);
      return JSON.parse(await out.find(/./, from));
    };
  }

  async close(): Promise<void> {
    for (const { child } of this.children) child.kill('SIGKILL');
    await Promise.all(this.children.map(({ closed }) => closed));
    rmSync(this.directory, { recursive: true });
  }

  private launch(command: string, args: readonly string[]): Started {
    const child = spawn(command, args, { env: { PATH: process.env['PATH'], TMPDIR: '/run' } });
    const started = { child, closed: once(child, 'close'), out: new Lines(child.stdout), err: new Lines(child.stderr) };
    this.children.push(started);
    return started;
  }
}

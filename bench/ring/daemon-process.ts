import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { endOf, hasEnded } from '../../core/platform/child-end.js';
import { inCheckout } from '../checkout.js';
import type { Hosts } from './hosts.js';

const FORMING_MS = 20_000;
/** Additional time per node. */
const FORMING_NODE_MS = 1000;
/** The daemon of this build. */
const CHORALED = fileURLToPath(new URL('../../core/cli/choraled.js', import.meta.url));

const run = promisify(execFile);

export type System = 'chorale' | 'corosync';

export interface DaemonPlacement {
  /** Pins the daemon and the programs started beside it to this CPU. */
  readonly cpu?: number | undefined;
  /** The path of another build's choraled.js. */
  readonly choraled?: string | undefined;
  /** The shell commands that start a daemon with another command line. */
  readonly script?: readonly string[];
}

/** A daemon on a host, Chorale's or Debian's corosync, with a /run and a state directory of its own. */
export class DaemonProcess {
  private readonly child: ChildProcess;
  private readonly pinning: readonly string[];
  private log = '';
  private heard = (): void => undefined;

  constructor(
    hosts: Hosts,
    readonly system: System,
    readonly host: number,
    configuration: string,
    directory: string,
    { cpu, choraled = CHORALED, script: start }: DaemonPlacement = {},
  ) {
    this.pinning = cpu === undefined ? [] : ['taskset', '-c', `${cpu}`];
    const runDirectory = join(directory, 'run');
    const state = join(directory, 'state');
    mkdirSync(runDirectory, { recursive: true });
    mkdirSync(state, { recursive: true });
    const program = system === 'corosync' ? 'corosync' : `${process.execPath} ${choraled}`;
    const script = [
      `hostname n${host}`,
      `mount --bind ${runDirectory} /run`,
      `${inCheckout('spec-tests/support/lab/own-state')} ${state}`,
      // A killed daemon leaks its clients' shared memory; a private tmpfs disappears with the last process.
      'mount -t tmpfs tmpfs /dev/shm',
      // A system service lacks this variable, with which Node.js would read every certificate at start-up.
      'unset NODE_EXTRA_CA_CERTS',
      ...(start ?? [`exec ${program} -f -c ${configuration}`]),
    ].join('\n');
    const command = [...this.pinning, 'unshare', '-m', '--uts', 'bash', '--norc', '-ec', script];
    this.child = hosts.spawn(host, command, ['ignore', 'pipe', 'pipe']);
    for (const stream of [this.child.stdout!, this.child.stderr!]) {
      stream.on('data', (chunk: Buffer) => {
        this.log += chunk.toString();
        this.heard();
      });
    }
    this.child.on('close', () => this.heard());
  }

  get pid(): number {
    return this.child.pid!;
  }

  get ended(): boolean {
    return hasEnded(this.child);
  }

  /** Waits for a match in the log from offset `from`. Returns the match and the offset after it. */
  async says(pattern: RegExp, from: number, timeoutMs: number): Promise<{ match: RegExpExecArray; end: number }> {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const match = pattern.exec(this.log.slice(from));
      if (match !== null) return { match, end: from + match.index + match[0].length };
      const left = deadline - performance.now();
      if (this.ended || left < 0) {
        const what = this.ended ? 'ended' : 'was silent';
        throw new Error(`${this.system} on host ${this.host} ${what} before ${pattern}:\n${this.tail}`);
      }
      await Promise.race([delay(left), new Promise<void>((resolve) => (this.heard = resolve))]);
    }
  }

  /** Waits until the node is on a ring of `count` nodes and accepts clients. */
  onRingOf(count: number): Promise<void> {
    const isComplete = (text: string): boolean =>
      new RegExp(`^Nodes:\\s+${count}$`, 'm').test(text) && /^Quorate:\s+Yes$/m.test(text);
    return this.formed(count, ['corosync-quorumtool', '-s'], isComplete);
  }

  /** Repeats `command` until its output shows a ring of `count` nodes. */
  async formed(count: number, command: readonly string[], isComplete: (text: string) => boolean): Promise<void> {
    const deadline = performance.now() + FORMING_MS + count * FORMING_NODE_MS;
    for (;;) {
      if (isComplete(await this.exec(...command).catch((error: { stdout?: string }) => error.stdout ?? ''))) return;
      if (this.ended || performance.now() > deadline) {
        throw new Error(`${this.system} on host ${this.host} formed no ring of ${count}:\n${this.tail}`);
      }
      await delay(50);
    }
  }

  /** The last lines of its log. */
  get tail(): string {
    return this.log.split('\n').slice(-8).join('\n');
  }

  /** Runs a program in the node's namespaces and returns what it prints. */
  exec(...command: readonly string[]): Promise<string> {
    return this.execUntil({}, ...command);
  }

  /** Like `exec`, with a timeout in ms or an abort signal. */
  async execUntil(end: { timeout?: number; signal?: AbortSignal }, ...command: readonly string[]): Promise<string> {
    const { stdout } = await run('nsenter', this.entering(command), { killSignal: 'SIGKILL', ...end });
    return stdout;
  }

  /** Starts a program in the node's namespaces, with pipes; the child's process id is the program's. */
  spawn(...command: readonly string[]): ChildProcess {
    return spawn('nsenter', this.entering(command), { stdio: 'pipe' });
  }

  private entering(command: readonly string[]): string[] {
    return ['-t', `${this.pid}`, '-m', '-n', '--uts', ...this.pinning, ...command];
  }

  /** The number of tokens received so far, with a timestamp. */
  async tokens(): Promise<{ count: number; at: number }> {
    const count = await this.statistic('stats.srp.orf_token_rx');
    return { count, at: performance.now() };
  }

  /** A counter of cmap's `stats` map, which Chorale's daemon and Corosync's have alike. */
  async statistic(key: string): Promise<number> {
    const text = await this.exec('corosync-cmapctl', '-m', 'stats', '-g', key);
    return Number(/= (\d+)/.exec(text)![1]);
  }

  async exitCode(): Promise<number | null> {
    await endOf(this.child);
    return this.child.exitCode;
  }

  async end(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    if (!this.ended) this.child.kill(signal);
    await this.exitCode();
  }
}

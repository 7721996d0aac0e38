import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { attempt } from '../../../../core/base/errors.js';
import { hasEnded } from '../../../../core/platform/child-end.js';
import { namespaceOf } from '../../interop/lab.js';
import { Refusal } from '../../procedures/operator.js';
import { endOf, endProcess } from '../../../support/end-process.js';
import { OWN_STATE } from '../../../support/own-state.js';
import { eventually } from '../../../support/wait.js';

const DIST = resolve(import.meta.dirname, '../../../../dist');
export const TODAY = join(DIST, 'core/cli');
export const programOf = (name: string): string =>
  join(DIST, `spec-tests/system/procedures/daemons/programs/${name}.js`);

/** systemd's default `StartLimitBurst`. */
const DEVICE_STARTS = 5;

const execute = async (program: string, words: string): Promise<string> =>
  (await promisify(execFile)(program, words.split(' '))).stdout;

export interface HostOptions {
  readonly directory: string;
  readonly hasDevice: boolean;
  log(line: string): void;
}

/** A laboratory host with its own /etc/corosync, state directory and /run. It runs its daemons as their systemd units would. */
export class Host {
  readonly etc: string;
  readonly state: string;
  /** The folder with the installed `chorale` and `choraled`. */
  release = TODAY;
  private daemon: ChildProcess | undefined;
  private device: ChildProcess | undefined;
  private isOff = false;

  constructor(
    readonly id: number,
    private readonly options: HostOptions,
  ) {
    this.etc = join(options.directory, 'etc');
    this.state = join(options.directory, 'state');
    for (const name of ['etc', 'state', 'run/corosync-qdevice'])
      mkdirSync(join(options.directory, name), { recursive: true });
  }

  get isRunning(): boolean {
    return this.daemon !== undefined && !hasEnded(this.daemon);
  }

  /** Starts a program, and logs its output under `label`. */
  spawn(label: string, command: readonly string[], onLine?: (line: string) => void): ChildProcess {
    if (this.isOff) throw new Error(`host ${this.id} is off`);
    const script = `hostname n${this.id}; ${OWN_STATE} state
      mount --bind etc /etc/corosync; mount --bind run /run; exec "$@"`;
    const words = ['netns', 'exec', namespaceOf(this.id), 'unshare', '-m', '--uts', 'sh', '-ec', script, '-'];
    const child = spawn('ip', [...words, ...command], {
      cwd: this.options.directory,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on('line', (line) => {
        this.options.log(`${label}: ${line}`);
        onLine?.(line);
      });
    }
    return child;
  }

  /** Runs a Node.js program. Resolves with its output if it exits with 0. */
  async run(label: string, ...words: string[]): Promise<string> {
    const lines: string[] = [];
    const child = this.spawn(label, [process.execPath, ...words], (line) => lines.push(line));
    await endOf(child);
    if (child.exitCode === 0) return lines.join('\n');
    const text = `${label} on host ${this.id} has ended with ${child.exitCode ?? child.signalCode}:\n${lines.join('\n')}`;
    throw child.exitCode === 1 ? new Refusal(text) : new Error(text);
  }

  chorale(words: string): Promise<string> {
    this.options.log(`$ chorale ${words}`);
    return this.run(`chorale ${words.split(' ')[0]}`, join(this.release, 'chorale.js'), ...words.split(' '));
  }

  async start(): Promise<void> {
    this.options.log('$ start');
    let isReady = false;
    this.daemon = this.spawn('daemon', [process.execPath, join(this.release, 'choraled.js'), '-f'], (line) => {
      isReady ||= line.includes('Completed service synchronization');
    });
    await eventually(`the daemon of host ${this.id}`, () => isReady || !this.isRunning);
    if (!isReady) throw new Error(`the daemon of host ${this.id} has not started`);
    if (this.options.hasDevice) void this.superviseDevice();
  }

  /** @param isDeviceFirst the order of systemd, where corosync-qdevice requires the daemon. Otherwise it ends with the daemon. */
  async stop(isDeviceFirst: boolean): Promise<void> {
    this.options.log('$ stop');
    if (isDeviceFirst) await this.stopDevice();
    this.daemon!.kill('SIGTERM');
    await this.stopped();
  }

  async stopped(): Promise<void> {
    await endOf(this.daemon!);
    await this.stopDevice();
    const code = this.daemon!.exitCode ?? this.daemon!.signalCode;
    if (code !== 0) throw new Error(`the daemon of host ${this.id} has ended with ${code}`);
  }

  /** The link goes first, because a host without power closes no connection. */
  async powerOff(): Promise<void> {
    this.isOff = true;
    await execute('ip', `-n ${process.env['NETLAB']}-hub link set p0-${this.id} down`);
    const pids = (await execute('ip', `netns pids ${namespaceOf(this.id)}`)).match(/\d+/g) ?? [];
    // In a power cut, no process sees the end of another.
    for (const signal of ['SIGSTOP', 'SIGKILL'])
      for (const pid of pids) attempt(() => process.kill(Number(pid), signal));
    if (this.daemon !== undefined) await endOf(this.daemon);
  }

  /** Limits what the switch sends to this host. */
  async throttle(bytesPerSecond: number): Promise<void> {
    await this.qdisc('replace', `root tbf rate ${bytesPerSecond}bps burst 64k limit 4m`);
  }

  /** Resolves with the number of bytes that have passed the limit. */
  async unthrottle(): Promise<number> {
    const bytes = Number(/Sent (\d+)/.exec(await this.qdisc('show', 'root'))![1]);
    await this.qdisc('del', 'root');
    return bytes;
  }

  private qdisc(action: string, words: string): Promise<string> {
    return execute('tc', `-s -n ${process.env['NETLAB']}-hub qdisc ${action} dev p0-${this.id} ${words}`);
  }

  private async superviseDevice(): Promise<void> {
    for (let starts = 0; starts < DEVICE_STARTS && this.isRunning && !this.isOff; starts++) {
      const device = (this.device = this.spawn('qdevice', ['corosync-qdevice', '-f']));
      await endOf(device);
      this.options.log(`qdevice: has ended with ${device.exitCode ?? device.signalCode}`);
      if (device.killed || device.exitCode === 0) return;
    }
  }

  private async stopDevice(): Promise<void> {
    if (this.device !== undefined) await endProcess(this.device);
  }
}

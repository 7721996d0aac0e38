import { spawn, type ChildProcess } from 'node:child_process';
import { endProcess } from '../../support/end-process.js';
import { eventually } from '../../support/wait.js';
import { addressOf } from './lab-configuration.js';
import { namespaceOf, type Daemon } from './lab.js';

export type Algorithm = 'ffsplit' | 'lms';

/** Debian's corosync-qnetd on a host of the laboratory, and corosync-qdevice on the nodes. */
export class Arbiter {
  private readonly programs: ChildProcess[] = [];

  constructor(
    readonly host: number,
    private readonly algorithm: Algorithm,
  ) {}

  /** Lines of the quorum section of two nodes. */
  get section(): string[] {
    const net = ['net {', `host: ${addressOf(this.host)}`, `algorithm: ${this.algorithm}`, 'tls: off', '}'];
    return ['device {', 'model: net', 'votes: 1', ...net, '}'];
  }

  start(): void {
    const script = 'mount -t tmpfs none /run; mkdir /run/corosync-qnetd; exec corosync-qnetd -f -s off';
    this.run('ip', 'netns', 'exec', namespaceOf(this.host), 'unshare', '-m', 'bash', '--norc', '-ec', script);
  }

  /** corosync-qdevice reads its part of the configuration from the daemon's cmap, and ends with the daemon. */
  startDevice(daemon: Daemon): ChildProcess {
    const script = 'mkdir -p /run/corosync-qdevice && exec corosync-qdevice -f';
    return this.run('nsenter', '-t', `${daemon.pid}`, '-m', '-n', '--uts', 'bash', '--norc', '-ec', script);
  }

  async close(): Promise<void> {
    await Promise.all(this.programs.map((program) => endProcess(program, 'SIGKILL')));
  }

  private run(program: string, ...args: string[]): ChildProcess {
    const child = spawn(program, args, { stdio: 'ignore' });
    this.programs.push(child);
    return child;
  }
}

/** Waits until corosync-quorumtool says this of a node: votes of all, and whether they suffice. */
export async function voting(daemon: Daemon, total: number, quorate: boolean): Promise<void> {
  await eventually(
    `${total} votes ${quorate ? 'with' : 'without'} quorum at ${daemon.name}`,
    () => {
      const text = daemon.exec('corosync-quorumtool', '-s');
      return (
        new RegExp(`^Total votes:\\s+${total}$`, 'm').test(text) &&
        new RegExp(`^Quorate:\\s+${quorate ? 'Yes' : 'No'}$`, 'm').test(text)
      );
    },
    60_000,
  ).catch((error: Error) => {
    throw new Error(`${error.message}\n${daemon.exec('corosync-quorumtool', '-s')}`);
  });
}

import { execFileSync, spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { inCheckout } from '../checkout.js';

/** The hosts of a benchmark, one per node, numbered from 1. */
export interface Hosts {
  readonly kind: 'netlab' | 'loopback';
  /** The `bindnetaddr`. */
  readonly network: string;
  addressOf(host: number): string;
  /** Starts a program on a host; the child's process id is the program's. */
  spawn(host: number, command: readonly string[], stdio: StdioOptions): ChildProcess;
  close(): void;
}

/** Addresses 127.0.0.1, 127.0.0.2 ... of this machine's loopback interface. Needs nothing. */
export class LoopbackHosts implements Hosts {
  readonly kind = 'loopback';
  readonly network = '127.0.0.0';

  addressOf(host: number): string {
    return `127.0.0.${host}`;
  }

  spawn(_host: number, command: readonly string[], stdio: StdioOptions): ChildProcess {
    return spawn(command[0]!, command.slice(1), { stdio });
  }

  close(): void {
    // The loopback interface needs no cleanup.
  }
}

/** The laboratory's hosts: network namespaces on one bridge, made by `spec-tests/support/lab/netlab`. Needs root. */
export class NetlabHosts implements Hosts {
  readonly kind = 'netlab';
  readonly network = '10.77.0.0';
  readonly netlab: string;

  constructor(count: number) {
    this.netlab = inCheckout('spec-tests/support/lab/netlab');
    if (process.getuid?.() !== 0) {
      throw new Error('network namespaces need root: run this as root, or with --loopback (Chorale only)');
    }
    this.run('up', `${count}`);
  }

  addressOf(host: number): string {
    return `10.77.0.${host}`;
  }

  spawn(host: number, command: readonly string[], stdio: StdioOptions): ChildProcess {
    return spawn(this.netlab, ['exec', `${host}`, ...command], { stdio });
  }

  close(): void {
    this.run('down');
  }

  private run(...words: string[]): void {
    execFileSync(this.netlab, words, { stdio: ['ignore', 'ignore', 'inherit'] });
  }
}

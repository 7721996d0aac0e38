import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { Lines } from '../../../cli/lines.js';

const CHECKOUT = fileURLToPath(new URL('../../../../../', import.meta.url));

export interface ContainerOptions {
  /** The directories of the host, by their places below /run. */
  readonly mounts?: Readonly<Record<string, string>>;
  /** Options of `setpriv`. Default: root. */
  readonly user?: readonly string[];
  /** The resource that the container shares with the host. */
  readonly shares?: 'network' | '/dev/shm';
  /** More options of `unshare`. */
  readonly unshare?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
}

/** Node.js in its own network, mount and PID namespaces, with its own /run and /dev/shm. */
export class Container {
  readonly child;
  readonly out: Lines;
  readonly err: Lines;
  readonly closed: Promise<number | null>;

  constructor(args: readonly string[], { mounts = {}, user = [], shares, unshare = [], env }: ContainerOptions) {
    const script = [
      'mount -t tmpfs -o mode=755 none /run',
      ...(shares === '/dev/shm' ? [] : ['mount -t tmpfs none /dev/shm']),
      ...Object.entries(mounts).map(([to, from]) => `mkdir -p ${to}; mount --bind -o ro ${from} ${to}`),
      'exec setpriv "$@"',
    ].join('; ');
    const namespaces = [
      '--mount-proc',
      '--pid',
      '--kill-child',
      ...(shares === 'network' ? [] : ['--net']),
      ...unshare,
    ];
    this.child = spawn('unshare', [...namespaces, 'sh', '-ec', script, 'sh', ...user, process.execPath, ...args], {
      cwd: CHECKOUT,
      env: { PATH: process.env['PATH'], NO_COLOR: '1', ...env },
    });
    this.out = new Lines(this.child.stdout);
    this.err = new Lines(this.child.stderr);
    this.closed = once(this.child, 'close').then(([code]) => code as number | null);
  }

  /** All output, when the program has ended. */
  async result(): Promise<string> {
    await this.closed;
    return this.out.text + this.err.text;
  }

  async kill(): Promise<void> {
    this.child.kill('SIGKILL');
    await this.closed;
  }
}

/** The arguments of Node.js for a program that has `connect`, and prints the code and message of an error. */
export function program(code: string): string[] {
  const text = `import { connect } from 'chorale';
    try { ${code} } catch (error) { console.log(error.code + ': ' + error.message); }`;
  return ['--input-type=module', '--eval', text];
}

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { servicesOf, type Entry, type ProgramLog } from './history.js';
import { now, type ProgramArguments } from './writing.js';

/** Built, as the daemons are: while a cluster is under faults nobody should wait for a compiler. */
const PROGRAMS = fileURLToPath(new URL('../../../dist/spec-tests/', import.meta.url));

/** A client program in a process of its own, and what it wrote. */
export class ClientProcess {
  readonly log: ProgramLog & { entries: Entry[]; killed?: number };
  private readonly child: ChildProcess;
  private rest = '';

  /** @param prefix a command that executes the program, such as one that enters a host */
  constructor(options: ProgramArguments, program = 'system/faults/program.js', prefix: readonly string[] = []) {
    this.log = { node: options.node, program: `client ${options.number}`, entries: [] };
    const [command, ...words] = [...prefix, process.execPath, PROGRAMS + program, JSON.stringify(options)];
    this.child = spawn(command!, words, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.child.stdout!.on('data', (chunk: Buffer) => {
      const lines = (this.rest + chunk.toString()).split('\n');
      this.rest = lines.pop()!;
      for (const line of lines) this.log.entries.push(JSON.parse(line) as Entry);
    });
  }

  get pid(): number {
    return this.child.pid!;
  }

  get isKilled(): boolean {
    return this.log.killed !== undefined;
  }

  /** After `quiet`: no request of the program is under way any more. */
  get isIdle(): boolean {
    const idle = this.log.entries.flatMap((entry) => (entry.is === 'idle' ? [entry.service] : []));
    return servicesOf(this.log).every((service) => service === 'quorum' || idle.includes(service));
  }

  isServedSince(from: number): boolean {
    return servicesOf(this.log).every((service) =>
      this.log.entries.some((entry) => entry.is === 'served' && entry.service === service && entry.from >= from),
    );
  }

  signal(name: NodeJS.Signals): void {
    this.child.kill(name);
  }

  allowKeys(count: number): void {
    this.child.stdin!.write(`${count}\n`);
  }

  /** Makes the program stop writing and sending. */
  quiet(): void {
    this.child.stdin!.write('quiet\n');
  }

  async kill(): Promise<void> {
    if (this.isKilled) return;
    this.log.killed = now();
    this.signal('SIGKILL');
    if (!this.child.stdout!.closed) await once(this.child, 'close');
  }
}

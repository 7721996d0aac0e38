import { expect } from 'chai';
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { reservePort } from '../../core/platform/free-port.js';
import { endProcess } from './end-process.js';
import { programFile, readmeCommand } from './program-file.js';

const ROOT = resolve(import.meta.dirname, '../..');
/** The examples' own value suits an idle machine. Here a short stall would cause a failover that no test expects. */
const HOST_TIMEOUT_MS = 3000;

/** A process of an example, and what it has printed so far. */
export class ExampleProcess {
  text = '';
  private closed = false;
  private heard = (): void => undefined;

  constructor(private readonly child: ChildProcess) {
    const take = (chunk: Buffer): void => {
      this.text += chunk.toString();
      this.heard();
    };
    child.stdout!.on('data', take);
    child.stderr!.on('data', take);
    child.on('close', () => {
      this.closed = true;
      this.heard();
    });
  }

  /** Waits until it has printed this. */
  async says(pattern: RegExp): Promise<void> {
    while (!pattern.test(this.text)) {
      if (this.closed) throw new Error(`it ended before ${pattern}: ${this.text}`);
      await new Promise<void>((resolve) => (this.heard = resolve));
    }
  }

  /** Waits for the process to exit, and returns its output. */
  async output(): Promise<string> {
    while (!this.closed) await new Promise<void>((resolve) => (this.heard = resolve));
    return this.text.trim();
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    await endProcess(this.child, signal);
  }
}

/** Runs the commands of an example's README from the sources instead of the build. */
export class ExampleRun {
  /** The commands of the shell blocks in order, each with the output that its comment predicts. */
  readonly commands: readonly { readonly command: string; readonly output: string | undefined }[];
  private readonly directory: string;
  private readonly ports = new Map<string, number>();
  private readonly processes: ExampleProcess[] = [];

  constructor(private readonly name: string) {
    const example = join(ROOT, 'examples', name);
    const readme = readFileSync(join(example, 'README.md'), 'utf8');
    this.commands = [...readme.matchAll(/```sh\n([^]*?)```/g)]
      .flatMap((block) => block[1]!.trim().split('\n'))
      .map((line) => line.split(/\s+#\s+/))
      .map(([command, output]) => ({ command: command!, output }))
      .filter(({ command }) => !command.startsWith('mkdir'));
    this.directory = mkdtempSync(join(tmpdir(), `${name}-`));
    mkdirSync(join(this.directory, 'state'));
    const config = readFileSync(join(example, 'corosync.conf'), 'utf8');
    expect(config).to.contain(`/tmp/${name}-example`);
    const own = config
      .replace(`/tmp/${name}-example`, join(this.directory, 'state'))
      .replace(`../../dist/examples/${name}/index.js`, programFile(join(example, 'index.ts')).at(-1)!)
      .replace(/host_timeout: \d+/, `host_timeout: ${HOST_TIMEOUT_MS}`)
      .replace(/mcastport: \d+/, `mcastport: ${reservePort()}`);
    this.copyApplications(example);
    // Real-time daemons that start together would starve those of parallel tests, whose leases then expire.
    const priority = 'system {\nsched_rr: no\n}\n';
    writeFileSync(join(this.directory, 'corosync.conf'), `${own}\n${priority}`);
  }

  /** Maps an example's port to one that does not collide with parallel tests. */
  port(documented: string): string {
    if (!this.ports.has(documented)) this.ports.set(documented, reservePort());
    return `${this.ports.get(documented)}`;
  }

  /** Copies the AMF application files, replacing each built program by its source. */
  private copyApplications(example: string): void {
    const file = join(example, 'amf.json');
    if (!existsSync(file)) return;
    const program = `node ../../dist/examples/${this.name}/main.js`;
    const text = readFileSync(file, 'utf8');
    expect(text).to.contain(program);
    const command = [process.execPath, ...programFile(join(example, 'main.ts'))].join(' ');
    const own = text
      .replace(program, command)
      .replace(/"port": (\d+)/, (_, port: string) => `"port": ${this.port(port)}`);
    writeFileSync(join(this.directory, 'amf.json'), own);
  }

  start(command: string): ExampleProcess {
    const { name } = this;
    const own = command.replace(`examples/${name}/corosync.conf`, join(this.directory, 'corosync.conf'));
    const child = spawn(process.execPath, readmeCommand(own), {
      cwd: ROOT,
      env: { ...process.env, CHORALE_RUN_DIR: join(this.directory, 'run') },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const started = new ExampleProcess(child);
    this.processes.push(started);
    return started;
  }

  async close(): Promise<void> {
    for (const process of this.processes) await process.end('SIGKILL');
    rmSync(this.directory, { recursive: true });
  }
}

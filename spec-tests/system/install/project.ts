import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { expect } from 'chai';
import { Lines } from '../../core/cli/lines.js';
import type { Finished, Running } from '../../core/cli/processes.js';

const CHECKOUT = resolve(import.meta.dirname, '../../..');
const ESBUILD_BINARY = createRequire(import.meta.url).resolve(`@esbuild/linux-${process.arch}/bin/esbuild`);

/** The environment of a system that is not Linux. Only the program of esbuild has to be this machine's. */
export const WITHOUT_ADDONS = {
  NODE_OPTIONS: `--require ${resolve(import.meta.dirname, '../../support/without-addons.cjs')}`,
  ESBUILD_BINARY_PATH: ESBUILD_BINARY,
};

export interface Started {
  readonly child: Running;
  readonly out: Lines;
  readonly err: Lines;
  readonly finished: Promise<Finished>;
}

/** A user's folder in which the package is installed. */
export class Project {
  readonly folder = mkdtempSync(join(tmpdir(), 'chorale-'));
  env: NodeJS.ProcessEnv = {};
  /** The words that start each program. */
  programs: Record<string, readonly string[]> = { node: [process.execPath], chorale: ['node_modules/.bin/chorale'] };
  private readonly started: Started[] = [];

  constructor() {
    this.write('package.json', '{ "private": true, "type": "module" }');
    mkdirSync(join(this.folder, 'tmp'));
  }

  /** Installs this checkout, and some of its packages, as symbolic links. */
  link(...packages: string[]): void {
    for (const name of ['chorale', ...packages]) {
      const link = join(this.folder, 'node_modules', name);
      mkdirSync(dirname(link), { recursive: true });
      symlinkSync(name === 'chorale' ? CHECKOUT : join(CHECKOUT, 'node_modules', name), link);
    }
    this.programs['chorale'] = [process.execPath, join(CHECKOUT, 'dist/core/cli/chorale.js')];
    this.programs['tsc'] = [process.execPath, join(CHECKOUT, 'node_modules/typescript-native/bin/tsc')];
  }

  /** As an editor saves a file. */
  write(file: string, text: string): void {
    writeFileSync(join(this.folder, 'new'), text);
    renameSync(join(this.folder, 'new'), join(this.folder, file));
  }

  get temporaryFiles(): string[] {
    return readdirSync(join(this.folder, 'tmp'));
  }

  start(program: string, ...args: string[]): Started {
    const [file, ...words] = this.programs[program] ?? [program];
    const own = { CHORALE_RUN_DIR: join(this.folder, 'run'), TMPDIR: join(this.folder, 'tmp'), NO_COLOR: '1' };
    const env = { ...process.env, NODE_OPTIONS: '', ...own, ...this.env };
    const child = spawn(file!, [...words, ...args], { cwd: this.folder, env, detached: true });
    const [out, err] = [new Lines(child.stdout), new Lines(child.stderr)];
    const finished = once(child, 'close').then(([code]) => ({ code, stdout: out.text, stderr: err.text }));
    this.started.push({ child, out, err, finished });
    return this.started.at(-1)!;
  }

  run(program: string, ...args: string[]): Promise<Finished> {
    const { child, finished } = this.start(program, ...args);
    child.stdin.end();
    return finished;
  }

  /** The output of a program that has to succeed. */
  async output(program: string, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(program, ...args);
    expect(code, `${program} ${args.join(' ')}: ${stdout}\n${stderr}`).to.equal(0);
    return stdout.trim();
  }

  script(text: string): Promise<string> {
    this.write('script.js', text);
    return this.output('node', 'script.js');
  }

  /** Resolves when the development node is ready. */
  async develop(...args: string[]): Promise<Started> {
    const dev = this.start('chorale', 'dev', ...args);
    await dev.out.find(/is ready/).catch(() => expect.fail(dev.err.text));
    return dev;
  }

  async close(): Promise<void> {
    for (const { child } of this.started)
      if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid!, 'SIGKILL');
    await Promise.allSettled(this.started.map(({ finished }) => finished));
    rmSync(this.folder, { recursive: true });
  }
}

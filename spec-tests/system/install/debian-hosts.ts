import { execFile, spawn } from 'node:child_process';
import { chmodSync, cpSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { attempt } from '../../../core/base/errors.js';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';
import { builtFrom, contentsOf } from '../../support/build-cache.js';

const CHECKOUT = resolve(import.meta.dirname, '../../..');
const run = promisify(execFile);

/** Tells lintian that the tests' package is not compressed. */
export const UNCOMPRESSED =
  '--suppress-tags=uses-no-compression-for-control-tarball,uses-no-compression-for-data-tarball';

/** The blocks below a heading of a page, as somebody copies them from there. */
export function blocksOf(page: string, heading: string): string[] {
  const text = readFileSync(resolve(import.meta.dirname, '../../../docs', page), 'utf8');
  const [, section] = text.split(new RegExp(`^#+ ${heading}\n`, 'm'));
  expect(section, `"${heading}" in ${page}`).not.to.equal(undefined);
  const blocks = section!.split('\n## ')[0]!.matchAll(/^( *)```(?:sh)?\n([^]*?)\n *```$/gm);
  return [...blocks].map(([, indent, block]) => block!.replaceAll(new RegExp(`^${indent}`, 'gm'), ''));
}

/** Hosts with a Debian of their own and its systemd, where the commands of a page run as they are written. */
export class DebianHosts {
  /** The folder that the hosts have, read-only, as /mnt. */
  readonly files = mkdtempSync(join(tmpdir(), 'chorale-debian-'));
  /** The folder that all hosts have as /srv, like a network file system. */
  readonly shared = mkdtempSync(join(tmpdir(), 'chorale-shared-'));
  private readonly env: NodeJS.ProcessEnv;

  /** `root` returns the folder with their system; / is a copy of this machine's. `buildEnv` has variables for the package's build. */
  constructor(
    private readonly hosts: readonly number[],
    private readonly root = (): string => '/',
    private readonly buildEnv: NodeJS.ProcessEnv = {},
  ) {
    chmodSync(this.shared, 0o755);
    const folders = { DEBIAN_LAB_FILES: this.files, DEBIAN_LAB_SHARED: this.shared };
    // Compressing the runtime would take a minute.
    this.env = { ...process.env, ...folders, DPKG_DEB_COMPRESSOR_TYPE: 'none', ...buildEnv };
  }

  /** Builds the Debian package from what `npm run build` has made, and boots the hosts; the package is in their /mnt. */
  async start(booted = this.hosts): Promise<void> {
    const pack = ['pack', '--ignore-scripts', '--silent', '--pack-destination', this.files];
    await run('npm', pack, { cwd: CHECKOUT });
    this.addPackage(1);
    execFileSync(join(CHECKOUT, 'spec-tests/support/lab/netlab'), ['up', `${this.hosts.length}`, '1500', '2']);
    await this.boot(...booted);
  }

  /** Quicker than `start`, for copies of this machine: their /mnt is the built checkout, whose programs and unit they have installed. */
  async startWithCheckout(booted = this.hosts): Promise<void> {
    this.env['DEBIAN_LAB_FILES'] = CHECKOUT;
    execFileSync(join(CHECKOUT, 'spec-tests/support/lab/netlab'), ['up', `${this.hosts.length}`, '1500', '2']);
    await this.boot(...booted);
    const script = `ln -s ${process.execPath} /usr/local/sbin/node && cp /mnt/packaging/systemd/choraled.service /usr/lib/systemd/system &&
      for name in chorale choraled; do ln -sf /mnt/dist/core/cli/$name.js /usr/bin/$name; done`;
    await Promise.all(booted.map((host) => this.exec(host, script)));
  }

  get packageFile(): string {
    return join(
      this.files,
      readdirSync(this.files).find((name) => name.endsWith('.deb'))!,
    );
  }

  /** The package once more, as of a later version. */
  packageAgain(revision: number): void {
    rmSync(this.packageFile);
    this.addPackage(revision);
  }

  private addPackage(revision: number): void {
    const tarball = join(
      this.files,
      readdirSync(this.files).find((name) => name.endsWith('.tgz'))!,
    );
    const env = { ...this.env, REVISION: `${revision}` };
    const inputs = [
      JSON.stringify([revision, this.buildEnv, this.env['NODE_RUNTIME'], process.version]),
      ...[tarball, 'packaging/debian', 'package-lock.json'].flatMap((path) => contentsOf(resolve(CHECKOUT, path))),
    ];
    const built = builtFrom('debian-package', inputs, (cwd) => {
      execFileSync(join(CHECKOUT, 'packaging/debian/build'), [tarball], { cwd, env, stdio: 'pipe', timeout: 900_000 });
      return cwd;
    });
    cpSync(built, this.files, { recursive: true });
  }

  /** Machines that know nothing of what those before them had on their disks. */
  async boot(...hosts: number[]): Promise<void> {
    await this.lab('start', this.root(), ...hosts.map(String));
  }

  /** Shuts them down, and boots them with their files and all enabled services. */
  async restart(...hosts: number[]): Promise<void> {
    await this.lab('restart', ...hosts.map(String));
  }

  /** As if their power had failed. */
  async powerOff(...hosts: number[]): Promise<void> {
    await this.lab('stop', ...hosts.map(String));
  }

  /** Unlike `powerOff`, it keeps their files for `restorePower`. */
  async cutPower(...hosts: number[]): Promise<void> {
    await this.lab('off', ...hosts.map(String));
  }

  /** Returns when they have begun to boot, with all enabled services. */
  async restorePower(...hosts: number[]): Promise<void> {
    await this.lab('on', ...hosts.map(String));
  }

  /** Writes a file on a host; the text has no apostrophe. */
  async write(host: number, path: string, text: string): Promise<void> {
    await this.exec(host, `printf %s '${text}' > ${path}`);
  }

  /** Runs a line of a shell on a host; what it printed. Throws if it fails. */
  async exec(host: number, line: string): Promise<string> {
    try {
      return (await this.lab('exec', `${host}`, line)).stdout;
    } catch (error) {
      const { stdout, stderr, code, signal } = error as {
        stdout: string;
        stderr: string;
        code?: number;
        signal?: string;
      };
      const message = `n${host}# ${line}\n${stdout}${stderr}(ended with ${signal ?? code})`;
      throw this.withJournal(host, new Error(message, { cause: error }));
    }
  }

  /** Starts a line of a shell, which ends with the host at the latest, and returns its output. */
  spawn(host: number, line: string): Readable {
    const words = ['exec', `${host}`, line];
    return spawn(join(CHECKOUT, 'spec-tests/support/lab/debian'), words, { stdio: ['ignore', 'pipe', 'ignore'] })
      .stdout;
  }

  /** Runs the lines of a page's block, and waits for what the page says that they show. */
  async follow(host: number, block: string): Promise<void> {
    for (const line of block.split('\n')) {
      const [, command, shows] = /^(.*?)(?:\s+# (?:shows: (.*)|.*))?$/.exec(line)!;
      if (shows === undefined) await this.exec(host, command!);
      else await this.untilShown(host, command!, shows);
    }
  }

  async untilShown(host: number, command: string, text: string, limitMs?: number): Promise<void> {
    let last = '';
    // A command may end with an exit code that says how the node is.
    const shown = async (): Promise<boolean> => {
      last = await this.exec(host, command).catch((error: Error) => error.message);
      return last.includes(text);
    };
    await eventually(`"${text}" of "${command}" on n${host}`, shown, limitMs).catch((error: Error) => {
      throw this.withJournal(host, new Error(`${error.message}; it showed\n${last}`));
    });
  }

  async close(): Promise<void> {
    await this.powerOff(...this.hosts);
    execFileSync(join(CHECKOUT, 'spec-tests/support/lab/netlab'), ['down']);
    for (const folder of [this.files, this.shared]) rmSync(folder, { recursive: true });
  }

  /**
   * Appends the tail of the host's journal to the error's stack when that is first read. Mocha reads it before the `after` hooks
   * stop the host, and callers that poll never read it.
   */
  private withJournal(host: number, error: Error): Error {
    const { stack } = error;
    const journal = (): string => {
      const words = ['exec', `${host}`, 'journalctl --no-pager -o short-precise -n 60'];
      const options = { env: this.env, encoding: 'utf8', stdio: 'pipe', timeout: 20_000 } as const;
      return (
        attempt(() => execFileSync(join(CHECKOUT, 'spec-tests/support/lab/debian'), words, options)) ?? '(unreadable)'
      );
    };
    let report: string | undefined;
    return Object.defineProperty(error, 'stack', {
      get: () => (report ??= `${stack}\nThe journal of n${host} ends with:\n${journal()}`),
      set: (text: string) => {
        report = text;
      },
    });
  }

  private lab(...words: string[]): Promise<{ stdout: string; stderr: string }> {
    return run(join(CHECKOUT, 'spec-tests/support/lab/debian'), words, { env: this.env, encoding: 'utf8' });
  }
}

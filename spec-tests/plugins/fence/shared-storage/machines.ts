import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import type { FenceStatus } from '../../../../plugins/fence/client.js';
import { eventually } from '../../../support/wait.js';

const CHECKOUT = resolve(import.meta.dirname, '../../../..');
const SCRIPT = join(CHECKOUT, 'spec-tests/support/lab/storage-machines');
/** An emulated machine on a busy host is about fifty times slower than the host. */
const PATIENCE_MS = 900_000;

export const TOKEN_MS = 20_000;
export const CONSENSUS_MS = 24_000;

export interface Outcome {
  readonly code: number;
  readonly output: string;
}

/** The machines of spec-tests/support/lab/storage-machines, with the commands of this checkout. */
export class Machines {
  private readonly lab = process.env['STORAGE_LAB'] ?? mkdtempSync(join(tmpdir(), 'chorale-storage-'));

  constructor(
    readonly ids: readonly number[],
    private readonly variables: Readonly<Record<string, string>> = {},
  ) {}

  async up(): Promise<void> {
    await this.control('up', `${this.ids.length}`);
    await this.onAll(INSTALL);
  }

  /** Keeps the logs if STORAGE_LAB names their folder. */
  async down(): Promise<void> {
    await this.control('down');
    if (process.env['STORAGE_LAB'] === undefined) rmSync(this.lab, { recursive: true, force: true });
  }

  async switchOn(id: number): Promise<void> {
    await this.control('on', `${id}`);
    await this.on(id, INSTALL);
  }

  async control(...args: string[]): Promise<string> {
    const { code, output } = await this.call(args);
    expect(code, `${args.join(' ')}\n${output}`).to.equal(0);
    return output;
  }

  /** Runs a script, all of whose commands must succeed. Resolves to its output. */
  on(id: number, script: string): Promise<string> {
    return this.control('exec', `${id}`, `set -e\n${script}`);
  }

  onAll(script: string): Promise<string[]> {
    return Promise.all(this.ids.map((id) => this.on(id, script)));
  }

  attempt(id: number, script: string): Promise<Outcome> {
    return this.call(['exec', `${id}`, script]);
  }

  isOn(id: number): boolean {
    const [pid] = readFileSync(join(this.lab, `n${id}.pid`), 'utf8').split(' ');
    try {
      return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
    } catch {
      return false;
    }
  }

  /** The path, on this host, of a file in /mnt/share. */
  shared(name: string): string {
    return join(this.lab, 'share', name);
  }

  read(name: string): string {
    return existsSync(this.shared(name)) ? readFileSync(this.shared(name), 'utf8') : '';
  }

  write(name: string, text: string): void {
    writeFileSync(this.shared(name), text);
  }

  /** Each use of the power switch. */
  get switchings(): string[] {
    return this.read('switch.log').split('\n').filter(Boolean);
  }

  until<T>(what: string, holds: () => T | undefined | false | Promise<T | undefined | false>): Promise<T> {
    return eventually(what, holds, PATIENCE_MS);
  }

  /** Starts choraled with a file of /mnt/share, and waits for quorum. Its log is `nI.chorale`, and its pid is in /run/chorale.pid. */
  async startChorale(id: number, file: string): Promise<void> {
    await this.launch(
      id,
      `install -m 600 /mnt/share/${file} /etc/corosync/
      choraled -f -c /etc/corosync/${file} >> /mnt/share/n${id}.chorale 2>&1 &
      echo $! > /run/chorale.pid`,
      `n${id}.chorale`,
      /within the primary component[^]*Completed service synchronization/,
    );
  }

  /** Runs a script that starts a daemon, and waits until the new part of its log matches. Polling inside a machine would slow it down. */
  async launch(id: number, script: string, log: string, ready: RegExp): Promise<void> {
    const known = this.read(log).length;
    const added = (): string => this.read(log).slice(known);
    await this.on(id, script);
    await this.until(`${ready} in ${log}`, () => ready.test(added())).catch((error: Error) => {
      throw new Error(`${error.message}:\n${added()}`);
    });
  }

  async fenceStatus(id: number): Promise<FenceStatus> {
    return JSON.parse(await this.on(id, 'chorale --timeout 120 fence status --json || [ $? = 4 ]')) as FenceStatus;
  }

  private call(args: string[]): Promise<Outcome> {
    return new Promise((done) => {
      execFile(
        SCRIPT,
        args,
        { env: { ...process.env, ...this.variables, STORAGE_LAB: this.lab } },
        (error, stdout, stderr) =>
          done({ code: error === null ? 0 : Number(error.code ?? 1), output: stdout + stderr }),
      );
    });
  }
}

const INSTALL = `cd /usr/local/bin
  [ '${process.execPath}' -ef node ] || ln -sf '${process.execPath}' node
  for name in chorale choraled; do ln -sf '${CHECKOUT}'/dist/core/cli/$name.js $name; done
  ln -sf '${CHECKOUT}/packaging/dlm/dlm_chorale' .`;

/** A corosync.conf with the fence service. `votes` has those of each node. */
export function corosyncConf(votes: readonly number[], fencing: string, quorum = ''): string {
  const nodes = votes.map(
    (count, at) =>
      `node {\nnodeid: ${at + 1}\nname: n${at + 1}\nring0_addr: 10.79.0.${at + 1}\nquorum_votes: ${count}\n}`,
  );
  return `totem {\nversion: 2\ncluster_name: san\nsecauth: off\ntoken: ${TOKEN_MS}\ntoken_coefficient: 0\nconsensus: ${CONSENSUS_MS}\nhost_timeout: 0\n}
system {\nrehearsal: no\nsched_rr: no\n}
logging {\nto_stderr: yes\nto_syslog: no\ntimestamp: on\n}
quorum {\nprovider: corosync_votequorum\n${quorum}\n}
nodelist {\n${nodes.join('\n')}\n}
service {\nname: chorale/fence\n}
fencing {\n${fencing}\n}
`;
}

/** A script that sends SIGTERM to the process in a pid file, and waits for its end. */
export const terminate = (pidFile: string): string =>
  `pid=$(cat ${pidFile}); kill $pid; while grep -qs '^State:.[^Z]' /proc/$pid/status; do sleep 1; done`;

import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  accessSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { ControlClient } from '../../../core/client/control-client.js';
import { hasEnded } from '../../../core/platform/child-end.js';
import { builtFrom, contentsOf } from '../../support/build-cache.js';
import { OWN_STATE } from '../../support/own-state.js';
import { programFile } from '../../support/program-file.js';
import { eventually } from '../../support/wait.js';
import { configurationText, type ClusterSettings } from './lab-configuration.js';
import { execFileSync } from '../../support/commands.js';

/**
 * The laboratory of the interoperability tests: hosts that are network namespaces (../../support/lab/netlab), and on each a
 * real process, Chorale's daemon or Debian's corosync, with a /run and a state directory of its own.
 */

const CHECKOUT = fileURLToPath(new URL('../../../', import.meta.url));
const NETLAB = join(CHECKOUT, 'spec-tests/support/lab/netlab');
// Laboratories with different names run side by side: each process of the test run has one.
process.env['NETLAB'] ??= `nl${process.env['MOCHA_WORKER_ID'] ?? ''}`;

/** The name of the network namespace that is a host. */
export function namespaceOf(host: number): string {
  return `${process.env['NETLAB']}-n${host}`;
}

const CHORALED = process.env['CHORALED'] ?? join(CHECKOUT, 'dist/core/cli/choraled.js');

/** Corosync's client libraries, which the test programs link. */
const LIBRARIES = ['cfg', 'cmap', 'cpg', 'quorum', 'sam', 'votequorum'];

/** The missing prerequisite of these tests, or undefined. */
function missing(): string | undefined {
  if (process.getuid?.() !== 0) return 'root';
  for (const [what, path] of [
    ["Debian's corosync package", '/usr/sbin/corosync'],
    ['iproute2', '/usr/sbin/ip'],
    ['nftables', '/usr/sbin/nft'],
    ...LIBRARIES.map((name) => [`lib${name}-dev`, `/usr/include/corosync/${name}.h`] as const),
    ['the built daemon (npm run build)', CHORALED],
  ] as const) {
    try {
      accessSync(path);
    } catch {
      return what;
    }
  }
  return undefined;
}

/** Skips the suite where the machine lacks what it needs; in CI that is a failure. */
export function needsLab(suite: Mocha.Suite): void {
  const lack = missing();
  if (lack === undefined) return;
  if (process.env['CI']) throw new Error(`the interoperability tests need ${lack}: see .ci/run`);
  suite.title += ` (skipped: needs ${lack})`;
  // Later hooks would fail without the tests' setup.
  suite.pending = true;
}

export type Kind = 'chorale' | 'corosync';

/** A process's output lines, which can be awaited. */
class Lines {
  private readonly listeners = new Set<(line: string) => void>();
  private readonly lines: string[] = [];
  private rest = '';

  add(chunk: Buffer | string): void {
    const parts = (this.rest + chunk.toString()).split('\n');
    this.rest = parts.pop()!;
    this.lines.push(...parts);
    for (const line of parts) for (const listener of this.listeners) listener(line);
  }

  /** Resolves as soon as a matching line is written, or when `signal` aborts. */
  next(pattern: RegExp, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        this.listeners.delete(listener);
        resolve();
      };
      const listener = (line: string): void => (pattern.test(line) ? done() : undefined);
      this.listeners.add(listener);
      signal.addEventListener('abort', done);
    });
  }

  get count(): number {
    return this.lines.length;
  }

  get text(): string {
    return this.lines.join('\n');
  }

  since(from: number): readonly string[] {
    return this.lines.slice(from);
  }

  async find(pattern: RegExp, from: number, who: string, patienceMs?: number): Promise<string> {
    return eventually(
      `a line ${pattern} of ${who}; its last lines:\n${this.lines.slice(-15).join('\n')}`,
      () => this.lines.slice(from).find((line) => pattern.test(line)),
      patienceMs,
    ).catch((error: Error) => {
      throw new Error(`${error.message}\n${this.lines.slice(-15).join('\n')}`);
    });
  }
}

interface Membership {
  readonly ring: string;
  readonly members: readonly number[];
}

/** A daemon on a host. */
export class Daemon {
  readonly output = new Lines();
  /** Added to this process's environment. */
  environment: Readonly<Record<string, string>> = {};
  /** Its own configuration file; by default the shared one. */
  configuration: string | undefined;
  /** Chorale's daemon; by default this checkout's. */
  program = CHORALED;
  private child: ChildProcess | undefined;
  /** The number of output lines before the current process started. */
  private startedAt = 0;

  constructor(
    readonly lab: Lab,
    readonly host: number,
    readonly kind: Kind,
    private readonly directory: string,
  ) {}

  start(): this {
    const run = join(this.directory, 'run');
    const state = join(this.directory, 'state');
    mkdirSync(run, { recursive: true });
    mkdirSync(state, { recursive: true });
    const program =
      this.kind === 'corosync'
        ? 'exec corosync'
        : `CHORALE_RUN_DIR=/run/${this.runName} exec ${process.execPath} ${process.env['CHORALED_ARGS'] ?? ''} ${this.program}`;
    const script = [
      `hostname n${this.host}`,
      `mount --bind ${run} /run`,
      `${OWN_STATE} ${state}`,
      `${program} -f -c ${this.configuration ?? this.lab.configuration}`,
    ].join('\n');
    const child = spawn(NETLAB, ['exec', `${this.host}`, 'unshare', '-m', '--uts', 'bash', '--norc', '-ec', script], {
      env: { ...process.env, ...this.environment },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    child.stdout.on('data', (chunk: Buffer) => this.output.add(chunk));
    child.stderr.on('data', (chunk: Buffer) => this.output.add(chunk));
    this.child = child;
    this.startedAt = this.output.count;
    return this;
  }

  get running(): boolean {
    return this.child !== undefined && this.child.exitCode === null && this.child.signalCode === null;
  }

  get pid(): number {
    return this.child!.pid!;
  }

  signal(name: NodeJS.Signals): void {
    if (this.running) this.child!.kill(name);
  }

  /** Waits for the process to exit. Returns its exit code, or null after a signal. */
  async ended(): Promise<number | null> {
    // A killed daemon's process helper keeps the pipe open, and a test may have stopped it.
    await eventually(`the end of ${this.name}`, () => this.child!.signalCode === 'SIGKILL' || hasEnded(this.child!));
    return this.child!.exitCode;
  }

  async stop(): Promise<number | null> {
    this.signal('SIGTERM');
    return this.ended();
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL');
    await this.ended();
  }

  get name(): string {
    return `${this.kind} on host ${this.host}`;
  }

  /** Runs a command on the host, in the daemon's namespaces, and returns its output whatever its status. */
  exec(...command: string[]): string {
    try {
      return execFileSync('nsenter', ['-t', `${this.pid}`, '-m', '-n', '--uts', ...command], {
        encoding: 'utf8',
        stdio: ['ignore', 'pipe', 'pipe'],
      });
    } catch (error) {
      return `${(error as { stdout?: string }).stdout ?? ''}`;
    }
  }

  /** The ring this node is on, once it is synchronized there. */
  membership(): Promise<Membership | undefined> {
    return this.kind === 'corosync' ? Promise.resolve(this.corosyncMembership()) : this.choraleMembership();
  }

  /** Parses the log, because Corosync's tool takes longer than the rest of a test. */
  private corosyncMembership(): Membership | undefined {
    const lines = this.output.since(this.startedAt);
    const formed = lines.findLastIndex((line) => line.includes('A new membership ('));
    if (!lines.slice(formed + 1).some((line) => line.includes('Completed service synchronization'))) return undefined;
    const members = lines.slice(0, formed).findLast((line) => line.includes('Sync members['))!;
    return {
      ring: /membership \((\S+)\)/.exec(lines[formed]!)![1]!,
      members: /: ([\d ]+)$/.exec(members)![1]!.split(' ').map(Number),
    };
  }

  private async choraleMembership(): Promise<Membership | undefined> {
    let control: ControlClient | undefined;
    try {
      control = await ControlClient.connect({ path: this.socket });
      const { state, ringId, members } = await control.status();
      return state === 'operational' && ringId !== undefined ? { ring: ringId, members: [...members] } : undefined;
    } catch {
      return undefined; // not up yet, or gone
    } finally {
      control?.close();
    }
  }

  /** Where Chorale's commands connect, as seen from outside its namespaces. */
  get socket(): string {
    return join(this.directory, 'run', this.runName, 'choraled.sock');
  }

  get runName(): string {
    return this.lab.settings.clientsOutside === true ? 'lab' : 'chorale';
  }

  /** Waits until this node is on a ring of exactly these members and has synchronized; returns the ring id. */
  async on(members: readonly number[], patienceMs?: number): Promise<string> {
    const wanted = members.join(' ');
    let last: Membership | undefined;
    return eventually(
      `a ring of ${wanted} at ${this.name}`,
      async () => {
        last = await this.membership();
        return last?.members.join(' ') === wanted ? last.ring : undefined;
      },
      patienceMs,
    ).catch((error: Error) => {
      const log = this.output.since(Math.max(0, this.output.count - 20)).join('\n');
      throw new Error(`${error.message}; now ${JSON.stringify(last)}\n${log}`);
    });
  }

  /** A CPG program on this host, joined to `group`: by default with libcpg on corosync, the TypeScript client on Chorale. */
  client(group: string, library: Kind = this.kind): Promise<Client> {
    return Client.start(this, group, library);
  }
}

export interface Report {
  readonly delivered: number;
  readonly errors: number;
  readonly digest: string;
}

export interface Change {
  readonly members: readonly { node: number; pid: number }[];
  readonly left: readonly { node: number; pid: number; reason: number }[];
  readonly joined: readonly { node: number; pid: number; reason: number }[];
}

/** A CPG program in the laboratory; see cpg-client.c for what it takes and prints. */
export class Client {
  readonly output = new Lines();
  private seen = 0;

  private constructor(
    readonly daemon: Daemon,
    private readonly child: ChildProcess,
  ) {}

  static async start(daemon: Daemon, group: string, library: Kind): Promise<Client> {
    const command =
      library === 'corosync'
        ? [daemon.lab.cpgClient, group]
        : [process.execPath, ...programFile(join(CHECKOUT, 'spec-tests/system/interop/chorale-client.ts')), group];
    const inNamespaces = ['nsenter', '-t', `${daemon.pid}`, '-m', '-n', '--uts', ...command];
    const env = { ...process.env, CHORALE_RUN_DIR: `/run/${daemon.runName}` };
    const child = spawn(inNamespaces[0]!, inNamespaces.slice(1), {
      cwd: CHECKOUT,
      env,
      stdio: ['pipe', 'pipe', 'pipe'],
    });
    const client = new Client(daemon, child);
    // A client exits with its daemon, perhaps before it has read its commands. A wait for its answer then fails with its output.
    child.stdin.on('error', (error) => client.output.add(Buffer.from(`${error.message}\n`)));
    child.stdout.on('data', (chunk: Buffer) => client.output.add(chunk));
    child.stderr.on('data', (chunk: Buffer) => client.output.add(chunk));
    daemon.lab.clients.push(client);
    await client.next('joined');
    return client;
  }

  private get name(): string {
    return `the client of ${this.daemon.name}`;
  }

  /** The next line with this key, after the previous match. */
  async next<T>(key: string, patienceMs?: number): Promise<T> {
    const line = await this.output.find(new RegExp(`^{"${key}":`), this.seen, this.name, patienceMs);
    this.seen = this.output.since(0).indexOf(line, this.seen) + 1;
    return (JSON.parse(line) as Record<string, T>)[key]!;
  }

  /** The first change, from the beginning, that satisfies `fits`. */
  async change(fits: (change: Change) => boolean, patienceMs?: number): Promise<Change> {
    return eventually(`a fitting change at ${this.name}`, () => this.changes().find(fits), patienceMs).catch(
      (error: Error) => {
        throw new Error(`${error.message}; it saw\n${this.output.since(0).slice(-8).join('\n')}`);
      },
    );
  }

  changes(): Change[] {
    return this.output
      .since(0)
      .filter((line) => line.startsWith('{"change":'))
      .map((line) => (JSON.parse(line) as { change: Change }).change);
  }

  /** Deliveries so far as `tag:number:length`. */
  deliveries(): string[] {
    return this.output
      .since(0)
      .filter((line) => line.startsWith('{"deliver":'))
      .map((line) => (JSON.parse(line) as { deliver: { tag: number; number: number; length: number } }).deliver)
      .map(({ tag, number, length }) => `${tag}:${number}:${length}`);
  }

  async delivered(count: number, patienceMs?: number): Promise<void> {
    await eventually(`${count} deliveries at ${this.name}`, () => this.deliveries().length >= count, patienceMs).catch(
      (error: Error) => {
        throw new Error(
          `${error.message}: ${this.deliveries().length} came; ${this.output.since(0).slice(-5).join('\n')}`,
        );
      },
    );
  }

  say(command: string): void {
    this.child.stdin!.write(`${command}\n`);
  }

  send(size: number, count = 1): void {
    this.say(`send ${size} ${count}`);
  }

  async report(): Promise<Report> {
    this.say('report');
    return this.next<Report>('report');
  }

  end(): void {
    this.child.kill('SIGKILL');
  }
}

/** One cluster on fresh hosts. */
export class Lab {
  readonly daemons: Daemon[] = [];
  readonly clients: Client[] = [];
  readonly configuration: string;
  private readonly directory = mkdtempSync(join(tmpdir(), 'chorale-lab-'));

  constructor(readonly settings: ClusterSettings) {
    this.configuration = join(this.directory, 'corosync.conf');
    this.makeKey();
    this.configure(settings);
    const { hosts, nodes, mtu = 1500, networks = 1 } = settings;
    netlab('up', `${hosts ?? nodes}`, `${mtu}`, `${networks}`);
  }

  /** Rewrites the shared configuration. Nodes apply it when they start or reload. */
  configure(settings: ClusterSettings): void {
    writeFileSync(this.configuration, configurationText(settings, this.keyFile));
  }

  /** Replaces the shared key, like `configure`. */
  makeKey(): void {
    // A daemon may read the file at any moment.
    writeFileSync(`${this.keyFile}.new`, randomBytes(256), { mode: 0o400 });
    renameSync(`${this.keyFile}.new`, this.keyFile);
  }

  get keyFile(): string {
    return this.file('authkey');
  }

  /** A file that all hosts see. */
  file(name: string): string {
    return join(this.directory, name);
  }

  /** The libcpg program, built once for all laboratories. */
  get cpgClient(): string {
    const source = join(CHECKOUT, 'spec-tests/system/interop/cpg-client.c');
    const built = builtFrom('cpg-client', contentsOf(source), (folder) => {
      const program = join(folder, 'cpg-client');
      execFileSync('cc', ['-O2', '-Wall', '-Wextra', '-Werror', '-o', program, source, '-lcpg'], { stdio: 'inherit' });
      return folder;
    });
    return join(built, 'cpg-client');
  }

  /** Creates a daemon on `host` without starting it. `name` names its directory if several share the host. */
  daemon(host: number, kind: Kind, name = `${host}`): Daemon {
    const daemon = new Daemon(this, host, kind, join(this.directory, name));
    this.daemons.push(daemon);
    return daemon;
  }

  /** Starts a daemon of each kind on hosts 1, 2, 3 ... */
  start(...kinds: Kind[]): Daemon[] {
    return kinds.map((kind, i) => this.daemon(i + 1, kind).start());
  }

  /** Waits until all running daemons form one ring, and returns its id. */
  async oneRing(patienceMs?: number): Promise<string> {
    const running = this.daemons.filter((daemon) => daemon.running);
    const members = running.map((daemon) => daemon.host).sort((a, b) => a - b);
    let rings: string[] = [];
    return eventually(
      `one ring of ${members.join(' ')}`,
      async () => {
        const seen = await Promise.all(running.map((daemon) => daemon.membership()));
        rings = seen.map((now) => (now ? `${now.ring}[${now.members.join(' ')}]` : 'none'));
        return new Set(rings).size === 1 && seen[0]?.members.join(' ') === members.join(' ') && seen[0].ring;
      },
      patienceMs,
    ).catch((error: Error) => {
      const logs = running.map(
        (daemon) => `--- ${daemon.name}\n${daemon.output.since(Math.max(0, daemon.output.count - 12)).join('\n')}`,
      );
      throw new Error(`${error.message}; rings are ${rings.join(', ')}\n${logs.join('\n')}`);
    });
  }

  split(one: readonly number[], other: readonly number[]): void {
    netlab('split', one.join(','), other.join(','));
  }

  /** Drops traffic from one host to the other, in that direction only. */
  oneway(from: number, to: number): void {
    netlab('oneway', `${from}`, `${to}`);
  }

  /** Disables or enables forwarding on a host's switch port. The host's link stays up. */
  forward(host: number, forwards: boolean): void {
    const port = ['link', 'set', 'dev', `p0-${host}`, 'state', forwards ? '3' : '0'];
    execFileSync('ip', ['netns', 'exec', `${process.env['NETLAB']}-hub`, 'bridge', ...port]);
  }

  /** As `forward(host, false)`, on all networks, until `unblock` or for `ms`. Resolves with the start, in ms since 1970. */
  async block(hosts: readonly number[], ms?: number): Promise<number> {
    const { stdout } = await promisify(execFile)(NETLAB, ['block', hosts.join(','), ...(ms ? [`${ms}`] : [])]);
    return Number(stdout) / 1000;
  }

  unblock(hosts: readonly number[]): void {
    netlab('unblock', hosts.join(','));
  }

  /** Adds `ms` to each round trip between a host and the others on a network. */
  delay(host: number, ms: number, network = 0): void {
    netlab('delay', `${host}`, `${ms}`, `${network}`);
  }

  /** Filters what reaches a host through nftables rules, until `heal`. */
  firewall(host: number, ...rules: string[]): void {
    netlab('firewall', `${host}`, rules.join('\n'));
  }

  /** As `firewall`, for `ms`. `meanwhile` is called when the rules are in force. */
  async filter(hosts: readonly number[], rules: readonly string[], ms: number, meanwhile?: () => void): Promise<void> {
    const filtering = promisify(execFile)(NETLAB, ['filter', hosts.join(','), `${ms}`, rules.join('\n')]);
    await Promise.all([filtering, once(filtering.child.stdout!, 'data').then(meanwhile)]);
  }

  /** Takes a host's link to a network down, or puts it back. */
  cut(host: number, network: number): void {
    netlab('cut', `${host}`, `${network}`);
  }

  mend(host: number, network: number): void {
    netlab('mend', `${host}`, `${network}`);
  }

  heal(): void {
    netlab('heal');
  }

  loss(host: number, percent: number): void {
    netlab('loss', `${host}`, `${percent}`);
  }

  /** Stops all processes and removes the hosts. Keeps the daemons' logs in the directory `keep`, if given. */
  async close(keep = process.env['CHORALE_LAB_LOGS']): Promise<void> {
    for (const client of this.clients) client.end();
    if (keep) mkdirSync(keep, { recursive: true });
    for (const daemon of this.daemons) {
      daemon.signal('SIGCONT');
      if (daemon.running) await daemon.kill();
      if (keep) writeFileSync(join(keep, `${daemon.host}-${daemon.kind}.log`), daemon.output.text);
    }
    netlab('down');
    removeShared();
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/** Corosync and Pacemaker leave their connections' shared memory behind when they are killed: some MiB each. */
function removeShared(): void {
  for (const name of readdirSync('/dev/shm')) {
    const pid = /^qb-(?:corosync-)?(\d+)-/.exec(name)?.[1];
    if (pid !== undefined && !existsSync(`/proc/${pid}`))
      rmSync(join('/dev/shm', name), { recursive: true, force: true });
  }
}

function netlab(...words: string[]): void {
  execFileSync(NETLAB, words, { stdio: ['ignore', 'ignore', 'inherit'] });
}

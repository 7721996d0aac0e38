import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect } from '../../core/client/connect.js';
import { ControlClient } from '../../core/client/control-client.js';
import { sessionBindings } from '../../core/client/session/daemon-bindings.js';
import { SessionClient } from '../../core/client/session/session-client.js';
import { removeLeftovers } from '../../core/daemon/ipc/directories.js';
import { freePort } from '../../core/platform/free-port.js';
import { addressOf, temporaryDirectory } from '../../core/platform/loopback-layout.js';
import { Caller } from './caller.js';
import type { LongestTurn } from './probe.js';
import { AT_ONCE, section, until, type Scenario } from './row.js';

const CHORALED = fileURLToPath(new URL('../../core/cli/choraled.js', import.meta.url));
const PROBE = new URL('./probe.js', import.meta.url).href;
const NODES = [1, 2];
/** Node 1 has quorum alone. */
const votesOf = (node: number): number => (node === 1 ? 2 : 1);
const NO_TURN: LongestTurn = { ms: 0, stacks: [] };
const TOKEN_MS = 5000;
const PATIENCE_MS = 120_000;
const SYNCHRONIZED = 'Completed service synchronization';

/** Whether the last ring in a daemon's log has this size, is synchronized, and has no transfer of state left. */
function isFormed(output: string, size: number): boolean {
  const ring = output.slice(output.lastIndexOf('Sync members['));
  const count = (words: string): number => ring.split(words).length - 1;
  return (
    ring.startsWith(`Sync members[${size}]`) &&
    ring.includes(SYNCHRONIZED) &&
    count('has transferred its state') >= count('transfers its state in the background')
  );
}

/** Daemons on 127.0.0.1 and 127.0.0.2 whose turns are measured, and clients of the first. It needs no root. */
export class Rig {
  private readonly daemons = new Map<number, ChildProcess>();
  private readonly clients: { close(): unknown }[] = [];
  /** By node, since the last change of the ring that the rig has made. */
  private readonly outputs = new Map<number, string>();
  /** The longest turn of the row so far. */
  private longest = NO_TURN;

  private constructor(
    private readonly scenario: Scenario,
    readonly directory: string,
    private readonly port: number,
  ) {}

  static async create(scenario: Scenario): Promise<Rig> {
    return new Rig(scenario, await temporaryDirectory('chorale-turns-'), await freePort(NODES.map(addressOf), 4));
  }

  /** For the client libraries. */
  get options(): { readonly path: string; readonly timeoutMs: number } {
    return this.optionsOf(1);
  }

  optionsOf(node: number): Rig['options'] {
    return { path: join(this.directory, `choraled-n${node}.sock`), timeoutMs: PATIENCE_MS };
  }

  async control(node = 1): Promise<ControlClient> {
    return (await this.open(() => ControlClient.connect(this.optionsOf(node)), 1))[0]!;
  }

  get log(): string {
    return [...this.outputs.values()].map((output) => output.slice(-1000)).join('\n');
  }

  homeOf(node: number): string {
    return join(this.directory, `n${node}`);
  }

  async start(node: number): Promise<void> {
    const home = this.homeOf(node);
    const { clusterConf } = this.scenario;
    const file = join(home, clusterConf ? 'cluster.conf' : 'corosync.conf');
    mkdirSync(join(home, 'state'), { recursive: true });
    writeFileSync(file, clusterConf ? this.clusterConf(home) : this.corosyncConf(home), { mode: 0o600 });
    const daemon = spawn(process.execPath, ['--import', PROBE, CHORALED, '-f', '-c', file, '-i', `n${node}`], {
      env: { ...process.env, CHORALE_RUN_DIR: this.directory },
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    this.daemons.set(node, daemon);
    let hasStarted = false;
    daemon.stderr!.on('data', (chunk: Buffer) => {
      this.outputs.set(node, (this.outputs.get(node) ?? '') + chunk.toString());
      if (hasStarted || !chunk.includes(SYNCHRONIZED)) return;
      hasStarted = true;
      daemon.send('reset');
    });
    await this.formed();
    await this.keepLongestTurn();
  }

  /** `meanwhile` runs while node 1 is alone. */
  async splitAndMerge(meanwhile?: () => Promise<unknown>): Promise<void> {
    this.daemons.get(2)!.kill('SIGSTOP');
    await this.formed([1]);
    await meanwhile?.();
    this.daemons.get(2)!.kill('SIGCONT');
    await this.formed();
    await this.keepLongestTurn();
  }

  /** Forms new rings of the same members, until the work has ended. */
  async reformDuring(work: () => Promise<unknown>): Promise<void> {
    const control = await this.control();
    const ended = work().then(() => true);
    do await Promise.all([this.formed(), control.restart('clm')]);
    while (!(await Promise.race([ended, delay(0, false)])));
  }

  /** `end` makes the daemon exit by itself. */
  async stop(node: number, end?: () => Promise<unknown>): Promise<void> {
    const formed = this.formed(this.nodes.filter((other) => other !== node));
    if (end !== undefined) await Promise.all([end(), formed]);
    await Promise.all([this.kill(node), formed]);
  }

  /** Waits until the daemons are quiet. Returns the longest turn since the last call. */
  async longestTurn(): Promise<LongestTurn> {
    const turns = [...this.daemons.values()].map(async (daemon) => {
      daemon.send('report');
      return (await once(daemon, 'message'))[0] as LongestTurn;
    });
    const longest = (await Promise.all(turns)).reduce((a, b) => (a.ms > b.ms ? a : b), this.longest);
    this.longest = NO_TURN;
    return longest;
  }

  /** The figures of a daemon end with it. */
  async keepLongestTurn(): Promise<void> {
    this.longest = await this.longestTurn();
  }

  /** Opens clients, which are closed with the rig at the latest. */
  async open<C extends { close(): unknown }>(
    open: (options: Rig['options']) => Promise<C>,
    count = AT_ONCE,
  ): Promise<C[]> {
    const clients: C[] = [];
    while (clients.length < count) {
      clients.push(await open(this.options));
      this.clients.push(clients.at(-1)!);
    }
    return clients;
  }

  callers(count = AT_ONCE, service = this.scenario.service): Promise<Caller[]> {
    return this.open(async (options) => new Caller(await connect(service, options)), count);
  }

  sessions(count = AT_ONCE, service = 'coordination'): Promise<SessionClient[]> {
    return this.open(async ({ path, timeoutMs }) => {
      const client = new SessionClient(service, sessionBindings({ path }), { timeoutMs });
      await client.open();
      return client;
    }, count);
  }

  async close(): Promise<void> {
    for (const node of this.daemons.keys()) await this.kill(node);
    await Promise.allSettled(this.clients.map((client) => client.close()));
    removeLeftovers();
    rmSync(this.directory, { recursive: true, force: true });
  }

  private async kill(node: number): Promise<void> {
    const daemon = this.daemons.get(node)!;
    this.daemons.delete(node);
    if (daemon.kill('SIGKILL')) await once(daemon, 'close');
  }

  private get nodes(): number[] {
    return [...this.daemons.keys()];
  }

  /** Reads the log of each member, because only the node that fetches a state logs that. */
  private async formed(members = this.nodes): Promise<void> {
    this.outputs.clear();
    await until(async () => {
      const ended = members.find((node) => this.daemons.get(node)?.exitCode !== null);
      if (ended !== undefined) throw new Error(`the daemon of node ${ended} has ended:\n${this.log}`);
      return members.every((node) => isFormed(this.outputs.get(node) ?? '', members.length));
    });
  }

  private corosyncConf(home: string): string {
    const {
      totem = ['transport: udpu'],
      system = [],
      sections = [],
      nodeIds = NODES,
    } = this.scenario.corosyncConf?.(home, this.port) ?? {};
    const nodes = nodeIds.map((id) =>
      section('node', `name: n${id}`, `nodeid: ${id}`, `ring0_addr: ${addressOf(id)}`, `quorum_votes: ${votesOf(id)}`),
    );
    const link = section('interface', 'linknumber: 0', `mcastport: ${this.port}`);
    return [
      section('totem', 'version: 2', 'cluster_name: turns', ...totem, `token: ${TOKEN_MS}`, link),
      section('nodelist', ...nodes),
      section('quorum', 'provider: corosync_votequorum'),
      section('logging', 'to_stderr: yes', 'to_syslog: no'),
      section('system', `state_dir: ${home}/state`, 'sched_rr: no', ...system),
      ...sections,
      ...['chorale/clm', ...(this.scenario.plugins ?? [])].map((name) => section('service', `name: ${name}`)),
    ].join('');
  }

  private clusterConf(home: string): string {
    const nodes = NODES.map(
      (id) => `<clusternode name="n${id}" ring0_addr="${addressOf(id)}" nodeid="${id}" votes="${votesOf(id)}">
        <fence><method name="power"><device name="pdu" port="${id}"/></method></fence></clusternode>`,
    );
    return `<cluster name="turns" config_version="1">
      <cman transport="udpu" port="${this.port}"/><totem token="${TOKEN_MS}"/>
      <clusternodes>${nodes.join('')}</clusternodes>
      <logging to_stderr="yes" to_syslog="no" to_logfile="no"/>
      <service name="chorale/cman" run_dir="${home}"/>
      <service name="chorale/fence" run_dir="${home}" socket_prefix="${home}/fenced"/>
      <service name="chorale/rgmanager" run_dir="${home}"/>
      ${(this.scenario.plugins ?? []).map((name) => `<service name="${name}"/>`).join('')}
      <system state_dir="${home}/state" sched_rr="no"/>
      ${this.scenario.clusterConf!(this.directory)}
    </cluster>`;
  }
}

import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { addressOf } from '../../interop/lab-configuration.js';
import { Lab, namespaceOf, type Daemon } from '../../interop/lab.js';
import { HOSTS, NGINX_CONF } from './site.js';

const CLIENT_HOST = 4;
/** The service has a network of its own, so that its link can fail while the ring stays whole. */
export const SERVICE_NETWORK = 1;
const FLOATING = /\b10\.78\.0\.1\d\d(?=\/)/;
/** Debian's init script runs this long after the start has begun, in a session of its own. */
const START_SECONDS = 1;

const run = async (program: string, ...words: string[]): Promise<string> =>
  (await promisify(execFile)(program, words, { timeout: 60_000 })).stdout;

export interface Definition {
  /** From 10.78.0.100 to 10.78.0.127. */
  readonly address: string;
  readonly postFailDelay: number;
}

/** Three hosts with Debian's IPaddr2, nginx and fence_dummy. A lock file and the kernel's address events reveal a second copy. */
export class WatchedSite {
  readonly lab = new Lab({ nodes: HOSTS.length, hosts: CLIENT_HOST, networks: 2, transport: 'udpu', token: 'default' });
  definition: Definition = { address: '10.78.0.100', postFailDelay: 0 };
  private readonly daemons = HOSTS.map((host) => this.lab.daemon(host, 'chorale'));
  /** Each is a host and one of its floating addresses. */
  private readonly addresses = new Set<string>();
  private readonly doubleAddresses: string[] = [];
  private readonly monitor: ChildProcess;
  private version = 0;

  constructor() {
    this.writeScripts();
    this.configure({});
    const words = ['-n', `${process.env['NETLAB']}-hub`, '-o', 'monitor', 'address', 'all-nsid'];
    this.monitor = spawn('ip', words, { stdio: ['ignore', 'pipe', 'inherit'] });
    createInterface(this.monitor.stdout!).on('line', (line) => this.addressChanged(line));
  }

  /** Each time that there were two copies. */
  get doubles(): string[] {
    return [...this.doubleAddresses, ...this.linesOf('doubles')];
  }

  /** The hosts on which a start of nginx has begun, in order. */
  get starts(): number[] {
    return this.linesOf('starts').map((name) => Number(name.slice(1)));
  }

  daemon(host: number): Daemon {
    return this.daemons[host - 1]!;
  }

  isOff(host: number): boolean {
    return this.linesOf(`power-${host}`)[0] !== 'on';
  }

  /** Starts the host's daemon, and boots the host first if it is off. */
  start(host: number): void {
    const { lab } = this;
    if (this.isOff(host)) {
      rmSync(lab.file(`${host}/run`), { recursive: true, force: true });
      mkdirSync(lab.file(`${host}/run/resource-agents`), { recursive: true });
      writeFileSync(lab.file(`power-${host}`), 'on');
    }
    Object.assign(this.daemon(host), { configuration: lab.file('cluster.conf') }).start();
  }

  async powerOff(host: number): Promise<void> {
    writeFileSync(this.lab.file(`power-${host}`), 'off');
    await run(this.lab.file('cut-power'), `${host}`);
  }

  async setServiceLink(host: number, state: 'up' | 'down'): Promise<void> {
    await run('ip', '-n', namespaceOf(host), 'link', 'set', `eth${SERVICE_NETWORK}`, state);
  }

  /** The host whose nginx answers at the configured address, if no other floating address exists and nginx holds the lock. */
  async server(): Promise<number | undefined> {
    const client = namespaceOf(CLIENT_HOST);
    if (this.addresses.size !== 1) return undefined;
    await run('ip', '-n', client, 'neighbour', 'flush', 'all');
    const request = ['curl', '-sf', '--noproxy', '*', '-m', '1', `http://${this.definition.address}/`];
    const [, host] = /^n(\d)/.exec(await run('ip', 'netns', 'exec', client, ...request).catch(() => '')) ?? [];
    const lock = this.lab.file('lock');
    const isLocked = host !== undefined && (await run('fuser', lock).catch(() => '')) !== '';
    return isLocked ? Number(host) : undefined;
  }

  command(host: number, ...words: string[]): Promise<string> {
    const { pid, program } = this.daemon(host);
    const chorale = ['env', 'CHORALE_RUN_DIR=/run/chorale', process.execPath, join(dirname(program), 'chorale.js')];
    return run('nsenter', '-t', `${pid}`, '-m', '-n', '--uts', ...chorale, ...words);
  }

  /** Writes the next version of the file that all hosts read. */
  configure(changes: Partial<Definition>): void {
    const { lab } = this;
    const { address, postFailDelay } = (this.definition = { ...this.definition, ...changes });
    const nodes = HOSTS.map(
      (id) => `<clusternode name="n${id}" ring0_addr="${addressOf(id)}" nodeid="${id}"><fence><method name="power">
        <device name="switch" status_file="${lab.file(`power-${id}`)}" action="off"/></method></fence></clusternode>`,
    );
    const check = '<action name="status" depth="*" interval="1"/>';
    const text = `<cluster name="lab" config_version="${++this.version}">
      <cman transport="udpu"/><totem token="3000"/><clusternodes>${nodes.join('')}</clusternodes>
      <fence_daemon post_join_delay="20" post_fail_delay="${postFailDelay}"/>
      <fencedevices><fencedevice name="switch" agent="${lab.file('fence')}"/></fencedevices>
      <logging to_stderr="yes" to_syslog="no" to_logfile="no" timestamp="hires"/><system sched_rr="no"/>
      <service name="chorale/fence"/><service name="chorale/rgmanager"/>
      <rm status_poll_interval="1"><service name="web">
        <ip address="${address}/24">${check}</ip><script name="nginx" file="${lab.file('nginx')}">${check}</script>
      </service></rm></cluster>`;
    writeFileSync(lab.file('cluster.conf.new'), text, { mode: 0o600 });
    renameSync(lab.file('cluster.conf.new'), lab.file('cluster.conf'));
  }

  async close(): Promise<void> {
    this.monitor.kill('SIGKILL');
    await this.lab.close();
  }

  private writeScripts(): void {
    const file = (name: string): string => this.lab.file(name);
    const script = (name: string, text: string): void =>
      writeFileSync(file(name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    writeFileSync(file('nginx.conf'), NGINX_CONF);
    // nginx inherits the lock, and holds it until its last process has ended.
    script(
      'launch',
      `sleep ${START_SECONDS}
      exec 9>>${file('lock')}
      flock -n 9 || echo "a second nginx starts on $(hostname) at $(date +%T.%3N)" >>${file('doubles')}
      exec /etc/init.d/nginx start`,
    );
    script(
      'nginx',
      `export DAEMON_OPTS="-c ${file('nginx.conf')}"
      [ "$1" = start ] || exec /etc/init.d/nginx "$@"
      /etc/init.d/nginx status && exit
      hostname >>${file('starts')}
      setsid --fork --wait ${file('launch')} >/dev/null 2>&1`,
    );
    script(
      'cut-power',
      `host=${process.env['NETLAB']}-n$1
      while pids=$(ip netns pids $host) && [ -n "$pids" ]; do kill -9 $pids 2>/dev/null; done
      ip -n $host address flush to 10.78.0.96/27`,
    );
    // fence_dummy only writes a file. The hosts have a /run of their own, so the namespaces are found through this process.
    script(
      'fence',
      `input=$(cat)
      echo "$input" | /usr/sbin/fence_dummy "$@" || exit
      case $input in *action=off*)
        nsenter -t ${process.pid} -m ${file('cut-power')} "$(echo "$input" | sed -n 's/^status_file=.*-//p')" ;;
      esac`,
    );
  }

  private addressChanged(line: string): void {
    const { addresses } = this;
    const [address] = FLOATING.exec(line) ?? [];
    if (address === undefined) return;
    const entry = `${/\[nsid \d+\]/.exec(line)![0]} ${address}`;
    if (line.includes('Deleted')) addresses.delete(entry);
    else if (addresses.add(entry).size > 1)
      this.doubleAddresses.push(`${[...addresses].join(' and ')} at ${new Date().toISOString()}`);
  }

  private linesOf(name: string): string[] {
    const file = this.lab.file(name);
    return existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : [];
  }
}

import { spawn, type ChildProcess } from 'node:child_process';
import { appendFileSync, readFileSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect } from 'chai';
import { namespaceOf } from '../../interop/lab.js';
import { execFileSync } from '../../../support/commands.js';
import { eventually } from '../../../support/wait.js';
import { DebianHosts, blocksOf } from '../../install/debian-hosts.js';
import { debianWithDatabase } from '../../install/debian-roots.js';

export const OLD_HOSTS = [1, 2, 3];
export const NEW_HOSTS = [4, 5, 6];
export const PASSWORD = 'open-sesame';
const SERVERS = [...OLD_HOSTS, ...NEW_HOSTS];
/** It has only a network, for the client and the power switch. */
const CLIENT_HOST = 7;
const PATIENCE_MS = 180_000;
const SAMPLE_MS = 200;

/**
 * Debian hosts with the manual's addresses on a second network, an APC power switch there, and a client that keeps
 * committing rows. All hosts share /srv.
 */
export class Site {
  readonly hosts = new DebianHosts([...SERVERS, CLIENT_HOST], debianWithDatabase);
  /** The most hosts that have had processes of PostgreSQL at once. */
  mostServers = 0;
  /** The hosts that the power switch has switched on, which ends each fencing. */
  readonly fenced: number[] = [];
  private readonly commits: { readonly row: string; readonly address: string }[] = [];
  private readonly programs: ChildProcess[] = [];
  private sampler: NodeJS.Timeout | undefined;

  async start(): Promise<void> {
    await this.hosts.start([]);
    for (const host of SERVERS) this.ip(host, 'address', 'add', `192.0.2.${host}/24`, 'dev', 'eth1');
    this.ip(CLIENT_HOST, 'address', 'add', '192.0.2.9/24', 'dev', 'eth1');
    this.follow(['power-switch.mjs', '192.0.2.9', PASSWORD, ...SERVERS.map(String)], (action, host) => {
      if (action === 'on') this.fenced.push(Number(host));
    });
    this.follow(['client.mjs', '192.0.2.100', '192.0.2.101'], (row, address) => this.commits.push({ row, address }));
    await this.install(OLD_HOSTS);
    await this.createDatabase();
    this.sampler = setInterval(() => (this.mostServers = Math.max(this.mostServers, this.servers.length)), SAMPLE_MS);
  }

  /** Boots new hosts, and prepares them by the manual. Their system has Debian's packages already. */
  async install(hosts: readonly number[]): Promise<void> {
    await this.hosts.boot(...hosts);
    const [, disable] = blocksOf('guides/operators/failover.md', 'Preparing the nodes')[0]!.split('\n');
    const script = `dpkg --install /mnt/chorale_*.deb && ${disable} && echo ${PASSWORD} > pdu.txt`;
    await Promise.all(hosts.map((host) => this.hosts.exec(host, script)));
  }

  /** The hosts that have processes of PostgreSQL. */
  get servers(): number[] {
    const networks = new Set(readdirSync('/proc').map(networkOfPostgres));
    return SERVERS.filter((host) => networks.has(`net:[${statSync(`/run/netns/${namespaceOf(host)}`).ino}]`));
  }

  /** The number of times that PostgreSQL has started without a clean shutdown before. */
  get crashRecoveries(): number {
    const folder = join(this.hosts.shared, 'pg/log');
    const log = readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8'));
    return log.join().split('database system was interrupted').length - 1;
  }

  /** Waits until the client commits rows and nginx answers at this address. Returns the host that serves them. */
  async serving(address: string): Promise<number> {
    const { length } = this.commits;
    const isBack = (): boolean => this.commits.slice(length).filter((one) => one.address === address).length > 2;
    await eventually(`rows at ${address}`, isBack, PATIENCE_MS);
    const [host] = this.servers;
    await this.hosts.untilShown(
      host!,
      `exec 3<>/dev/tcp/${address}/80; printf 'HEAD / HTTP/1.0\\n\\n' >&3; cat <&3`,
      '200 OK',
    );
    return host!;
  }

  /** The rows that were acknowledged, and are not in the database. */
  async lostRows(host: number): Promise<string[]> {
    const acknowledged = this.commits.map(({ row }) => row);
    expect(acknowledged).to.not.have.length(0);
    const rows = await this.hosts.exec(host, 'runuser -u postgres -- psql -Atc "select id from orders"');
    const stored = new Set(rows.split('\n'));
    return acknowledged.filter((row) => !stored.has(row));
  }

  /** Without the clients' network the hosts have no addresses in it, as when a network manager sees no carrier. */
  setClientNetwork(isUp: boolean): void {
    for (const host of OLD_HOSTS) {
      if (isUp) this.ip(host, 'address', 'add', `192.0.2.${host}/24`, 'dev', 'eth1');
      else this.ip(host, '-4', 'address', 'flush', 'dev', 'eth1');
    }
  }

  async close(): Promise<void> {
    clearInterval(this.sampler);
    for (const program of this.programs) program.kill('SIGKILL');
    await this.hosts.close();
  }

  private async createDatabase(): Promise<void> {
    await this.hosts.follow(1, blocksOf('guides/operators/failover.md', 'Preparing the nodes')[1]!);
    const data = join(this.hosts.shared, 'pg');
    appendFileSync(join(data, 'postgresql.conf'), "listen_addresses = '*'\nlogging_collector = on\n");
    appendFileSync(join(data, 'pg_hba.conf'), 'host all all 192.0.2.0/24 trust\n');
    const backend = 'runuser -u postgres -- /usr/lib/postgresql/15/bin/postgres --single -D /srv/pg postgres';
    await this.hosts.exec(1, `echo 'create table orders (id int primary key)' | ${backend}`);
  }

  private ip(host: number, ...words: string[]): void {
    execFileSync('ip', ['-n', namespaceOf(host), ...words]);
  }

  /** Runs a program of this folder in the client's network, and passes on the two words of each line that it prints. */
  private follow([file, ...words]: string[], take: (first: string, second: string) => void): void {
    const network = `--net=/run/netns/${namespaceOf(CLIENT_HOST)}`;
    const command = [network, process.execPath, join(import.meta.dirname, file!), ...words];
    const program = spawn('nsenter', command, { stdio: ['pipe', 'pipe', 'inherit'] });
    createInterface(program.stdout).on('line', (line) => take(...(line.split(' ') as [string, string])));
    this.programs.push(program);
  }
}

function networkOfPostgres(pid: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/comm`, 'utf8') === 'postgres\n' ? readlinkSync(`/proc/${pid}/ns/net`) : undefined;
  } catch {
    // It is no process, or has ended.
    return undefined;
  }
}

import { spawn, type ChildProcess } from 'node:child_process';
import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect } from 'chai';
import { eventually } from '../../../support/wait.js';
import type { DebianHosts } from '../debian-hosts.js';

export const ADDRESS = '10.78.0.100';
const PATIENCE_MS = 180_000;
const CLIENT = `${process.execPath} /mnt/client.mjs`;
const SERVICES = ['map', 'ckpt'] as const;

/** All hosts share the file, so the kernel refuses its lock to a second holder. */
const HOLDER = `exec 9< /mnt/holder.sh
flock --nonblock 9 || echo double
while echo "token $CHORALE_LOCK_TOKEN"; do sleep 0.5; done
`;

/** A writer, a checkpoint client and a candidate for one lock on each host, and the kernel's view of the managed address. */
export class Workloads {
  readonly acknowledged = { map: new Set<string>(), ckpt: new Set<string>() };
  /** Failed calls, new lock holders and moves of the address. */
  readonly interruptions: string[] = [];
  private readonly violations: string[] = [];
  private readonly progress = new Set<string>();
  /** The network namespaces that have the address. */
  private readonly owners = new Set<string>();
  private readonly monitor: ChildProcess;
  private token = 0;
  private clients = 0;

  constructor(private readonly hosts: DebianHosts) {
    mkdirSync(join(hosts.files, 'node_modules'));
    symlinkSync('/usr/lib/chorale', join(hosts.files, 'node_modules/chorale'));
    copyFileSync(join(import.meta.dirname, 'client.mjs'), join(hosts.files, 'client.mjs'));
    writeFileSync(join(hosts.files, 'holder.sh'), HOLDER);
    const words = ['-n', `${process.env['NETLAB']}-hub`, '-o', 'monitor', 'address', 'all-nsid'];
    this.monitor = spawn('ip', words, { stdio: ['ignore', 'pipe', 'inherit'] });
    createInterface(this.monitor.stdout!).on('line', (line) => this.addressChanged(line));
  }

  /** The client keeps the library of the package that is installed now. */
  start(host: number): void {
    const candidate = 'while :; do chorale lock orders -- sh /mnt/holder.sh; sleep 2; done';
    for (const command of [`${CLIENT} write ${++this.clients} 2>&1`, candidate])
      createInterface(this.hosts.spawn(host, command)).on('line', (line) => this.reported(host, line));
  }

  /** Waits until everything makes progress on these hosts, and checks that the last one has every acknowledged write. */
  async verify(hosts: readonly number[]): Promise<void> {
    this.progress.clear();
    for (const each of ['the lock', ...hosts.flatMap((host) => SERVICES.map((service) => `${service} on n${host}`))])
      await eventually(`progress of ${each}`, () => this.progress.has(each), PATIENCE_MS);
    await eventually('the address', () => this.owners.size > 0, PATIENCE_MS);
    for (const service of SERVICES) {
      const acknowledged = [...this.acknowledged[service]];
      const stored = new Set((await this.hosts.exec(hosts.at(-1)!, `${CLIENT} ${service}`)).split('\n'));
      const lost = acknowledged.filter((id) => !stored.has(id));
      expect(lost, `lost writes to ${service}`).to.deep.equal([]);
    }
    expect(this.violations).to.deep.equal([]);
  }

  close(): void {
    this.monitor.kill('SIGKILL');
  }

  private reported(host: number, line: string): void {
    const [kind, value] = line.split(' ');
    if (kind === 'map' || kind === 'ckpt') {
      this.acknowledged[kind].add(value!);
      this.progress.add(`${kind} on n${host}`);
    } else if (kind === 'token') this.held(host, Number(value));
    else if (kind === 'double') this.violations.push(dated(`n${host} is a second holder of the lock`));
    // The map's client waits through every outage, so none of its calls may fail.
    else (value === 'map' ? this.violations : this.interruptions).push(dated(`n${host}: ${line}`));
  }

  private held(host: number, token: number): void {
    if (token < this.token) this.violations.push(dated(`n${host} has token ${token} after ${this.token}`));
    if (token > this.token) this.interruptions.push(dated(`n${host} takes the lock`));
    this.token = token;
    this.progress.add('the lock');
  }

  private addressChanged(line: string): void {
    if (!line.includes(` ${ADDRESS}/`)) return;
    const [owner] = /nsid \d+/.exec(line)!;
    if (line.includes('Deleted')) this.owners.delete(owner);
    else this.owners.add(owner);
    const event = dated(`the address is in [${[...this.owners].join(', ')}]`);
    (this.owners.size > 1 ? this.violations : this.interruptions).push(event);
  }
}

const dated = (text: string): string => `${new Date().toISOString()} ${text}`;

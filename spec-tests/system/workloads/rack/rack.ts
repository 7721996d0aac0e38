import { spawn, type ChildProcess } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { namespaceOf } from '../../interop/lab.js';
import { execFileSync } from '../../../support/commands.js';
import { DebianHosts } from '../../install/debian-hosts.js';

export const PASSWORD = 'open-sesame';
/** It has only a network, for the clients, the power switch and the witness. */
export const OUTSIDE_HOST = 4;
/** The hosts are copies of this machine, whose services must not start when they reboot. */
const PREPARATION = `rm -rf /etc/systemd/system/{multi-user,timers,sockets,sysinit}.target.wants /etc/rc?.d/* /etc/corosync/corosync.conf
  mkdir -p /var/log/journal && journalctl --flush && systemctl enable --now remote-fs.target &&
  echo ${PASSWORD} > pdu.txt`;

/** Hosts with systemd and the shipped unit, the manual's addresses on the clients' network, and a mock of an APC power switch. */
export class Rack {
  readonly hosts = new DebianHosts([1, 2, 3, OUTSIDE_HOST]);
  /** The hosts that the power switch has switched on, which ends each fencing. */
  readonly fenced: number[] = [];
  readonly switchedOff: number[] = [];
  private readonly programs: ChildProcess[] = [];

  constructor(readonly ids: readonly number[]) {}

  /** The switch is at 192.0.2.9, or on the cluster's network at 10.77.0.4. */
  async start(switchAddress: string): Promise<void> {
    await this.hosts.startWithCheckout(this.ids);
    for (const host of this.ids) ip(namespaceOf(host), `address add 192.0.2.${host}/24 dev eth1`);
    ip(namespaceOf(OUTSIDE_HOST), 'address add 192.0.2.9/24 dev eth1');
    this.follow(['../database/power-switch.mjs', switchAddress, PASSWORD, ...this.ids.map(String)], (action, host) => {
      if (action === 'on') this.fenced.push(Number(host));
      else this.switchedOff.push(Number(host));
    });
    await this.onAll(PREPARATION);
  }

  onAll(line: string, ids = this.ids): Promise<string[]> {
    return Promise.all(ids.map((host) => this.hosts.exec(host, line)));
  }

  othersThan(host: number): number[] {
    return this.ids.filter((one) => one !== host);
  }

  /** Pulls or plugs the host's cable to the clients. Its interface stays up. */
  setCarrier(host: number, isUp: boolean): void {
    ip(`${process.env['NETLAB']}-hub`, `link set p1-${host} ${isUp ? 'up' : 'down'}`);
  }

  /** Runs a program in the outside host's network, and passes on the two words of each line that it prints. */
  follow([file, ...words]: string[], take: (first: string, second: string) => void): void {
    const network = `--net=/run/netns/${namespaceOf(OUTSIDE_HOST)}`;
    const command = [network, process.execPath, join(import.meta.dirname, file!), ...words];
    const program = spawn('nsenter', command, { stdio: ['pipe', 'pipe', 'inherit'] });
    createInterface(program.stdout).on('line', (line) => take(...(line.split(' ') as [string, string])));
    this.programs.push(program);
  }

  async close(): Promise<void> {
    for (const program of this.programs) program.kill('SIGKILL');
    const folder = process.env['CHORALE_LAB_LOGS'];
    for (const host of folder === undefined ? [] : this.ids) {
      const journal = await this.hosts.exec(host, 'journalctl -o short-precise | tail -c 1000000').catch(String);
      writeFileSync(join(folder!, `${namespaceOf(host)}.journal`), journal);
    }
    await this.hosts.close();
  }
}

function ip(namespace: string, command: string): void {
  execFileSync('ip', ['-n', namespace, ...command.split(' ')]);
}

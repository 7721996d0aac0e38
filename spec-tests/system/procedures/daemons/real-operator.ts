import { randomBytes } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { Arbiter } from '../../interop/arbiter.js';
import { addressOf } from '../../interop/lab-configuration.js';
import { Lab } from '../../interop/lab.js';
import { Refusal, type Operator } from '../../procedures/operator.js';
import type { Procedure } from '../../procedures/procedures.js';
import { eventually } from '../../../support/wait.js';
import { releasedDaemon } from '../../released/builds.js';
import { configurationOf, configureSatellite, fencingOf, installPrograms } from './configuration.js';
import { History, timeText } from './history.js';
import { Host, TODAY } from './host.js';
import { PATIENCE_MS, Workloads } from './workloads.js';

const REFUSAL_MS = 15_000;

export interface Shape {
  readonly size: number;
  /** Debian's corosync-qdevice, with `ffsplit`. */
  readonly hasDevice: boolean;
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

/** Runs the manual's commands on laboratory hosts. */
export class RealOperator implements Operator {
  hosts: readonly number[];
  readonly workloads: Workloads;
  /** The host after the nodes. */
  readonly spare: Host;
  private readonly lab: Lab;
  private readonly arbiter: Arbiter | undefined;
  private readonly machines: Host[];
  private readonly history: History;
  private readonly firstFile: string;
  private lastHost: number;
  private outages = 0;
  /** The ends of outages and of removed daemons, for which the operator does not wait. */
  private readonly pending: Promise<unknown>[] = [];

  /** @param logs the folder for the history and for the output of all programs */
  constructor({ size, hasDevice }: Shape, { newHosts, beginsWith }: Procedure, logs: string) {
    const all = upTo(size + (newHosts?.(size) ?? 0));
    const release = beginsWith === undefined ? TODAY : dirname(releasedDaemon(beginsWith));
    this.hosts = upTo(size);
    this.lastHost = size;
    this.history = new History(join(logs, 'history'));
    this.workloads = new Workloads(this.history, all.length);
    this.lab = new Lab({ nodes: size, hosts: all.length + 1, transport: 'knet' });
    this.arbiter = hasDevice ? new Arbiter(all.length + 1, 'ffsplit') : undefined;
    this.firstFile = configurationOf(this.hosts, this.arbiter?.section ?? []);
    const hostOf = (id: number): Host => {
      const log = (line: string): void => appendFileSync(join(logs, 'log'), `${timeText(Date.now())} n${id} ${line}\n`);
      const host = new Host(id, { directory: this.lab.file(`n${id}`), hasDevice, log });
      host.release = release;
      installPrograms(host, all, this.history);
      return host;
    };
    this.machines = all.map(hostOf);
    this.spare = hostOf(all.length + 1);
  }

  /** Starts the cluster and its workloads. `hasSatellite` prepares the spare host, which a quorum device would use. */
  setUp(hasSatellite = false): Promise<void> {
    const key = randomBytes(256);
    for (const { etc } of this.listed) {
      writeFileSync(join(etc, 'authkey'), key, { mode: 0o400 });
      writeFileSync(join(etc, 'corosync.conf'), this.firstFile);
    }
    this.arbiter?.start();
    return this.outage(async () => {
      if (hasSatellite) await configureSatellite(this.spare, this.listed);
      await Promise.all(this.listed.map((host) => host.start()));
      await this.awaitVotes(1);
      await this.workloads.storeBallast(this.host(1));
      for (const host of this.listed) this.workloads.startClient(host);
      for (const host of this.hosts) await this.awaitCheck(host);
    });
  }

  /** Rejects unless the cluster becomes healthy, and each listed host has the whole state. */
  async settle(): Promise<void> {
    await this.workloads.served(this.hosts);
    await Promise.all(this.pending);
    for (const host of this.hosts) {
      await this.awaitCheck(host);
      const names = new Set(this.read(host, 'corosync.conf').match(/(?<=name: n)\d+/g));
      expect([...names].map(Number), `the hosts in the file of host ${host}`).to.have.members([...this.hosts]);
    }
    await this.workloads.verifyBallast(this.listed);
    await this.workloads.served(this.hosts);
  }

  async logStatus(): Promise<void> {
    await Promise.allSettled(this.listed.filter(({ isRunning }) => isRunning).map((host) => host.chorale('status')));
  }

  async close(): Promise<void> {
    await Promise.all(this.machines.map((host) => host.powerOff()));
    await this.workloads.stopClients();
    await this.arbiter?.close();
    await this.lab.close();
  }

  keepsQuorumWithout(): boolean {
    const others = this.hosts.length - 1;
    return others >= (this.arbiter === undefined ? 2 : 1);
  }

  async drain(host: number, from = host): Promise<void> {
    await this.host(from).chorale(from === host ? 'node drain' : `node drain ${host}`);
  }

  async resume(host: number): Promise<void> {
    await this.host(host).chorale('node resume');
  }

  async stop(id: number): Promise<void> {
    const host = this.host(id);
    this.history.add('leaving', id);
    await host.stop(process.env['DEVICE_STOPS'] !== 'last');
    if (!this.machines.some(({ isRunning }) => isRunning)) this.history.add('allOff', 0);
  }

  async start(id: number): Promise<void> {
    const host = this.host(id);
    if (this.outages === 0) {
      const hasDisk = readdirSync(host.state).length > 0;
      await this.workloads.slowDown(host, hasDisk ? this.listed.find(({ isRunning }) => isRunning) : undefined);
    }
    await host.start();
    this.history.add('back', id);
  }

  awaitVotes(host: number): Promise<void> {
    const votes = this.hosts.length + (this.arbiter === undefined ? 0 : 1);
    return this.repeat(host, 'status', new RegExp(`(?<!not )quorate: ${votes} of ${votes} votes`));
  }

  awaitCheck(host: number): Promise<void> {
    return this.repeat(host, 'status --check');
  }

  async join(sponsor: number): Promise<number> {
    const host = this.host(++this.lastHost);
    await this.workloads.slowDown(host);
    const [token] = /--token \S+/.exec(await this.host(sponsor).chorale('node token'))!;
    await Promise.all([
      host.chorale(`join ${addressOf(sponsor)} ${token} --no-start`),
      eventually('the new file', () => existsSync(join(host.etc, 'corosync.conf'))).then(() => host.start()),
    ]);
    this.hosts = [...this.hosts, host.id];
    this.workloads.startClient(host);
    await this.pushEdit(host.id, 'fencing {', `fencing {\n${fencingOf(host.id)}`);
    return host.id;
  }

  async remove(id: number, from: number): Promise<void> {
    const host = this.host(id);
    const { isRunning } = host;
    this.history.add('leaving', id);
    await this.host(from).chorale(`node remove n${id}`);
    this.hosts = this.hosts.filter((other) => other !== id);
    if (isRunning) this.inBackground(host.stopped());
  }

  push(from: number): Promise<void> {
    return this.pushEdit(from, 'token_warning: 75', 'token_warning: 80');
  }

  async rotateKey(from: number): Promise<void> {
    const before = this.read(from, 'authkey');
    await this.host(from).chorale('key rotate');
    const keys = new Set(this.hosts.map((host) => this.read(host, 'authkey')));
    expect(keys.size === 1 && !keys.has(before), 'all hosts have one new key').to.equal(true);
  }

  async recover(survivor: number): Promise<void> {
    try {
      await this.host(survivor).chorale(`recover --yes n${survivor}`);
    } catch (error) {
      if (!(error instanceof Refusal && error.message.includes('use "chorale node remove" instead'))) throw error;
      for (const host of this.hosts) if (host !== survivor) await this.remove(host, survivor);
    }
    // The manual's last step: a node that was removed before its fencing has no fence method any more. Any other is refused.
    for (const host of this.hosts.filter((one) => one !== survivor))
      await this.host(survivor)
        .chorale(`fence ack --yes ${host}`)
        .catch((error: unknown) => {
          if (!(error instanceof Refusal)) throw error;
        });
    this.hosts = [survivor];
  }

  async install(host: number): Promise<void> {
    this.host(host).release = TODAY;
  }

  async replaceDisk(host: number): Promise<void> {
    const { state } = this.host(host);
    for (const name of readdirSync(state)) rmSync(join(state, name), { recursive: true });
  }

  async fail(hosts: readonly number[]): Promise<void> {
    const survivors = this.hosts.filter((host) => !hosts.includes(host));
    this.beginOutage();
    for (const host of hosts) for (const kind of ['leaving', 'failed'] as const) this.history.add(kind, host);
    await Promise.all(hosts.map((host) => this.host(host).powerOff()));
    await this.repeat(survivors[0]!, 'status --json', new RegExp(`"members":\\[${survivors.join()}\\]`));
    this.inBackground(this.endOutage(survivors));
  }

  async outage(steps: () => Promise<void>): Promise<void> {
    this.beginOutage();
    await steps();
    await this.endOutage(this.hosts);
  }

  async refused(command: () => Promise<unknown>): Promise<void> {
    const state = (): unknown => this.listed.map(({ id, isRunning }) => [isRunning, this.read(id, 'corosync.conf')]);
    const [before, since] = [state(), Date.now()];
    expect(await command().catch((error: unknown) => error)).to.be.instanceOf(Refusal);
    expect(Date.now() - since, 'the time of the refusal').to.be.below(REFUSAL_MS);
    expect(state()).to.deep.equal(before);
  }

  private get listed(): Host[] {
    return this.hosts.map((id) => this.host(id));
  }

  host(id: number): Host {
    return this.machines[id - 1]!;
  }

  private read(host: number, file: string): string {
    return readFileSync(join(this.host(host).etc, file), 'latin1');
  }

  private beginOutage(): void {
    if (this.outages++ === 0) this.history.add('outage', 0);
  }

  private async endOutage(hosts: readonly number[]): Promise<void> {
    await this.workloads.served(hosts);
    if (--this.outages === 0) this.history.add('restored', 0);
  }

  private inBackground(work: Promise<void>): void {
    this.pending.push(work);
    work.catch(() => undefined); // `settle` reports it.
  }

  private async pushEdit(from: number, old: string, edited: string): Promise<void> {
    writeFileSync(this.lab.file('edited'), this.read(from, 'corosync.conf').replace(old, edited));
    await this.host(from).chorale(`config push ${this.lab.file('edited')}`);
    for (const host of this.hosts) expect(this.read(host, 'corosync.conf')).to.include(edited);
  }

  private async repeat(host: number, command: string, pattern = /^/): Promise<void> {
    for (const end = Date.now() + PATIENCE_MS; ; await sleep(1000)) {
      const output = await this.host(host)
        .chorale(command)
        .catch((error: Error) => error);
      if (typeof output === 'string' && pattern.test(output)) return;
      if (Date.now() > end || !this.host(host).isRunning)
        throw new Error(`waited in vain for "chorale ${command}" on host ${host}: ${output}`);
    }
  }
}

import type { ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Arbiter, voting, type Algorithm } from '../../../../system/interop/arbiter.js';
import type { ClusterSettings } from '../../../../system/interop/lab-configuration.js';
import { Lab, type Daemon } from '../../../../system/interop/lab.js';
import { endProcess } from '../../../../support/end-process.js';
import { eventually } from '../../../../support/wait.js';
import { ClientProcess } from '../../../../system/faults/client-process.js';
import { Network } from '../../../../system/faults/network.js';
import type { Fault } from '../../../../system/faults/schedule.js';
import { now } from '../../../../system/faults/writing.js';
import { GUARANTEES, missingJobs, type DurableHistory } from './checks.js';
import { logsOf, type Event, type WorkloadOptions } from './events.js';

const RECOVERY_MS = 120_000;

export interface LoadedSettings extends Partial<ClusterSettings> {
  readonly nodes: number;
  /** Adds a quorum device, whose arbiter is on the host after the nodes. */
  readonly device?: Algorithm;
}

/** Daemons under one quorum rule, and programs that use the map, a lock and a queue (program.ts), for a fixed schedule. */
export class LoadedCluster {
  readonly lab: Lab;
  readonly nodes: readonly number[];
  private readonly arbiter: Arbiter | undefined;
  private readonly devices = new Map<number, ChildProcess>();
  private readonly clients: ClientProcess[] = [];
  private readonly network: Network;
  private splits: Fault[] = [];

  constructor({ device, quorum = [], ...settings }: LoadedSettings) {
    const hosts = settings.nodes + (device === undefined ? 0 : 1);
    this.arbiter = device && new Arbiter(hosts, device);
    const defaults = { transport: 'knet', token: 'default' } as const;
    this.lab = new Lab({ ...defaults, ...settings, hosts, quorum: [...quorum, ...(this.arbiter?.section ?? [])] });
    this.network = new Network(hosts);
    this.nodes = Array.from({ length: settings.nodes }, (_, i) => this.lab.daemon(i + 1, 'chorale').host);
    this.arbiter?.start();
  }

  daemon(node: number): Daemon {
    return this.lab.daemons[node - 1]!;
  }

  /** Starts these nodes, and waits for a ring of all that run, with the vote of the device. */
  async start(...nodes: number[]): Promise<void> {
    for (const node of nodes) this.daemon(node).start();
    await this.lab.oneRing();
    if (this.arbiter === undefined) return;
    for (const node of nodes) this.devices.set(node, this.arbiter.startDevice(this.daemon(node)));
    for (const node of nodes) await voting(this.daemon(node), this.nodes.length + 1, true);
  }

  /** The device stops first, as under systemd. */
  async stop(node: number, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const device = this.devices.get(node);
    if (device !== undefined) await endProcess(device, signal);
    this.daemon(node).signal(signal);
    expect(await this.daemon(node).ended(), `the exit code of node ${node}`).to.equal(signal === 'SIGTERM' ? 0 : null);
  }

  /** Replaces the present partition. A host that no side names reaches all. */
  async partition(...sides: number[][]): Promise<void> {
    const before = this.splits;
    this.splits = sides.flatMap((nodes, i) =>
      sides.slice(i + 1).map((others): Fault => ({ kind: 'split', nodes, others })),
    );
    await Promise.all(this.splits.map((split) => this.network.begin(split)));
    await Promise.all(before.map((split) => this.network.end(split)));
  }

  startProgram(node: number, options: WorkloadOptions = {}): void {
    // On the host, because corosync-qdevice needs a daemon with the default sockets.
    const onHost = ['nsenter', '-t', `${this.daemon(node).pid}`, '-m', '-n'];
    const own = { path: '/run/chorale/choraled.sock', node, number: this.clients.length + 1, mapEveryMs: 0 };
    this.clients.push(new ClientProcess({ ...own, ...options }, 'core/replication/durable/daemons/program.js', onHost));
  }

  /** Waits for further acknowledged writes through each of these nodes. */
  async serves(...nodes: number[]): Promise<void> {
    const from = now();
    for (const node of nodes) {
      const isStored = (event: Event): boolean => event.is === 'written' && typeof event.result === 'number';
      await this.shows(`writes through node ${node}`, [node], (event) => isStored(event) && event.at > from, 5);
    }
  }

  /** Waits until a program on one of these nodes has got the lock after the time `from`. */
  grantsLock(nodes: readonly number[], from = 0): Promise<void> {
    return this.shows(`the lock on node ${nodes.join(' or ')}`, nodes, ({ is, at }) => is === 'held' && at > from);
  }

  /** Ends the programs after their last jobs and reads, and checks all that they saw. */
  async check(): Promise<void> {
    await this.serves(...this.clients.map(({ log }) => log.node));
    for (const client of this.clients) client.quiet();
    const quietAt = now();
    for (const { node } of this.history.logs) {
      await this.shows(
        `the last reads on node ${node}`,
        [node],
        (event) => event.is === 'read' && event.call.from > quietAt,
        20,
      );
    }
    // The check below names the jobs that are lost.
    await eventually('the last jobs', () => missingJobs(this.history).length === 0).catch(() => undefined);
    await Promise.all(this.clients.map((client) => client.kill()));
    const violations = Object.entries(GUARANTEES).flatMap(([property, check]) =>
      check(this.history)
        .slice(0, 3)
        .map((text) => `${property}: ${text}`),
    );
    if (violations.length > 0) expect.fail(violations.join('\n'));
  }

  /** Keeps the logs and the history of a test that has failed. */
  async close(test: Mocha.Test): Promise<void> {
    await Promise.all([...this.clients.map((client) => client.kill()), this.arbiter?.close()]);
    if (!test.isFailed()) return this.lab.close();
    const parent = process.env['CHORALE_LAB_LOGS'] ?? tmpdir();
    mkdirSync(parent, { recursive: true });
    const logs = mkdtempSync(join(parent, 'chorale-logs-'));
    writeFileSync(join(logs, 'history.json'), JSON.stringify({ epochMs: Date.now() - now(), ...this.history }));
    console.log(`      the logs are in ${logs}`);
    await this.lab.close(logs);
  }

  private get history(): DurableHistory {
    const failures = this.lab.daemons.flatMap(({ running, name }) => (running ? [] : [`${name} has ended`]));
    return { logs: logsOf(this.clients), failures, pauses: [], waits: [] };
  }

  private async shows(
    what: string,
    nodes: readonly number[],
    fits: (event: Event) => boolean,
    count = 1,
  ): Promise<void> {
    const holds = (): boolean =>
      logsOf(this.clients).some(({ node, events }) => nodes.includes(node) && events.filter(fits).length >= count);
    await eventually(what, holds, RECOVERY_MS);
  }
}

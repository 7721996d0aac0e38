import { expect } from 'chai';
import { SimulatedCluster, type ConfiguredCluster } from 'chorale/testing';
import { acceptLoss } from '../../../../core/daemon/accept-loss.js';
import { snapshotName } from '../../../../core/replication/storage/format.js';
import { SNAPSHOT_SUFFIX } from '../../../../core/sdk/testing/sim-volume.js';
import type { CkptEngine } from '../../../../plugins/ckpt/engine.js';
import { initFile } from '../../../system/whole/files.js';
import { Programs, SERVICES } from './programs.js';

export const SNAPSHOT = `ckpt${SNAPSHOT_SUFFIX}/${snapshotName(1)}`;

/** The nodes of this file can differ in their services. */
export const unmanaged = (size: number, services = SERVICES): string =>
  initFile(size, ...services).replace('manage_config: yes', '');

/** Simulated daemons with CKPT, EVT and MSG, and the steps of their operator. */
export class StoppingCluster {
  private version = 100;

  private constructor(
    readonly simulated: ConfiguredCluster,
    private readonly file: string,
    readonly lines: string[],
  ) {}

  static async of(file: string | number, seed = 1): Promise<StoppingCluster> {
    const text = typeof file === 'number' ? initFile(file, ...SERVICES) : file;
    const lines: string[] = [];
    const simulated = await SimulatedCluster.fromConfiguration(text, { seed, log: (line) => lines.push(line) });
    return new StoppingCluster(simulated, text, lines);
  }

  static async started(file: string | number, seed = 1): Promise<StoppingCluster> {
    const cluster = await StoppingCluster.of(file, seed);
    await cluster.start(...cluster.simulated.nodeIds);
    return cluster;
  }

  /** CKPT runs only on `hosts`. */
  static async withCkptOn(hosts: readonly number[], size: number, seed = 1): Promise<StoppingCluster> {
    const cluster = await StoppingCluster.of(unmanaged(size, SERVICES.slice(0, 1)), seed);
    const { simulated } = cluster;
    for (const node of simulated.nodeIds) simulated.machine(node).configuration = cluster.textOf(hosts.includes(node));
    await cluster.start(...simulated.nodeIds);
    return cluster;
  }

  on<T>(node: number, work: (programs: Programs) => Promise<T>): Promise<T> {
    return this.simulated.settled(this.begin(node, work));
  }

  begin<T>(node: number, work: (programs: Programs) => Promise<T>): Promise<T> {
    return work(new Programs(() => this.simulated.program(node)));
  }

  async start(...nodes: number[]): Promise<void> {
    await this.simulated.start(...nodes);
    await this.simulated.run(5000);
  }

  /** At once. */
  async stop(...nodes: number[]): Promise<void> {
    await this.simulated.settled(Promise.all(nodes.map((node) => this.simulated.daemon(node).stop())));
  }

  async stopInTurn(...nodes: number[]): Promise<void> {
    for (const node of nodes) {
      await this.stop(node);
      await this.simulated.run(2000);
    }
  }

  push(node: number, hasServices: boolean): Promise<void> {
    const text = this.textOf(hasServices).replace(/config_version: \d+/, `config_version: ${++this.version}`);
    return this.simulated.settled(this.simulated.daemon(node).push(text, { force: true }));
  }

  /** For a file that is not managed. */
  async reload(node: number, hasServices: boolean): Promise<void> {
    this.simulated.machine(node).configuration = this.textOf(hasServices);
    await this.simulated.settled(this.simulated.daemon(node).reload({ force: true }));
  }

  status(node: number): string {
    const engine = this.simulated.node(node).host.service('ckpt')!.engine as CkptEngine;
    return engine.quorumConditions.map(({ text }) => text).join();
  }

  acceptLoss(node: number): Promise<string> {
    return this.simulated.settled(acceptLoss(this.simulated.node(node).host, 'ckpt'));
  }

  /** The nodes that have a snapshot of CKPT. */
  get storing(): number[] {
    return this.simulated.nodeIds.filter((node) => this.simulated.disk(node).volume.contents().has(SNAPSHOT));
  }

  logged(text: string): Promise<void> {
    const from = this.lines.length;
    return this.simulated.until(() => this.lines.slice(from).some((line) => line.includes(text)), text);
  }

  async expectWait(call: Promise<unknown>, milliseconds = 60_000): Promise<void> {
    let hasEnded = false;
    const end = () => (hasEnded = true);
    void call.then(end, end);
    await this.simulated.run(milliseconds);
    expect(hasEnded, 'the call has ended').to.equal(false);
  }

  [Symbol.dispose](): void {
    this.simulated.close();
  }

  textOf(hasServices: boolean): string {
    return hasServices ? this.file : this.file.replaceAll(/service \{[^}]*\}/g, '');
  }
}

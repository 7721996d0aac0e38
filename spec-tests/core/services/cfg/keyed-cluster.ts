import { CsErrorCode } from '../../../../core/base/errors.js';
import {
  cfgPlugin,
  KeyIds,
  type CfgEngine,
  type KeyId,
  type ReloadProgress,
} from '../../../../core/services/cfg/index.js';
import { cmapPlugin, Icmap } from '../../../../core/services/cmap/index.js';
import { StatisticsMap } from '../../../../core/services/cmap/statistics.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import type { Conditions, NetworkFault } from '../../../../core/sdk/testing/conditions.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';
import { FakeClock } from '../../../support/fake-clock.js';

/** How often a daemon polls its sockets for the keys that it has seen. */
const POLL_MS = 200;

/**
 * Simulated nodes with the cfg service and a key file each. The network drops what the receiver has no key for, and the daemon's part
 * is played here: reporting the keys on the wire, and loading a missed key from the file.
 */
export class KeyedCluster {
  readonly sim: SimulatedCluster;
  readonly files = new Map<number, KeyId>();
  /** Of the running nodes. */
  readonly keys = new Map<number, KeyIds>();
  /** Each time that a node came to send what another could not decrypt. */
  readonly breaks: string[] = [];
  private readonly conditions: Conditions;
  private cut: NetworkFault | undefined;
  private groups: number[][] = [];

  constructor(
    readonly nodes: readonly number[],
    first: KeyId,
    seed = 1,
  ) {
    for (const nodeId of nodes) this.files.set(nodeId, first);
    this.sim = new MinimalCluster({ nodes, seed, plugins: (nodeId) => this.pluginsOf(nodeId) });
    this.conditions = (this.sim as unknown as { conditions: Conditions }).conditions;
  }

  start(...nodeIds: number[]): void {
    this.sim.start(...nodeIds);
    this.applyKeys();
  }

  crash(nodeId: number): void {
    this.sim.crash(nodeId);
    this.keys.delete(nodeId);
  }

  partition(...groups: number[][]): void {
    this.groups = groups;
    this.sim.partition(...groups);
  }

  /** Puts a key in the nodes' files, and reloads those that run. */
  reload(key: KeyId, ...nodeIds: number[]): void {
    for (const nodeId of nodeIds) {
      this.files.set(nodeId, key);
      if (this.keys.has(nodeId)) this.cfg(nodeId).reloadHere(() => undefined);
    }
  }

  cfg(nodeId: number): CfgEngine {
    return this.sim.node(nodeId).host.service('cfg')!.engine as CfgEngine;
  }

  async run(milliseconds: number): Promise<void> {
    for (let left = milliseconds; left > 0; left -= POLL_MS) {
      await this.sim.run(Math.min(left, POLL_MS));
      if (left >= POLL_MS) this.poll();
    }
  }

  /** Until all running nodes are one ring and have this key alone. */
  async settled(key: KeyId, limitMs = 60_000): Promise<void> {
    const ids = [...this.keys.keys()].sort().join();
    const isDone = (): boolean =>
      [...this.keys].every(([nodeId, { accepted }]) => {
        const { state, members } = this.sim.node(nodeId).status;
        return accepted.join() === key && state === 'operational' && members.join() === ids;
      });
    for (let waited = 0; !isDone(); waited += POLL_MS) {
      if (waited > limitMs) throw new Error(`not settled on key ${key}: ${JSON.stringify([...this.keys])}`);
      await this.run(POLL_MS);
    }
  }

  private poll(): void {
    for (const [nodeId, keys] of this.keys) {
      const heard = [...this.keys].filter(([other]) => other !== nodeId && this.reaches(other, nodeId));
      const onWire = heard.map(([, { sending }]) => sending);
      const file = this.files.get(nodeId)!;
      const waitsForAnother = new Set([keys.wanted, keys.sending, file]).size === 3;
      if (onWire.includes(file) && (waitsForAnother || !keys.accepted.includes(file))) keys.load(file);
      const seen = onWire.filter((key) => key !== keys.sending && keys.accepted.includes(key));
      if (seen.length > 0) this.cfg(nodeId).keyRotation.seen(seen);
    }
  }

  private reaches(from: number, to: number): boolean {
    return this.groups.length === 0 || this.groups.some((group) => group.includes(from) && group.includes(to));
  }

  private applyKeys(): void {
    const links: [number, number][] = [];
    for (const [from, { sending }] of this.keys) {
      for (const [to, { accepted }] of this.keys) {
        if (accepted.includes(sending)) continue;
        links.push([this.nodes.indexOf(from), this.nodes.indexOf(to)]);
        this.breaks.push(`${this.sim.now}: node ${from} sends ${sending}, node ${to} accepts ${accepted.join()}`);
      }
    }
    if (this.cut !== undefined) this.conditions.end(this.cut);
    this.cut = { kind: 'cut', links };
    this.conditions.begin(this.cut);
  }

  private pluginsOf(nodeId: number) {
    const keys = new KeyIds(this.files.get(nodeId));
    for (const method of ['load', 'sendWith', 'retire'] as const) {
      const change = keys[method].bind(keys);
      keys[method] = (key) => {
        change(key);
        this.applyKeys();
      };
    }
    this.keys.set(nodeId, keys);
    const reload = (progress: ReloadProgress): void => {
      keys.load(this.files.get(nodeId)!);
      progress.keyLoaded();
      progress.finished(CsErrorCode.OK);
    };
    const shutdown = (): void => undefined;
    const statistics = new StatisticsMap(new FakeClock(), () => undefined);
    return [
      cmapPlugin({ map: new Icmap(), statistics, entries: [], addressOf: String, shutdown }),
      cfgPlugin(
        { keys, reload, shutdown, reopenLogs: () => CsErrorCode.OK },
        { addressesOf: () => undefined, ownLinks: [], linksOf: () => undefined, unknownNode: 1 },
      ),
    ];
  }
}

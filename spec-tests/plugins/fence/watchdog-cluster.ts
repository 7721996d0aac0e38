import { CLUSTER_DOCUMENT_KEY } from 'chorale/sdk/engine';
import { CmapClient } from '../../../core/services/cmap/client/client.js';
import { VotequorumClient } from '../../../core/services/votequorum/client/client.js';
import { quorumPlugin } from '../../../core/services/quorum/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import cmanPlugin from '../../../plugins/cman/index.js';
import { StubDaemon } from '../cman/cluster.js';
import { votequorumPlugins, type QuorumKeys } from '../../core/replication/durable/journal-cluster.js';
import { QUICK_RING } from '../../system/sim/cluster-run.js';
import { FenceCluster, type FenceClusterOptions } from './cluster.js';

export const WatchdogProperty = {
  EVIDENCE: 'fence: a node counts as fenced by its watchdog only after its reset',
  ONE_ACTIVE: 'fence: no work moves before its node is fenced',
  SPARED: 'fence: a watchdog resets no healthy or gracefully stopped node',
  END: 'fence: every victim is fenced in the end',
} as const;

interface Device {
  start(node: number): Promise<void>;
  stop?(node: number): void;
}

const LIMIT_MS = 300_000;

export const deviceKeys = (algorithm: string, timeoutMs = 10_000): QuorumKeys => ({
  'device.model': 'net',
  'device.net.algorithm': algorithm,
  'device.votes': 1,
  'device.timeout': timeoutMs,
  'device.sync_timeout': 3 * timeoutMs,
});

/** AMF on nodes that have the shortest watchdog and no fence device, under any quorum rule. */
export class WatchdogCluster extends FenceCluster {
  readonly violations: { property: string; text: string }[] = [];
  /** The nodes that may be reset. */
  readonly losers = new Set<number>();
  private device: Device | undefined;

  constructor(nodes: number, rule: QuorumKeys | 'disk', seed = 1) {
    const options = { nodes, seed, amf: true, hasQuorum: false, parameters: QUICK_RING };
    super({ ...options, daemon: { watchdog_timeout: '2' }, fence: () => [], ...providerOf(nodes, rule) });
    this.wasReset = (node) => {
      this.device?.stop?.(node);
      if (!this.losers.has(node)) this.violate(WatchdogProperty.SPARED, `node ${node}`);
    };
  }

  /** Adds a quorum device or disk, and starts all nodes. */
  async bootWith<T extends Device>(create: (cluster: SimulatedCluster) => T): Promise<T> {
    const device = (this.device = create(this.cluster));
    await this.boot(...this.ids);
    return device;
  }

  async boot(...nodes: number[]): Promise<void> {
    this.start(...nodes);
    await this.cluster.run(1000);
    for (const node of nodes) this.device?.start(node).catch(() => undefined);
    await this.pass(4000);
  }

  pass(ms: number): Promise<void> {
    const end = this.cluster.now + ms;
    return this.checkUntil(() => this.cluster.now >= end, `${ms} ms`);
  }

  async split(...sides: number[][]): Promise<void> {
    this.cluster.partition(...sides);
    await this.pass(QUICK_RING.tokenMs + QUICK_RING.consensusMs + 500);
  }

  /** Waits until `survivor` counts the victims as fenced. */
  fencing(survivor: number, ...victims: number[]): Promise<void> {
    return this.checkUntil(
      () => victims.every((victim) => this.engine(survivor).stateOf(victim) === 'fenced'),
      'fencing',
    );
  }

  async takeover(survivor: number, ...victims: number[]): Promise<void> {
    await this.fencing(survivor, ...victims);
    await this.checkUntil(() => this.active.length === 1, 'the takeover');
  }

  async setExpectedVotes(node: number, votes: number): Promise<void> {
    const program = this.cluster.program(node);
    const client = new VotequorumClient(await this.cluster.settled(program.connect('votequorum')), {
      clock: program.clock,
    });
    await this.cluster.settled(client.setExpectedVotes(votes));
  }

  /** Changes a key of the quorum section on all nodes, as a reload does. */
  async setQuorumKey(key: string, value: string | number): Promise<void> {
    for (const node of this.up) {
      const program = this.cluster.program(node);
      const client = new CmapClient(await this.cluster.settled(program.connect('cmap')), { clock: program.clock });
      await this.cluster.settled(client.set(`quorum.${key}`, typeof value === 'string' ? 'string' : 'u32', value));
    }
    await this.pass(2000);
  }

  /** Rejects at the first violation. */
  private async checkUntil(isDone: () => boolean, what: string): Promise<void> {
    const end = this.cluster.now + LIMIT_MS;
    do {
      await this.cluster.run(100);
      for (const node of this.up)
        for (const other of this.up)
          if (this.engine(node).stateOf(other) === 'fenced') this.violate(WatchdogProperty.EVIDENCE, `node ${other}`);
      if (this.active.length > 1) this.violate(WatchdogProperty.ONE_ACTIVE, `it runs on ${this.active.join()}`);
      if (this.cluster.now > end) this.violate(WatchdogProperty.END, `no end of the wait for ${what}`);
      if (this.violations.length > 0) throw new Error(JSON.stringify(this.violations));
    } while (!isDone());
  }

  private violate(property: string, text: string): void {
    this.violations.push({ property, text: `${text} at ${Math.round(this.cluster.now)} ms` });
  }
}

export function providerOf(size: number, rule: QuorumKeys | 'disk'): FenceClusterOptions {
  const nodes = Array.from({ length: size }, (_, at) => at + 1);
  if (rule !== 'disk') return { plugins: (node) => votequorumPlugins(node, rule, new Map(nodes.map((id) => [id, 1]))) };
  const listed = nodes.map((node) => ['clusternode', { name: `n${node}`, nodeid: `${node}` }, []]);
  const elements = [
    ['cman', { expected_votes: `${2 * size - 1}` }, []],
    ['quorumd', {}, []],
    ['clusternodes', {}, listed],
  ];
  const keys = { [CLUSTER_DOCUMENT_KEY]: JSON.stringify(['cluster', { name: 'disk', config_version: '1' }, elements]) };
  const daemons = nodes.map((node) => new StubDaemon(node, keys));
  return {
    plugins: (node) => [daemons[node - 1]!.control, quorumPlugin(true), cmanPlugin],
    capabilities: (node) => ({ configuration: () => daemons[node - 1]!.configuration }),
  };
}

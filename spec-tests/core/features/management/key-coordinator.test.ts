import { expect } from 'chai';
import {
  KeyCoordinator,
  type KeyHolder,
  type KeyOrder,
  type KeyState,
} from '../../../../core/features/management/keys/coordinator.js';

/** Three nodes, whose keys are their own ids. After each order, a restart of all must find a key that all have. */
class Cluster {
  readonly files: { installed: string; staged?: string | undefined; previous?: string | undefined }[] = [1, 2, 3].map(
    () => ({ installed: 'key 0' }),
  );
  readonly violations: string[] = [];
  sending = 'key 0';
  keys = 0;

  /** From order number `step` on, the `failing` nodes do not answer. */
  coordinator(own: number, step = Infinity, failing: number[] = [], absent: number[] = []): KeyCoordinator {
    const nodes = this.files.map((_, nodeId): KeyHolder => {
      const order = async (one: KeyOrder): Promise<void> => {
        if (step-- <= 0 && failing.includes(nodeId)) throw new Error('lost');
        this.apply(nodeId, one);
        holder.state = this.stateOf(nodeId);
      };
      const holder = { nodeId, state: this.stateOf(nodeId), order };
      return holder;
    });
    return new KeyCoordinator({
      nodes: nodes.filter(({ nodeId }) => !absent.includes(nodeId)),
      own: nodes[own]!,
      absent: new Map(absent.map((nodeId) => [nodeId, 'down'])),
      findKey: async (id) => Object.values(this.files[own]!).find((key) => key === id),
      newKey: () => `key ${++this.keys}`,
    });
  }

  expectOnly(installed: string): void {
    expect([this.files, this.violations]).to.deep.equal([[{ installed }, { installed }, { installed }], []]);
  }

  private stateOf(nodeId: number): KeyState {
    const { installed, staged } = this.files[nodeId]!;
    return { installed, staged, loaded: [...new Set([this.sending, installed])] };
  }

  private apply(nodeId: number, order: KeyOrder): void {
    const { files } = this;
    const { installed, staged } = files[nodeId]!;
    if (order.kind === 'stage') files[nodeId]!.staged = order.key;
    if (order.kind === 'install' && installed !== order.id) files[nodeId] = { installed: staged!, previous: installed };
    if (order.kind === 'clean') files[nodeId] = { installed };
    if (order.kind === 'await' && this.sending !== order.id) throw new Error('timeout');
    if (files.every((one) => one.installed === files[0]!.installed)) this.sending = files[0]!.installed;
    const isCommon = (key: string): boolean => files.every((one) => [one.installed, one.staged].includes(key));
    if (!files.some((one) => isCommon(one.installed))) this.violations.push(JSON.stringify(files));
  }
}

const ignore = (): undefined => undefined;
const FAILURES = [[0], [1], [2], [0, 1, 2]].flatMap((nodes) =>
  Array.from({ length: 13 }, (_, step) => [step, nodes] as const),
);

describe('management: a key rotation that is interrupted at any step', () => {
  it('is resumed with a fresh key, also after a second interruption', async () => {
    for (const first of FAILURES) {
      for (const second of FAILURES) {
        const cluster = new Cluster();
        await cluster
          .coordinator(0, ...first)
          .rotate()
          .catch(ignore);
        await cluster
          .coordinator(1, ...second)
          .rotate()
          .catch(ignore);
        const fresh = `key ${cluster.keys + 1}`;
        await cluster.coordinator(2).rotate();
        cluster.expectOnly(fresh);
      }
    }
  });

  it('is cancelled, and never locks out a node that is down', async () => {
    for (const failure of FAILURES) {
      for (const down of [0, 1, 2]) {
        const cluster = new Cluster();
        await cluster
          .coordinator(0, ...failure)
          .rotate()
          .catch(ignore);
        const { sending } = cluster;
        await cluster
          .coordinator((down + 1) % 3, Infinity, [], [down])
          .cancel()
          .catch(ignore);
        await cluster.coordinator(down).cancel();
        cluster.expectOnly(sending);
      }
    }
  });

  it('keeps the one new master key of the satellites', async () => {
    for (const failure of FAILURES) {
      const cluster = new Cluster();
      await cluster
        .coordinator(1, ...failure)
        .beginForSatellites()
        .catch(ignore);
      const { keyId } = await cluster.coordinator(1).beginForSatellites();
      await cluster.coordinator(2).beginForSatellites();
      await cluster
        .coordinator(0, ...failure)
        .finishForSatellites()
        .catch((error: Error) => expect(error.message).to.include('repeat the command'));
      await cluster.coordinator(2).finishForSatellites();
      cluster.expectOnly(keyId);
    }
  });
});

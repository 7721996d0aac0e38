import assert from 'node:assert/strict';
import { expect } from 'chai';
import type { ConfiguredCluster } from '../../../../core/sdk/testing/configured/types.js';
import { FENCE_SERVICE, POWER_SWITCH, TWO_NODE, WatchedCluster, fileOf } from '../../host/authority/pair-cluster.js';
import { ledger } from './ledger.js';
import { LedgerRun } from './upgrade-run.js';

describe("a switch of a plugin's code on whole daemons", () => {
  let run: LedgerRun;
  let cluster: ConfiguredCluster;
  afterEach(() => cluster.close());
  const add = (node: number, id: string): Promise<void> => cluster.settled(run.add(run.client(node), id));

  async function boot(file: string): Promise<void> {
    const { simulated } = await WatchedCluster.create(file, { plugins: (node) => [run.files.get(node)!] });
    cluster = simulated;
    run = new LedgerRun('durable', ledger('durable', 1), [1, 2], 1, () => cluster);
    await cluster.start();
    await cluster.formed(1, 2);
    await add(1, 'before');
  }

  /** Node 1 of a fenced pair loses power when node 2 has reached this step. */
  async function failAt(step: 'offered' | 'running'): Promise<void> {
    await boot(fileOf(2, TWO_NODE, FENCE_SERVICE, POWER_SWITCH, 'system {\nmanage_config: yes\n}\n'));
    for (const node of run.nodes) cluster.disk(node).volume.latencyMs = 10;
    void cluster
      .daemon(2)
      .deploy(ledger('durable', 2))
      .catch(() => undefined);
    await cluster.until(() => run.hosted(2).code![step]?.version === '2.0.0', step);
    cluster.powerOff(1);
  }

  it('ends on the survivor of a fenced pair', async () => {
    await failAt('offered');
    await run.serves(2, [2]);
    await add(2, 'alone');
    await cluster.start();
    await run.serves(2);
    expect((await run.check()).join(' ')).to.equal('before,1 alone,2');
  });

  it('waits for the other node of a pair, if that fails while the new engine starts', async () => {
    await failAt('running');
    await cluster.until(() => /waiting for node 1.*chorale/.test(run.hosted(2).durability!.status.text), 'the remedy');
    await cluster.start();
    await run.serves(2);
    expect((await run.check()).join(' ')).to.equal('before,1');
  });

  it('takes files, and no deployment, on a ring without a key', async () => {
    const file = fileOf(2, TWO_NODE, 'system {\nmanage_config: yes\n}\n');
    await boot(file.replace('secauth: off', 'crypto_cipher: none\ncrypto_hash: none'));
    await assert.rejects(cluster.settled(cluster.daemon(1).deploy(ledger('durable', 2))), /key/);
    for (const node of run.nodes) run.offer(node, ledger('durable', 2));
    await run.serves(2);
    await add(2, 'after');
    expect((await run.check()).join(' ')).to.equal('before,1 after,2');
  });
});

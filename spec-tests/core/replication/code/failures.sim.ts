import assert from 'node:assert/strict';
import { expect } from 'chai';
import type { Plugin } from 'chorale/sdk';
import { ledger } from './ledger.js';
import { LedgerRun } from './upgrade-run.js';

describe("a switch of a plugin's code", () => {
  let run: LedgerRun;
  afterEach(() => run.cluster.close());
  const settled = <T>(work: Promise<T>): Promise<T> => run.cluster.settled(work);
  const add = (node: number, id: string): Promise<void> => settled(run.add(run.client(node), id));
  const entries = async (nodes?: number[]): Promise<string> => (await run.check(nodes)).join(' ');

  for (const [kind, fails] of [
    ['durable', 'load'],
    ['durable', 'activated'],
    ['memory', 'load'],
    ['memory', 'activated'],
  ] as const)
    for (const command of ['a first deployment', '--fresh'])
      for (const [nodes, failing] of [
        [[1, 2], [1]],
        [[1, 2], [2]],
        [
          [1, 2, 3],
          [2, 3],
        ],
      ] as [number[], number[]][])
        it(`is undone if ${fails} of a ${kind} engine fails on ${failing.join()} of ${nodes.length} nodes: ${command}`, async () => {
          run = await new LedgerRun(kind, ledger(kind, 1), nodes).start();
          await add(1, 'before');
          const second = ledger(kind, 2, { fails, onlyOn: failing });
          if (command === '--fresh') for (const node of nodes) run.offer(node, second);
          else
            await assert.rejects(
              settled(run.cluster.deploy(1, second)),
              new RegExp(`earlier code.*node [${failing.join('')}]`),
            );
          await run.cluster.run(1500);
          await run.serves(1);
          await add(1, 'after');
          expect(await entries()).to.equal('before,1 after,1');
        });

  it('stays deployed if the files cannot load its records, when a second node fails in its first minute', async () => {
    run = await new LedgerRun('durable', ledger('durable', 1, { newestFormat: 1 })).start();
    const { cluster } = run;
    await add(1, 'before');
    await assert.rejects(settled(cluster.deploy(1, ledger('durable', 2, { fails: 'load', onlyOn: [3] }))), /node 3/);
    await add(1, 'between');
    cluster.crash(2);
    await cluster.until(() => run.hosted(1).code!.rejected?.version === '1.0.0', 'the failure of the files');
    cluster.start();
    await cluster.run(3000);
    await run.serves(2, [1, 2]);
    await add(1, 'after');
    expect(await entries([1, 2])).to.equal('before,1 between,2 after,2');
  });

  /** Version 1 serves, and all nodes crash at this step of the next deployment. */
  async function cutPower(origin: string, next: Plugin, step: 'offered' | 'replaced'): Promise<void> {
    const first = ledger('durable', 1);
    run = await new LedgerRun('durable', origin === 'files' ? first : undefined, [1, 2]).start();
    if (origin !== 'files') await settled(run.cluster.deploy(1, first));
    await add(1, 'before');
    // Each step then lasts longer than the interval of `until`.
    for (const node of run.nodes) run.cluster.disk(node).volume.latencyMs = 10;
    void run.cluster.deploy(1, next).catch(() => undefined);
    await run.cluster.until(
      () => run.hosted(1).code![step === 'offered' ? 'offered' : 'running']?.version === '2.0.0',
      step,
    );
    for (const node of run.nodes) run.cluster.crash(node);
    run.cluster.start();
  }

  for (const origin of ['files', 'a deployment'])
    for (const step of ['offered', 'replaced'] as const) {
      it(`from ${origin} changes no result after a power cut when the code is ${step}`, async () => {
        await cutPower(origin, ledger('durable', 2), step);
        await run.serves(2);
        expect(await entries()).to.equal('before,1');
      });

      it(`from ${origin} is undone after a power cut when failing code is ${step}`, async () => {
        await cutPower(origin, ledger('durable', 2, { fails: 'load' }), step);
        await run.cluster.run(2000);
        await run.serves(1);
        await add(1, 'after');
        expect(await entries()).to.equal('before,1 after,1');
      });
    }

  for (const isDeployed of [true, false])
    it(`waits for the deployments if its record is damaged, and the plugin is ${isDeployed ? '' : 'not '}deployed`, async () => {
      run = await new LedgerRun('memory', ledger('memory', 1), [1]).start();
      const { cluster } = run;
      if (isDeployed) await settled(cluster.deploy(1, ledger('memory', 2)));
      cluster.crash(1);
      cluster.disk(1).put('plugin-code.ledger', Uint8Array.of(0));
      cluster.start();
      const first = run.hosted(1).code!;
      await run.serves(isDeployed ? 2 : 1);
      expect(first.hasServed).to.equal(false);
    });

  it('waits until the old code has read its log', async () => {
    run = await new LedgerRun('durable', ledger('durable', 1), [1, 2]).start();
    await add(1, 'before');
    const { cluster, nodes } = run;
    for (const node of nodes) cluster.crash(node);
    for (const node of nodes) cluster.disk(node).volume.latencyMs = 200;
    cluster.start();
    for (const node of nodes) run.offer(node, ledger('durable', 2));
    await run.serves(2);
    expect(await entries()).to.equal('before,1');
  });

  it('is not undone by members that have missed it, after the other one has restarted', async () => {
    run = await new LedgerRun('memory', ledger('memory', 1), [1, 2, 3, 4, 5]).start();
    const { cluster } = run;
    cluster.partition([1, 2, 3], [4, 5]);
    await cluster.formed(1, 2, 3);
    const second = ledger('memory', 2);
    for (const node of [1, 2, 3]) run.offer(node, second);
    await run.serves(2, [1, 2, 3]);
    await add(1, 'before');
    await cluster.run(100);
    cluster.crash(3);
    cluster.start();
    await cluster.formed(1, 2, 3);
    cluster.partition([1, 2], [3, 4, 5]);
    await cluster.formed(3, 4, 5);
    await add(4, 'refused');
    await add(3, 'after');
    expect(await entries([3])).to.equal('before,2 after,2');
  });
});

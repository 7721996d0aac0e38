import assert from 'node:assert/strict';
import { expect } from 'chai';
import { definePlugin } from 'chorale/sdk';
import { ADD_NEW, COUNT, DEFER, KINDS, SERVICE, ledger } from './ledger.js';
import { LedgerRun, runUpgrades } from './upgrade-run.js';

describe('the code of a plugin', () => {
  let run: LedgerRun;
  afterEach(() => run.cluster.close());
  const settled = <T>(work: Promise<T>): Promise<T> => run.cluster.settled(work);
  const add = (node: number, id: string): Promise<void> => settled(run.add(run.client(node), id));
  const warnings = (node: number): string =>
    run
      .hosted(node)
      .code!.conditions.map(({ text }) => text)
      .join();
  async function restart(node: number): Promise<void> {
    await settled(run.cluster.node(node).host.prepareStop());
    await run.cluster.leave(node);
    run.cluster.start();
    await run.cluster.formed(...run.nodes);
  }

  for (const kind of KINDS) {
    it(`is switched at one position under load, and every call gets an outcome: ${kind}`, async () => {
      run = await new LedgerRun(kind, undefined).start();
      await settled(run.cluster.deploy(1, ledger(kind, 1)));
      run.beginLoad(50);
      await run.cluster.run(200);
      await settled(run.cluster.deploy(2, ledger(kind, 2)));
      await run.cluster.run(200);
      await settled(run.cluster.rollback(3, SERVICE.name));
      await run.cluster.run(200);
      const versions = (await run.check()).map(([, version]) => version);
      expect(versions.join('')).to.match(/^1+2+1+$/);
      if (kind === 'session') expect([...run.unknown, ...run.refused]).to.deep.equal([]);
    });

    it(`stays when the new one cannot load the state: ${kind}`, async () => {
      run = await new LedgerRun(kind, ledger(kind, 1)).start();
      await add(1, 'before');
      await assert.rejects(
        settled(run.cluster.deploy(1, ledger(kind, 2, { fails: 'load' }))),
        /earlier code.*unknown format/,
      );
      await run.serves(1);
      await add(2, 'after');
      expect(await run.check()).to.have.length(2);
    });
  }

  for (const kind of ['memory', 'durable'] as const) {
    it(`from files serves until every member has offered the next one: ${kind}`, async () => {
      run = await new LedgerRun(kind, ledger(kind, 1)).start();
      const second = ledger(kind, 2);
      await settled(run.client(1).send(DEFER, 'deadline'));
      await settled(run.client(1).send(COUNT, null));
      for (const node of [1, 2]) run.offer(node, second);
      await run.cluster.run(1000);
      await assert.rejects(settled(run.client(1).send(ADD_NEW, 'early')), /NOT_SUPPORTED/);
      await add(1, 'old');
      expect(warnings(3)).to.match(/until all members have version 2.0.0.*on node 3.*--fresh/);
      run.offer(3, second);
      await run.serves(2);
      await settled(run.client(3).send(ADD_NEW, 'new'));
      expect(await settled(run.client(1).send(COUNT, null)), 'the local data').to.equal(2);
      await run.cluster.run(6000);
      expect((await run.check()).join(' ')).to.equal('old,1 new,2 deadline,2');
      expect(warnings(3)).to.equal('');
    });

    for (const nodes of [
      [1, 2],
      [1, 2, 3],
    ])
      it(`keeps the state while ${nodes.length} daemons restart with other files: ${kind}`, async () => {
        run = await new LedgerRun(kind, ledger(kind, 1), nodes).start();
        await add(1, 'before');
        for (const node of nodes) run.files.set(node, ledger(kind, 2));
        await restart(1);
        await assert.rejects(
          settled(run.client(1).add('other')),
          /does not serve on node 1, where the files have version 2/,
        );
        expect(warnings(2)).to.include('does not serve on node 1');
        await add(2, 'meanwhile');
        for (const node of nodes.slice(1)) await restart(node);
        await run.serves(2);
        await add(1, 'after');
        expect(await run.check()).to.have.length(kind === 'durable' && nodes.length === 2 ? 2 : 3);
      });

    it(`of a section does not serve again after a deployment: ${kind}`, async () => {
      run = await new LedgerRun(kind, ledger(kind, 1)).start();
      run.cluster.crash(3);
      await run.cluster.formed(1, 2);
      await settled(run.cluster.deploy(1, ledger(kind, 2)));
      await settled(run.client(1).send(ADD_NEW, 'new'));
      run.cluster.start();
      await run.serves(2);
      for (const node of run.nodes) run.cluster.crash(node);
      run.beginLoad(5);
      run.cluster.start();
      await run.serves(2);
      await run.cluster.run(20);
      expect(new Set((await run.check()).map(([, version]) => version))).to.deep.equal(new Set([2]));
    });

    it(`reaches a node that has missed two formats: ${kind}`, async () => {
      run = await new LedgerRun(kind, undefined).start();
      await settled(run.cluster.deploy(1, ledger(kind, 1)));
      await add(1, 'first');
      await run.cluster.run(100);
      run.cluster.partition([1, 2], [3]);
      await run.cluster.formed(1, 2);
      for (const version of [2, 3]) {
        await settled(run.cluster.deploy(1, ledger(kind, version, { oldestFormat: version - 1 })));
        await add(2, `with ${version}`);
      }
      run.cluster.partition();
      await run.serves(3);
      expect(await run.check()).to.have.length(3);
    });

    it(`returns to the previous deployment when a hook of the new one throws: ${kind}`, async () => {
      run = await new LedgerRun(kind, undefined).start();
      await settled(run.cluster.deploy(1, ledger(kind, 1)));
      await add(1, 'before');
      await assert.rejects(settled(run.cluster.deploy(1, ledger(kind, 2, { fails: 'activated' }))), /wrong assumption/);
      await restart(2);
      await run.serves(1);
      expect(await run.check()).to.have.length(1);
    });
  }

  it('stays deployed when it fails on one node, and the earlier one cannot load its records', async () => {
    run = await new LedgerRun('durable', undefined).start();
    await settled(run.cluster.deploy(1, ledger('durable', 1, { newestFormat: 1 })));
    await add(1, 'before');
    const second = ledger('durable', 2, { fails: 'load', onlyOn: [2] });
    await assert.rejects(settled(run.cluster.deploy(1, second)), /node 2/);
    await run.cluster.run(3000);
    await add(1, 'after');
    await settled(run.cluster.deploy(1, ledger('durable', 3)));
    expect(await run.check()).to.have.length(2);
  });

  it('does not return to the files that a switch has left, even if most members have them', async () => {
    run = await new LedgerRun('memory', ledger('memory', 1), [1, 2, 3, 4, 5]).start();
    const { cluster } = run;
    cluster.partition([1, 2, 3], [4, 5]);
    await cluster.formed(1, 2, 3);
    const second = ledger('memory', 2);
    for (const node of [1, 2, 3]) run.offer(node, second);
    await run.serves(2, [1, 2, 3]);
    await add(1, 'before');
    cluster.partition([1, 2], [3, 4, 5]);
    await cluster.formed(3, 4, 5);
    expect(warnings(3)).to.include('does not serve on nodes 4, 5');
    for (const node of [4, 5]) run.offer(node, second);
    await run.serves(2, [3, 4, 5]);
    await add(4, 'after');
    expect((await run.check([3, 4, 5])).join(' ')).to.equal('before,2 after,2');
  });

  it('has one result of the log after a power cut at any step of the switch', async () => {
    for (const step of ['offered', 'replaced', 'served'] as const) {
      run = await new LedgerRun('durable', ledger('durable', 1)).start();
      run.beginLoad(50);
      void run.cluster.deploy(1, ledger('durable', 2)).catch(() => undefined);
      const isReached = (): boolean => {
        const { offered, running, hasServed } = run.hosted(2).code!;
        return step === 'offered' ? offered !== undefined : running.revision > 0 && (hasServed || step === 'replaced');
      };
      await run.cluster.until(isReached, step);
      for (const node of run.nodes) run.cluster.crash(node);
      run.cluster.start();
      await run.serves(2);
      await run.check();
      run.cluster.close();
    }
  });

  it('is taken back when it fails on one of two nodes, and the rollback stays as it was', async () => {
    run = await new LedgerRun('durable', undefined, [1, 2]).start();
    for (const version of [1, 2]) await settled(run.cluster.deploy(1, ledger('durable', version)));
    await add(1, 'before');
    const third = ledger('durable', 3, { fails: 'load', onlyOn: [2] });
    await assert.rejects(settled(run.cluster.deploy(1, third)), /earlier code.*node 2.*unknown format/);
    await run.serves(2);
    await settled(run.cluster.rollback(1, SERVICE.name));
    await run.serves(1);
    expect(await run.check()).to.have.length(1);
  });

  it('keeps the commands of its section, because a bundle has no files', async () => {
    const at = (place: string) => ({ commands: { ledger: new URL(`file:///${place}/commands.js`) } });
    run = await new LedgerRun('memory', { ...ledger('memory', 1), ...at('opt') }).start();
    await settled(run.cluster.deploy(1, { ...ledger('memory', 2), ...at('bundle') }));
    expect(run.hosted(1).plugin).to.deep.include({ version: '2.0.0', ...at('opt') });
  });

  it('is not deployed for a low-level engine, another id or another kind of state', async () => {
    run = await new LedgerRun('memory', ledger('memory', 1)).start();
    const refuses = (plugin: Parameters<typeof definePlugin>[0], cause: RegExp): Promise<void> =>
      assert.rejects(settled(run.cluster.deploy(1, definePlugin(plugin))), cause);
    const second = ledger('memory', 2);
    await refuses({ ...second, create: () => ({ ...SERVICE, priority: 10, version: 0, messages: [] }) }, /low-level/);
    await refuses({ ...second, service: { ...SERVICE, id: 61 } }, /keep the id/);
    await refuses(ledger('durable', 2), /between memory and disk/);
  });
});

describe('upgrades of a plugin under faults', () => {
  it('lose no update', () => runUpgrades(1));
});

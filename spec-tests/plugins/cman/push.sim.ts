import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { SimulatedCluster, type ConfiguredCluster } from 'chorale/testing';
import type { MachineCluster } from '../../../core/sdk/testing/configured/cluster.js';
import { pluginViews } from '../../../core/daemon/monitoring/overview/plugin-views.js';
import type { QuorumEngine } from '../../../core/services/quorum/engine.js';

const TRUSTED = '<totem token="1000" secauth="off"/>';

function fileOf(version: number, alias = '', totem = TRUSTED): string {
  const nodes = [1, 2, 3].map((id) => `<clusternode name="n${id}" nodeid="${id}"/>`).join('');
  return `<cluster name="shop" config_version="${version}" alias="${alias}">
  <!-- A comment -->
  <cman transport="udpu" disable_openais="1"/>${totem}<clusternodes>${nodes}</clusternodes>
</cluster>`;
}

describe('a pushed cluster.conf', () => {
  let cluster: MachineCluster;
  afterEach(() => cluster.close());

  const isQuorate = (id: number): boolean => (cluster.node(id).host.service('quorum')!.engine as QuorumEngine).quorate;
  const versionOf = (id: number): number => Number(cluster.daemon(id).config.totem.configVersion);
  const push = (text: string, options = {}, id = 1): Promise<void> => cluster.daemon(id).push(text, options);
  const warningsOn = (id: number): string[] =>
    pluginViews([cluster.node(id).host.service('cman')!]).flatMap(({ warnings }) => warnings);

  async function form(text = fileOf(1)): Promise<void> {
    cluster = (await SimulatedCluster.fromConfiguration(text)) as ConfiguredCluster as MachineCluster;
    await cluster.start();
    await cluster.until(() => cluster.nodeIds.every(isQuorate), 'quorum');
    await cluster.formed(1, 2, 3);
    await cluster.run(500);
  }

  async function expectEverywhere(text: string, version: number): Promise<void> {
    await cluster.run(500);
    for (const id of cluster.nodeIds)
      expect([cluster.machine(id).configuration, versionOf(id), isQuorate(id)]).to.deep.equal([text, version, true]);
  }

  /** Node 3 misses the reload of version 2, and returns with a file that it has not loaded. */
  async function cutOffWithDraft(draft: string, text: string): Promise<void> {
    cluster.partition([1, 2], [3]);
    await cluster.formed(1, 2);
    for (const id of cluster.nodeIds) cluster.machine(id).configuration = id === 3 ? draft : text;
    await cluster.settled(cluster.daemon(1).reload());
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await cluster.run(5000);
  }

  it('replaces the file of every node, also after an edit in place', async () => {
    await form();
    await cluster.settled(push(fileOf(2, 'new')));
    await expectEverywhere(fileOf(2, 'new'), 2);
    cluster.machine(2).configuration = fileOf(3);
    await cluster.settled(push(fileOf(3), {}, 2));
    await expectEverywhere(fileOf(3), 3);
  });

  it('changes no node if it is cut short, has no higher version, or cannot be stored on one', async () => {
    await form();
    await rejects(cluster.settled(push(fileOf(2).slice(0, -20))), /no node was changed/);
    await rejects(cluster.settled(push(fileOf(1, 'new'))), /version 1 is in use: raise config_version/);
    cluster.machine(3).disk.trouble = 'full';
    await rejects(cluster.settled(push(fileOf(2))), /node 3 \(n3\): .* cannot be replaced: ENOSPC/);
    await expectEverywhere(fileOf(1), 1);
    expect([...cluster.machine(2).files.keys()].filter((path) => path.includes('cluster.conf.'))).to.deep.equal([]);
  });

  it('wins on all nodes or on none if another has the same version', async () => {
    await form();
    const texts = [fileOf(2, 'one'), fileOf(2, 'other')];
    const results = await cluster.settled(Promise.allSettled(texts.map((text, at) => push(text, {}, at + 1))));
    expect(results.map(({ status }) => status)).to.have.members(['fulfilled', 'rejected']);
    await expectEverywhere(texts[results.findIndex(({ status }) => status === 'fulfilled')]!, 2);
  });

  it('reaches a node that was down when it returns', async () => {
    await form();
    cluster.crash(3);
    await cluster.formed(1, 2);
    await rejects(cluster.settled(push(fileOf(2))), /these nodes are down: n3/);
    await cluster.settled(push(fileOf(2), { allowDown: true }));
    await cluster.start(3);
    await cluster.until(() => versionOf(3) === 2 && isQuorate(3), 'the new version');
    await expectEverywhere(fileOf(2), 2);
  });

  it('replaces a later draft on a node that has missed it, and keeps the draft', async () => {
    await form();
    cluster.partition([1, 2], [3]);
    await cluster.formed(1, 2);
    cluster.machine(3).configuration = fileOf(7, 'draft');
    await cluster.settled(push(fileOf(2), { allowDown: true }));
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await cluster.run(3000);
    await expectEverywhere(fileOf(2), 2);
    const [, kept] = [...cluster.machine(3).files].find(([path]) => path.endsWith('.previous'))!;
    expect(kept).to.equal(fileOf(7, 'draft'));
  });

  it('is refused without quorum, because it would replace the version of the nodes that have it', async () => {
    await form();
    cluster.partition([1, 2], [3]);
    await cluster.formed(3);
    await rejects(cluster.settled(push(fileOf(2), { allowDown: true }, 3)), /this node has no quorum/);
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await expectEverywhere(fileOf(1), 1);
  });

  it('admits a node that has started with it before the members use it', async () => {
    await form();
    cluster.crash(3);
    cluster.machine(3).configuration = fileOf(2);
    await cluster.formed(1, 2);
    await cluster.start(3);
    await cluster.run(5000);
    expect(cluster.nodeIds.map(isQuorate)).to.deep.equal([true, true, false]);
    await cluster.settled(push(fileOf(2)));
    await expectEverywhere(fileOf(2), 2);
    cluster.crash(1);
    await cluster.run(65_000);
    expect([2, 3].map(isQuorate)).to.deep.equal([true, true]);
  });

  it('ends on all nodes or on none, whenever a node fails during the push', async () => {
    const outcomes = new Set<number>();
    for (const [victim, delayMs] of [1, 3].flatMap((id) => [3, 16, 24, 60].map((ms) => [id, ms] as const))) {
      await form();
      push(fileOf(2)).catch(() => undefined);
      await cluster.run(delayMs);
      cluster.crash(victim);
      await cluster.run(6000);
      await cluster.start(victim);
      await cluster.run(6000);
      outcomes.add(versionOf(2));
      await expectEverywhere(fileOf(versionOf(2)), versionOf(2));
      cluster.close();
    }
    expect([...outcomes]).to.have.members([1, 2]);
  });

  it('gives quorum back to an outdated node that takes part in the next reload', async () => {
    const open = (version: number): string => fileOf(version, '', '<totem token="1000"/>');
    await form(open(2));
    cluster.crash(3);
    cluster.machine(3).configuration = open(1);
    await cluster.start(3);
    await cluster.run(5000);
    for (const id of cluster.nodeIds) cluster.machine(id).configuration = open(3);
    await cluster.settled(cluster.daemon(1).reload());
    await cluster.run(1000);
    await expectEverywhere(open(3), 3);
  });

  it('is not reloaded from files that differ under one version', async () => {
    await form();
    for (const id of cluster.nodeIds) cluster.machine(id).configuration = fileOf(2, id === 3 ? 'other' : 'one');
    await rejects(cluster.settled(cluster.daemon(1).reload()), /no node uses version 2.*node 3 \(n3\): .*differs/);
    expect(cluster.nodeIds.map(versionOf)).to.deep.equal([1, 1, 1]);
  });

  it('may differ in the settings of a host', async () => {
    await form();
    for (const id of cluster.nodeIds)
      cluster.machine(id).configuration = fileOf(2, '', `${TRUSTED}<logging debug="${id === 3 ? 'on' : 'off'}"/>`);
    await cluster.settled(cluster.daemon(1).reload());
    await cluster.run(500);
    expect(cluster.nodeIds.map(versionOf)).to.deep.equal([2, 2, 2]);
  });

  it('ends the warning about a node that has started with another file of the same version', async () => {
    await form();
    expect(warningsOn(1)).to.deep.equal([]);
    cluster.crash(3);
    cluster.machine(3).configuration = fileOf(1, 'other');
    await cluster.start(3);
    await cluster.formed(1, 2, 3);
    expect(warningsOn(1).join()).to.match(/version 1 .* on n3 differs/);
    expect(warningsOn(3).join()).to.match(/version 1 .* on n1, n2 differs/);
    await cluster.settled(push(fileOf(2)));
    await expectEverywhere(fileOf(2), 2);
    expect(cluster.nodeIds.flatMap(warningsOn)).to.deep.equal([]);
  });

  it('is reloaded from files that differ only as editors save them, or in a password', async () => {
    const fileWith = (password: string): string =>
      fileOf(2, '', `${TRUSTED}<fencedevices><fencedevice name="a" agent="b" passwd="${password}"/></fencedevices>`);
    await form();
    cluster.machine(1).configuration = fileWith('one');
    cluster.machine(2).configuration = `\uFEFF<?xml version="1.0"?>\n${fileWith('two')}\n`.replaceAll('\n', '\r\n');
    cluster.machine(3).configuration = fileWith('one')
      .replace('A comment', 'Another')
      .replace('name="a" agent="b"', `agent='b'\n\tname='&#97;'`);
    await cluster.settled(cluster.daemon(1).reload());
    await cluster.run(500);
    expect(cluster.nodeIds.map(versionOf)).to.deep.equal([2, 2, 2]);
  });

  it('replaces a draft of the same version on a node that was cut off', async () => {
    await form();
    await cutOffWithDraft(fileOf(2, 'draft'), fileOf(2));
    await expectEverywhere(fileOf(2), 2);
  });

  it('reaches that node although the members have edited their files since', async () => {
    await form();
    cluster.partition([1, 2], [3]);
    await cluster.formed(1, 2);
    await cluster.settled(push(fileOf(2, 'zwölf'), { allowDown: true }));
    for (const id of [1, 2]) cluster.machine(id).configuration = fileOf(3, 'draft');
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await cluster.run(5000);
    expect(
      cluster.nodeIds.map((id) => [cluster.machine(id).configuration, versionOf(id), isQuorate(id)]),
    ).to.deep.equal([
      [fileOf(3, 'draft'), 2, true],
      [fileOf(3, 'draft'), 2, true],
      [fileOf(2, 'zwölf'), 2, true],
    ]);
  });

  it('is not fetched if it is too large to be pushed', async () => {
    await form();
    await cutOffWithDraft(fileOf(1), fileOf(2).replace('A comment', 'x'.repeat(400_000)));
    expect(cluster.nodeIds.map((id) => [versionOf(id), isQuorate(id)])).to.deep.equal([
      [2, true],
      [2, true],
      [1, false],
    ]);
    expect(warningsOn(3).join()).to.include('copy that file here');
  });

  it('is not fetched in a later version from a member whose file was edited during its reload', async () => {
    await form();
    cluster.partition([1, 2], [3]);
    await cluster.formed(1, 2);
    for (const id of [1, 2]) cluster.machine(id).configuration = fileOf(2);
    const reloaded = cluster.daemon(1).reload();
    // Node 1 has read its file by then.
    await cluster.run(0.1);
    cluster.machine(1).configuration = fileOf(3, 'draft');
    expect(versionOf(1)).to.equal(1);
    await cluster.settled(reloaded);
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await cluster.run(15_000);
    expect(cluster.nodeIds.map((id) => [versionOf(id), isQuorate(id)])).to.deep.equal(Array(3).fill([2, true]));
  });

  it('keeps that node without quorum if it cannot be fetched, until the operator copies it', async () => {
    const open = (version: number, alias = ''): string => fileOf(version, alias, '<totem token="1000"/>');
    await form(open(1));
    await cutOffWithDraft(open(2, 'draft'), open(2));
    expect([versionOf(3), isQuorate(3)]).to.deep.equal([1, false]);
    expect(warningsOn(3).join()).to.include('has version 2 of cluster.conf, so this node has no quorum with version 1');
    cluster.machine(3).configuration = open(2);
    await cluster.run(1000);
    await expectEverywhere(open(2), 2);
    expect(warningsOn(3)).to.deep.equal([]);
  });

  it('is loaded without a reload if the majority would otherwise wait for a file that a cut-off node cannot send', async () => {
    const open = (version: number): string => fileOf(version, '', '<totem token="1000"/>');
    await form(open(1));
    cluster.partition([1, 2], [3]);
    await cluster.formed(3);
    cluster.machine(3).configuration = open(2);
    await cluster.settled(cluster.daemon(3).reload());
    for (const id of cluster.nodeIds) cluster.machine(id).configuration = open(3);
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await cluster.run(15_000);
    await expectEverywhere(open(3), 3);
  });

  it('is neither sent nor fetched over a ring that anyone can read and forge', async () => {
    const open = (version: number): string => fileOf(version, '', '<totem token="1000"/>');
    await form(open(2));
    await rejects(cluster.settled(push(open(3))), /the ring is not encrypted/);
    cluster.crash(3);
    cluster.machine(3).configuration = open(1);
    await cluster.start(3);
    await cluster.run(15_000);
    expect([cluster.machine(3).configuration, isQuorate(3)]).to.deep.equal([open(1), false]);
  });
});

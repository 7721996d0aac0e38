import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { merged } from '../../../../core/features/management/cli/history.js';
import { nextReversals, type PastChange } from '../../../../core/client/protocol/change-history.js';
import type { ManageRequest } from '../../../../core/client/protocol/management.js';
import type { MachineCluster } from '../../../../core/sdk/testing/configured/cluster.js';
import { changesOf, withoutChange } from '../../../../plugins/amf/cli/changes.js';
import { noteOf } from '../../../../plugins/amf/cli/edit.js';
import { Document } from '../../../../plugins/amf/configuration/document.js';
import { Operations } from '../../../../plugins/amf/protocol.js';
import { textsAround, withChange, type StoredChange } from '../../../../plugins/amf/storage/changes.js';
import { edited, initFile } from '../../../system/whole/files.js';
import { amfOn, operatedCluster } from './operated-cluster.js';

describe('management: the history of changes', () => {
  let cluster: MachineCluster;
  afterEach(() => cluster.close());

  const form = async (text: string) => ({ cluster } = await operatedCluster(text));
  const fileOf = (node: number): string => cluster.machine(node).configuration;
  const withToken = (token: number, text = fileOf(1)): string => edited(text, (file) => file.set('totem.token', token));
  const tokens = (): number[] => cluster.nodeIds.map((node) => Number(/\stoken: (\d+)/.exec(fileOf(node))?.[1] ?? 0));
  const manage = (node: number, request: ManageRequest) =>
    cluster.settled(cluster.daemon(node).merged('control').manage!(request, new AbortController().signal));
  const push = (node: number, text: string) =>
    manage(node, { kind: 'push', text: Buffer.from(text).toString('base64'), allowDown: true, user: 'anna' });
  const historyOn = async (node: number) =>
    ((await manage(node, { kind: 'history' })) as { changes: PastChange[] }).changes;

  async function reverse(node: number, action: 'undo' | 'redo'): Promise<void> {
    const reverses = nextReversals(await historyOn(node))[action]!.id;
    await manage(node, { kind: 'rollback', allowDown: false, reverses, user: 'bert' });
  }

  async function restart(...nodes: number[]): Promise<void> {
    for (const node of nodes) cluster.powerOff(node);
    await cluster.start();
    await cluster.formed(...cluster.nodeIds);
    await cluster.run(5000);
  }

  it('says on every node who has changed what, also after a power cut, and shows no secret', async () => {
    await form(initFile(3));
    await push(2, `${withToken(4000)}service_settings {\norders {\npin: 98765\n}\n}\n`);
    await restart(1, 2, 3);
    const [history, ...others] = [await historyOn(1), await historyOn(2), await historyOn(3)];
    expect(others).to.deep.equal([history, history]);
    expect(history.at(-1)).to.include({ kind: 'change', author: 'anna on n2' }).and.include.keys('timeMs');
    expect(history.at(-1)!.lines).to.include('totem.token: unset -> 4000');
    expect(JSON.stringify(history)).to.include('orders.pin').and.not.include('98765');
  });

  it('goes further back with each undo, and forward again with each redo', async () => {
    await form(initFile(3));
    for (const token of [4000, 5000, 6000]) await push(1, withToken(token));
    await push(1, `# only a comment\n${fileOf(1)}`);
    const seen: number[] = [];
    for (const [at, action] of (['undo', 'undo', 'redo', 'undo', 'undo', 'redo', 'redo', 'redo'] as const).entries()) {
      await reverse(1 + (at % 3), action);
      seen.push(...new Set(tokens()));
    }
    expect(seen).to.deep.equal([5000, 4000, 5000, 4000, 0, 4000, 5000, 6000]);
    await reverse(1, 'undo');
    await push(1, withToken(7000));
    expect(nextReversals(await historyOn(2)).redo).to.equal(undefined);
  });

  it('does not undo one change twice for two operators', async () => {
    await form(initFile(3));
    for (const token of [4000, 5000]) await push(1, withToken(token));
    const request = { kind: 'rollback', allowDown: false, reverses: (await historyOn(1)).at(-1)!.id } as const;
    await manage(1, request);
    await rejects(manage(2, request), /another change has come first/);
  });

  it('reaches a node that was down, which leaves the undo to the others', async () => {
    await form(initFile(3));
    cluster.powerOff(3);
    await cluster.formed(1, 2);
    for (const token of [4000, 5000]) await push(1, withToken(token));
    await restart();
    expect(await historyOn(3)).to.deep.equal(await historyOn(1));
    await rejects(reverse(3, 'undo'), /try another node/);
    await reverse(2, 'undo');
    await reverse(3, 'redo');
    expect(tokens()).to.deep.equal([5000, 5000, 5000]);
  });

  it('has an entry for an edit by hand, so that an undo does not discard that with the push before it', async () => {
    await form(initFile(1));
    await push(1, withToken(4000));
    cluster.machine(1).configuration = withToken(5000);
    await cluster.settled(cluster.daemon(1).reload());
    await reverse(1, 'undo');
    expect(tokens()).to.deep.equal([4000]);
  });

  it('shows and undoes the versions of a node that has only earlier files', async () => {
    const version = (number: number): string =>
      edited(withToken(1000 * number, initFile(1)), (file) => file.set('totem.config_version', number));
    await form(version(6));
    cluster.machine(1).writeFile('corosync.conf.previous', version(5));
    cluster.machine(1).writeFile('corosync.conf.6.previous', version(4));
    expect((await historyOn(1)).flatMap(({ lines }) => lines)).to.deep.equal([
      'the history begins',
      'totem.token: 4000 -> 5000',
      'totem.token: 5000 -> 6000',
    ]);
    for (const token of [5000, 4000]) {
      await manage(1, { kind: 'rollback', allowDown: false });
      expect(tokens()).to.deep.equal([token]);
    }
    await rejects(manage(1, { kind: 'rollback', allowDown: false }), /nothing to undo/);
    expect(cluster.machine(1).readFile('corosync.conf.6.previous')).to.equal(undefined);
  });

  it('keeps fifty entries, and begins again if its file is damaged', async () => {
    await form(initFile(1));
    for (let token = 4000; token < 4052; token++) await push(1, withToken(token));
    expect(await historyOn(1)).to.have.length(50);
    cluster.machine(1).writeFile('corosync.conf.history', '[null');
    await push(1, withToken(5000));
    expect((await historyOn(1)).map(({ kind }) => kind)).to.deep.equal(['note', 'change']);
  });

  describe('of applications', () => {
    const application = (agent: string, password: string) => ({
      nodes: '*',
      components: { job: { agent: `ocf:test:${agent}`, parameters: { password } } },
    });

    async function change(name: string, value: object, more = {}): Promise<void> {
      const amf = await amfOn(cluster, 2);
      const { text, file, version: base } = await cluster.settled(amf.perform(Operations.editable, {}));
      const before = Document.of(text, file);
      const after = before.with(['applications', name], value);
      const note = { ...noteOf(before, after), user: 'anna' };
      await cluster.settled(amf.perform(Operations.configure, { file: 'f', text: after.text, base, note, ...more }));
      await cluster.run(3000);
    }
    const changesOn = async (node: number) => (await cluster.settled(changesOf(await amfOn(cluster, node)))).all;

    it('has them between the settings, after a power cut too, with what it takes to undo them', async () => {
      await form(initFile(3, 'chorale/amf'));
      await change('shop', application('job', 'first'));
      await push(1, withToken(4000));
      await change('shop', application('job', 'second'));
      await restart(1, 2, 3);
      const changes = await changesOn(3);
      const all = merged(await historyOn(3), changes);
      expect(all.map(({ lines }) => lines[0])).to.deep.equal([
        'the history begins',
        'shop is added',
        'totem.token: unset -> 4000',
        'shop components.job.parameters.password: *** -> (changed, not shown)',
      ]);
      expect(JSON.stringify(all.map(({ lines }) => lines))).not.to.match(/first|second/);
      expect(all.at(-1)!.author).to.equal('anna on n2');
      const { text } = await cluster.settled((await amfOn(cluster, 3)).perform(Operations.editable, {}));
      expect(textsAround(changes, changes[1]!.id, text)!.before).to.include('"first"');
    });

    it('passes over a change that has failed its first start', async () => {
      await form(initFile(3, 'chorale/amf'));
      await change('shop', application('job', 'x'));
      await change('broken', application('missing', 'x'), { trial: { application: 'broken', spared: [] } });
      await cluster.run(30_000);
      const changes = await changesOn(1);
      expect(changes.map(({ kind }) => kind)).to.deep.equal(['change', 'change', 'rollback']);
      expect(nextReversals(changes)).to.deep.equal({ undo: changes[0], redo: undefined });
    });
  });
});

describe('management: the undo of a change of applications', () => {
  const documentOf = (applications: object): Document => Document.of(JSON.stringify({ applications }), 'f');

  it('leaves other applications as they are, and refuses if its own has changed since', () => {
    const [before, after] = [documentOf({ a: 1, b: 1 }), documentOf({ a: 2, b: 1 })];
    expect(withoutChange(documentOf({ a: 2 }), before, after).valueAt(['applications'])).to.deep.equal({ a: 1 });
    expect(() => withoutChange(documentOf({ a: 3 }), before, after)).to.throw('a has been changed in another way');
  });

  it('gives up the texts before a change that is too large, and keeps their entries', () => {
    const texts = ['', 'x'.repeat(200_000), 'y', 'z'];
    let changes: StoredChange[] = [];
    for (let at = 1; at < texts.length; at++)
      changes = withChange(changes, `${at}`, texts[at - 1], { file: 'f', text: texts[at]! }, true);
    expect(changes.map(({ id }) => textsAround(changes, id, 'z')?.before)).to.deep.equal([undefined, undefined, 'y']);
  });
});

import { expect } from 'chai';
import type { ClusterElement } from '../../../../core/base/cluster-document.js';
import { CsErrorCode } from '../../../../core/base/errors.js';
import { MessageView } from '../../../../core/base/message-view.js';
import { openCmap } from '../../../../core/services/cmap/client/index.js';
import { openConfdb, type ConfdbEvent, type EventStream } from '../../../../core/services/confdb/client/index.js';
import { stringValue } from '../../../../core/services/cmap/protocol.js';
import {
  Cursor,
  HandleRequest,
  PAGE_NAMES,
  PathRequest,
  ROOT_HANDLE,
  readFields,
  writeFields,
  type Fields,
} from '../../../../core/services/confdb/protocol.js';
import { cfgPlugin, type CfgActions } from '../../../../core/services/cfg/index.js';
import { ValueType, type CmapEngine } from '../../../../core/services/cmap/index.js';
import { confdbPlugin } from '../../../../core/services/confdb/index.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { outcome, programOf, rule } from '../../../system/access/granted.js';
import { clusterMapPlugins } from '../../features/cluster-map/cluster-map-plugins.js';
import { all } from '../client-bench.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';

const NODES = [1, 2, 3];
const { OK, ERR_ACCESS, ERR_INVALID_PARAM } = CsErrorCode;

const documentOf = (...names: string[]): ClusterElement => [
  'cluster',
  { name: 'shop' },
  [
    ['fencedevice', { passwd: 'sesame' }, []],
    ['clusternodes', {}, names.map((name) => ['clusternode', { name }, []])],
  ],
];

async function take(events: EventStream<ConfdbEvent>, count: number): Promise<string[]> {
  const lines: string[] = [];
  while (lines.length < count) {
    const event = (await events.next()).value as ConfdbEvent;
    const ofKey = 'key' in event ? ` ${event.key}=${String(event.value?.value)}` : '';
    lines.push('object' in event ? `${event.kind} ${event.object.path}${ofKey}` : event.kind);
  }
  return lines;
}

describe('the confdb service', () => {
  let cluster: SimulatedCluster;
  let file: ClusterElement | undefined;
  afterEach(() => cluster.close());

  const map = () => (cluster.node(1).host.service('cmap')!.engine as CmapEngine).map;
  const load = () => map().setString('cluster.document', JSON.stringify(file));
  const root = (node = 1) => programOf(cluster, node, { uid: 0 });

  function scenario(title: string, run: () => Promise<void>, { hasService = true } = {}): void {
    it(title, async () => {
      const reload: CfgActions['reload'] = (progress) => progress.finished(file ? load() : ERR_INVALID_PARAM);
      const plugins = (node: number) => [
        ...clusterMapPlugins(node, NODES, true),
        cfgPlugin({ reload } as CfgActions, {} as never),
        ...(hasService
          ? [confdbPlugin(() => ({ keys: {}, environment: ['started', { BINDPWD: 'sesame' }, []] }))]
          : []),
      ];
      cluster = new MinimalCluster({ nodes: NODES, plugins, stepsPerTurn: () => 7 });
      cluster.start();
      await cluster.formed(...NODES);
      file = documentOf('a', 'b');
      load();
      await cluster.settled(run());
    });
  }

  it("does not show the cluster's keys as missing before it has them, but shows the configuration", async () => {
    const plugins = (node: number) => [
      ...clusterMapPlugins(node, NODES, true),
      cfgPlugin({} as CfgActions, {} as never),
      confdbPlugin(() => ({ keys: {} })),
    ];
    cluster = new MinimalCluster({ nodes: NODES, plugins });
    cluster.start(1);
    await cluster.formed(1);
    await cluster.run(5000);
    const connection = await cluster.settled(root().connect('confdb'));
    const errorOf = async (id: number, fields: Partial<Fields>): Promise<number> =>
      MessageView.over(await cluster.settled(connection.request(writeFields(id, fields)))).i32(16);
    const find = async (): Promise<number> => {
      const cursor = { object: ROOT_HANDLE, number: Cursor.FIND };
      await errorOf(HandleRequest.CURSOR_START, cursor);
      return errorOf(HandleRequest.CURSOR_NEXT, { ...cursor, name: 'cluster' });
    };
    const key = { name: 'cluster.app.', key: 'size' };
    for (const name of ['EXISTS', 'CHILDREN', 'KEYS', 'GET', 'REPLACE', 'DESTROY'] as const)
      expect(await errorOf(PathRequest[name], key), name).to.equal(CsErrorCode.ERR_TRY_AGAIN);
    expect(await find()).to.equal(CsErrorCode.ERR_TRY_AGAIN);
    expect(await errorOf(PathRequest.DELETE, key)).to.equal(CsErrorCode.ERR_FAILED_OPERATION);
    expect(await errorOf(PathRequest.TRACK, { name: key.name })).to.equal(OK);
    expect(await errorOf(PathRequest.GET, { name: 'app.', key: 'size' })).to.equal(OK);
    const app = (await cluster.settled(openConfdb(root()))).object('cluster.app');
    const calls: Promise<unknown>[] = [app.keyGet('size'), app.exists(), app.keyReplace('size', 1), app.destroy()];
    for (const call of calls.map((one) => one.catch(String)))
      expect(await cluster.settled(call)).to.match(/CS_ERR_TRY_AGAIN.*chorale status/);

    file = documentOf('a');
    load();
    await cluster.run(100);
    expect(await find()).to.equal(OK);
    expect(await errorOf(PathRequest.EXISTS, { name: 'cluster.fence_daemon.' })).to.equal(OK);
  });

  /** The requests of libconfdb. */
  async function byHandle(program = root()) {
    const connection = await program.connect('confdb');
    const call = async (name: keyof typeof HandleRequest, fields: Partial<Fields>) => {
      const answer = MessageView.over(await connection.request(writeFields(HandleRequest[name], fields)));
      return { error: answer.i32(16), ...readFields(answer) };
    };
    const find = async (...names: string[]): Promise<bigint> => {
      let object = ROOT_HANDLE;
      for (const name of names) {
        await call('CURSOR_START', { object, number: Cursor.FIND });
        ({ object } = await call('CURSOR_NEXT', { object, number: Cursor.FIND, name }));
      }
      return object;
    };
    return { call, find };
  }

  for (const [path, options] of [
    ['app', {}],
    ['cluster.app', {}],
    ['app', { hasService: false }],
  ] as const) {
    const run = async (): Promise<void> => {
      const nodes = path === 'app' ? [1, 1, 1] : NODES;
      const objects = await Promise.all(nodes.map(async (node) => (await openConfdb(root(node))).object(path)));
      await objects[0]!.keyCreate('next', 'u32', 0);
      const numbers = await Promise.all(Array.from({ length: 60 }, (_, i) => objects[i % 3]!.keyIncrement('next')));
      expect(numbers).to.have.members(Array.from({ length: 60 }, (_, i) => i + 1));
    };
    scenario(`gives each increment of ${path} its own number, with ${JSON.stringify(options)}`, run, options);
  }

  for (const hasService of [true, false]) {
    const run = async (): Promise<void> => {
      const [confdb, cmap] = [await openConfdb(root()), await openCmap(root())];
      const app = confdb.root.create('app');
      const [deep, near] = [await confdb.track(app), await confdb.track(app, { depth: 'one' })];
      await app.keyCreate('size', 'u8', 5);
      await cmap.set('app.child.name', 'string', 'x');
      await app.keyReplace('size', 6);
      expect(await cmap.get('app.size', 'u8')).to.equal(6);
      expect(await all(app.keys())).to.deep.equal([['size', { type: 'u8', value: 6 }]]);
      expect(await confdb.object('nodelist.node.0').keyGet('nodeid', 'u32')).to.equal(1);
      expect(await confdb.object('cluster').keyGet('document', 'string')).to.contain('"passwd":"***"');
      const refusals = [app.keyCreate('size', 'u8', 1), app.keyDelete('none'), confdb.object('nodelist').destroy()];
      expect(await Promise.all(refusals.map(outcome))).to.deep.equal([
        'CS_ERR_EXIST',
        'CS_ERR_NOT_EXIST',
        'CS_ERR_ACCESS',
      ]);
      await app.destroy();
      expect([await app.exists(), await all(cmap.keys('app.'))]).to.deep.equal([false, []]);
      const events = [
        ...['object created app', 'key created app size=5', 'object created app.child', 'key created app.child name=x'],
        ...['key replaced app size=6', 'key deleted app.child name=undefined', 'object destroyed app.child'],
        ...['key deleted app size=undefined', 'object destroyed app'],
      ];
      expect(await take(deep, 9)).to.deep.equal(events);
      expect(await take(near, 5)).to.deep.equal(events.filter((event) => /size|child$/.test(event)));
    };
    scenario(`agrees with cmap, on a node ${hasService ? 'with' : 'without'} the service`, run, {
      hasService,
    });
  }

  scenario('has the elements of cluster.conf in their order, beside the cluster map', async () => {
    const top = (await (await openConfdb(root())).root.find('cluster'))!;
    await top.create('app').keyCreate('color', 'string', 'red');
    expect(await top.keyGet('name', 'string')).to.equal('shop');
    expect((await all(top.children())).map(({ name }) => name)).to.deep.equal(['fencedevice', 'clusternodes', 'app']);
    const nodes = await all(top.create('clusternodes').children('clusternode'));
    const described = nodes.map(async (node) => `${node.name} ${await node.keyGet('name', 'string')}`);
    expect(await Promise.all(described)).to.deep.equal(['clusternode a', 'clusternode b']);
    await top.create('app').destroy();
    expect(map().get('cluster.app.color')).to.equal(undefined);
    await nodes[1]!.keyReplace('name', 'c');
    expect(JSON.parse(map().string('cluster.document')!)).to.deep.equal(documentOf('a', 'c'));
  });

  scenario('reports the differences of a reload, and keeps the handles', async () => {
    const [confdb, { call, find }] = [await openConfdb(root()), await byHandle()];
    const object = await find('cluster', 'clusternodes', 'clusternode');
    const events = await confdb.track(confdb.object('cluster.clusternodes'));
    file = documentOf('z');
    expect((await call('RELOAD', {})).error).to.equal(OK);
    file = undefined;
    expect((await call('RELOAD', {})).error).to.equal(ERR_ACCESS);
    expect(await take(events, 7)).to.deep.equal([
      'reload started',
      'key deleted cluster.clusternodes.clusternode[2] name=undefined',
      'object destroyed cluster.clusternodes.clusternode[2]',
      'key replaced cluster.clusternodes.clusternode name=z',
      ...['reload ended', 'reload started', 'reload failed'],
    ]);
    expect((await call('KEY_GET', { object, key: 'name' })).value).to.deep.equal(stringValue('z').bytes);
  });

  scenario('lists more children than a page has, and keys that the daemon computes', async () => {
    const app = (await openConfdb(root())).object('app');
    expect(await app.exists()).to.equal(false);
    const names = Array.from({ length: 2 * PAGE_NAMES }, (_, i) => `n${i}`);
    for (const name of names) map().supply(`app.${name}.count`, ValueType.U32, () => 1);
    expect((await all(app.children())).map(({ name }) => name)).to.deep.equal(names.sort());
    for (const name of names) map().withdraw(`app.${name}.count`);
    expect(await app.exists()).to.equal(false);
  });

  scenario('lets only root read the passwords of a document, or change it', async () => {
    const [own, other] = [await openConfdb(root()), await openConfdb(programOf(cluster, 1, { uid: 7 }))];
    const { call, find } = await byHandle();
    for (const [path, key] of [
      ['cluster.fencedevice', 'passwd'],
      ['started', 'BINDPWD'],
    ] as const) {
      expect(await own.object(path).keyGet(key, 'string')).to.equal('sesame');
      expect(await other.object(path).keyGet(key, 'string')).to.equal('***');
      expect(await outcome(other.object(path).keyReplace(key, 'x'))).to.equal('CS_ERR_ACCESS');
      expect(await outcome(other.object(path).destroy())).to.equal('CS_ERR_ACCESS');
      // The suite's programs must not take this cmap key for a part of the document.
      await other.object(path).keyCreate('agent', 'string', '/bin/true');
      const object = await find(...path.split('.'));
      expect((await call('KEY_GET', { object, key })).error).to.equal(OK);
      expect((await call('KEY_GET', { object, key: 'agent' })).error).to.equal(ERR_ACCESS);
    }
  });

  scenario("hides the ring's key in a cluster.conf from other users", async () => {
    file = ['cluster', {}, [['totem', { key: 'sesame' }, []]]];
    load();
    const other = await openConfdb(programOf(cluster, 1, { uid: 7 }));
    expect(await other.object('cluster.totem').keyGet('key', 'string')).to.equal('***');
    expect(await other.object('cluster').keyGet('document', 'string')).not.to.include('sesame');
  });

  scenario('gives a client the rights of its grant for cmap', async () => {
    const program = programOf(cluster, 1, { uid: 7, grant: [rule('cmap', { write: ['app.own.'], read: ['totem.'] })] });
    for (const key of ['totem.key', 'totem.shown', 'app.other.key', 'app.key']) map().setString(key, 'x');
    const [confdb, { call, find }] = [await openConfdb(program), await byHandle(program)];
    await confdb.object('app.own').keyCreate('key', 'u32', 1);
    const [other, totem] = [confdb.object('app.other'), confdb.object('totem')];
    const denied = [
      other.keyGet('key'),
      all(other.keys()),
      confdb.track(other),
      totem.keyGet('key'),
      totem.keyDelete('shown'),
    ];
    expect(new Set(await Promise.all(denied.map(outcome)))).to.deep.equal(new Set(['CS_ERR_ACCESS']));
    expect((await all(totem.keys())).map(([key]) => key))
      .to.include('shown')
      .and.not.include('key');
    expect((await call('KEY_ADJUST', { object: await find('app', 'own'), key: 'key', number: 1 })).number).to.equal(2);
    expect(await find('app', 'other')).to.equal(0n);
    const object = await find('app');
    for (const name of ['KEY_GET', 'KEY_DELETE', 'OBJECT_CREATE', 'OBJECT_DESTROY'] as const)
      expect((await call(name, { object, key: 'key', name: 'new' })).error, name).to.equal(ERR_ACCESS);
  });
});

import { expect } from 'chai';
import { AdminOperation } from '../../../plugins/amf/index.js';
import { runHandover } from './handover-run.js';
import { seeds } from '../../support/effort.js';
import { AWARE, HandoverCluster, LOCAL, NODES, layered } from './handover-cluster.js';

const ON_DISK = { dependencies: { disk: {} } };
const STACK = layered({ disk: {}, db: ON_DISK });
const MOVED = ['db down 1', 'disk down 1', 'disk up 2', 'db up 2'];
const { LOCK, SHUTDOWN, SI_SWAP } = AdminOperation;

describe('AMF: planned stops and drains', function () {
  this.timeout(120_000);
  let at: HandoverCluster;
  const start = (...settings: ConstructorParameters<typeof HandoverCluster>) =>
    (at = new HandoverCluster(...settings)).start();
  const events = async (pattern = /./): Promise<string[]> => {
    await at.cluster.run(1000);
    return at.events.filter((one) => pattern.test(one));
  };
  afterEach(() => at.cluster.close());

  it('a stop switches over and terminates, and leaves no lock', async () => {
    await start(layered({ db: { component: AWARE, nodes: [1, 2] } }));
    await at.stop(1);
    expect(await events(/1$/)).to.deep.equal(['db QUIESCED 1', 'db csiRemove 1', 'db componentTerminate 1']);
    expect(at.events.indexOf('db ACTIVE 2')).to.equal(1);
    await at.start(1);
    expect(at.tree(2).applications[0]!.instances[0]!.assignment).to.equal('FULLY_ASSIGNED');
  });

  it('a drain ends when the work runs elsewhere, and lasts until it is resumed', async () => {
    await start(STACK);
    expect(await at.drain(1)).to.equal(undefined);
    expect(at.events).to.deep.equal(MOVED);
    expect(await events()).to.deep.equal(MOVED);
    expect(at.check([])).to.deep.equal({});
    expect(at.check([2, 3]).obstacle).to.contain('node 1');
    at.engine(1).resumeNode();
    await at.cluster.until(() => !at.check([2, 3]).obstacle, 'the return of node 1');
  });

  it('a stop of all nodes is orderly and starts nothing', async () => {
    await start(STACK);
    const begin = at.cluster.now;
    await at.stop(...NODES);
    expect(at.events).to.deep.equal(MOVED.slice(0, 2));
    expect(at.cluster.now - begin).to.be.below(1500);
  });

  for (const [what, application] of Object.entries({
    'instantiation levels': { nodes: ['1', '2'], components: { disk: LOCAL, db: { ...LOCAL, level: 1 } } },
    'CSI dependencies': {
      groups: { g: { nodes: ['1', '2'], components: { disk: LOCAL, db: LOCAL } } },
      instances: { s: { work: { disk: {}, db: { dependencies: ['disk'] } } } },
    },
    'SIs of one SG': {
      groups: { g: { nodes: ['1', '2'], components: { disk: LOCAL, db: LOCAL } } },
      instances: { disk: { work: { disk: {} } }, db: { work: { db: {} }, ...ON_DISK } },
    },
    'a tolerant dependent that moves too': layered({ disk: {}, db: { dependencies: { disk: { tolerance: 5000 } } } }),
  })) {
    it(`a stop keeps the order of ${what}`, async () => {
      await start(application);
      await at.stop(1);
      expect(await events()).to.deep.equal(MOVED);
    });
  }

  for (const [operation, name] of [
    [LOCK, 'safAmfNode=1'],
    [SHUTDOWN, 'safSi=disk,safApp=app'],
    [SI_SWAP, 'safSi=disk,safApp=app'],
  ] as const) {
    it(`operation ${operation} on ${name} first stops a dependent on another node`, async () => {
      await start(layered({ disk: {}, db: { ...ON_DISK, nodes: [3] } }));
      await at.administer(operation, name);
      expect(at.events.slice(0, 2)).to.deep.equal(['db down 3', 'disk down 1']);
    });
  }

  it('idle nodes keep the quorum for a busy one that gets its signal a moment later', async () => {
    await start(layered({ db: { nodes: [1] } }));
    const stop = async (id: number): Promise<void> => {
      await at.cluster.node(id).host.prepareStop();
      await at.cluster.node(id).leave();
    };
    const idle = [2, 3].map(stop);
    await at.cluster.run(100);
    await at.cluster.settled(Promise.all([...idle, stop(1)]));
    expect(at.events).to.deep.equal(['db down 1']);
  });

  it('a restart of the service hands over first', async () => {
    await start(STACK);
    const { host } = at.cluster.node(1);
    await at.cluster.settled(host.prepareUnload('amf'));
    host.restart('amf');
    // Node 1 may be back before the database can start.
    expect((await events(/up|down/)).join()).to.match(/^db down 1,disk down 1,disk up 2,db up [12]$/);
  });

  it('a loss of quorum does not wait for the handover', async () => {
    await start(layered({ db: {} }));
    const delays = [9000];
    at.delayMs = () => delays.pop() ?? 20;
    const stopped = at.cluster.node(1).host.prepareStop();
    await at.cluster.run(100);
    at.cluster.partition([1], [2, 3]);
    await at.cluster.settled(stopped);
    expect(await events(/1$/)).to.deep.equal(['db clean 1']);
  });

  it('no SA-aware component starts or times out while a checkpoint is transferred', async () => {
    await start(layered({ db: { component: { ...AWARE, callbackTimeout: 500 }, nodes: [1, 2] } }));
    at.checkpoints.isTransferring = true;
    const delays = [2000];
    at.delayMs = () => delays.pop() ?? 20;
    await at.stop(1);
    at.cluster.start(1);
    await at.cluster.until(() => at.check([]).catchingUp?.[0] === 1, 'the return of node 1');
    expect(await events(/1$/)).to.deep.equal(['db QUIESCED 1', 'db csiRemove 1', 'db componentTerminate 1']);
    at.checkpoints.isTransferring = false;
    expect((await events()).at(-1)).to.equal('db STANDBY 1');
  });

  it('a tolerant dependent on another node keeps running', async () => {
    await start(layered({ disk: {}, db: { nodes: [3], dependencies: { disk: { tolerance: 5000 } } } }));
    await at.stop(1);
    expect(await events()).to.deep.equal(['disk down 1', 'disk up 2']);
  });

  for (const [capability, last] of [
    ['non_preinstantiable', 'csiRemove'],
    ['x_active_and_y_standby', 'componentTerminate'],
  ]) {
    it(`a proxy outlasts its component with ${capability}`, async () => {
      const component = { category: 'proxied', proxyWork: 'proxy', capability };
      await start(layered({ proxy: { component: AWARE, nodes: [1] }, db: { component, nodes: [1] } }));
      await at.stop(1);
      const own = ['proxy QUIESCED 1', 'proxy csiRemove 1', 'proxy componentTerminate 1'];
      expect(at.events.slice(-4)).to.deep.equal([`db ${last} 1`, ...own]);
    });
  }

  it('a component gets its timeout, and is cleaned up after that', async () => {
    await start(layered({ db: { component: { ...LOCAL, terminateTimeout: 4000 } } }));
    const delays = [60_000];
    at.delayMs = () => delays.pop() ?? 20;
    const stopped = at.cluster.node(1).host.prepareStop();
    await at.cluster.run(3900);
    expect(at.engine(1).handoverStep).to.equal('safComp=db,safSu=1,safSg=db,safApp=app is stopping');
    await at.cluster.settled(stopped);
    expect(await events()).to.deep.equal(['db clean 1', 'db up 2']);
  });

  it('a stop is gentle while the SG waits for a lost node', async () => {
    await start(STACK, { takeoverDelay: 60_000 });
    at.cluster.crash(3);
    await at.cluster.formed(1, 2);
    await at.stop(1);
    expect(at.events).to.deep.equal(MOVED.slice(0, 2));
  });

  it('work whose stop has failed does not move, and the drain says so', async () => {
    await start(layered({ db: {} }));
    at.fails = (event) => event.endsWith('1');
    expect(await at.drain(1)).to.contain('may still be active');
    expect(await events(/up/)).to.deep.equal([]);
  });

  it('a drain fails if no other node can start the work, which returns with resume', async () => {
    await start(layered({ disk: { nodes: [1, 2] } }));
    at.fails = (event) => event === 'disk up 2';
    expect(await at.drain(1)).to.contain('no other node has taken over safSg=disk');
    at.engine(1).resumeNode();
    expect((await events()).at(-1)).to.equal('disk up 1');
  });

  it('work that cannot run elsewhere is no obstacle, even if the file names a removed node', async () => {
    await start(layered({ disk: { nodes: [1, 4] }, db: ON_DISK }));
    expect(at.check([1])).to.deep.equal({});
    expect(await at.drain(1)).to.equal(undefined);
    expect(at.events).to.deep.equal(MOVED.slice(0, 2));
  });

  it('a restarted standby counts when it has its assignment, and a locked one stays locked', async () => {
    await start(layered({ db: { component: AWARE, nodes: [1, 2] } }));
    expect(at.check([1, 2])).to.have.keys('obstacle');
    await at.stop(2);
    expect(at.check([1])).to.have.keys('obstacle');
    at.cluster.start(2);
    await at.cluster.until(() => at.check([]).catchingUp?.[0] === 2, 'a catch-up');
    await at.cluster.until(() => !at.check([1]).obstacle || !at.check([]).catchingUp, 'its end');
    expect(at.events.at(-1)).to.equal('db STANDBY 2');
    await at.administer(LOCK, 'safAmfNode=2');
    await at.stop(2);
    await at.start(2);
    expect(at.check([1]))
      .to.include({ isPermanent: true })
      .and.have.property('obstacle')
      .that.contains('is locked');
  });
});

describe('AMF: random planned work', function () {
  this.timeout(120_000);

  for (const seed of seeds(48)) {
    it(`is gentle and in order, with seed ${seed}`, async () => {
      expect((await runHandover(seed)).violations.slice(0, 3)).to.deep.equal([]);
    });
  }
});

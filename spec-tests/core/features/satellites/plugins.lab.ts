import { rejects } from 'node:assert/strict';
import { join } from 'node:path';
import { expect } from 'chai';
import { openConfdb } from 'chorale/confdb';
import { openEvs } from 'chorale/evs';
import { connect, daemonBindings, requestMessage, responseBody } from 'chorale/sdk';
import { SessionClient, sessionBindings } from 'chorale/sdk/sessions';
import { streamPath } from '../../../../core/client/protocol/stream.js';
import { CHORALE, run, type TestCluster } from '../../cli/processes.js';
import { SATELLITE, socketIn, startSatellite } from '../coordination/satellite-daemon.js';
import { addTag, parentsWithPlugins } from './plugin-daemons.js';
import { NEXT_SERIAL, Probe, Tags, openHandle } from './user-plugins.js';

describe("users' plugins on two daemons and a satellite", function () {
  this.timeout(120_000);
  let cluster: TestCluster;
  let path: string;

  before(async () => {
    cluster = await parentsWithPlugins();
    path = socketIn(cluster, SATELLITE);
    await cluster.formed();
    await startSatellite(cluster);
    await addTag(cluster, 2, { tag: 'a' });
  });
  after(() => cluster.close());

  /** The satellite knows both parents, and takes the other if one has been slow to answer. */
  function currentParent(): number {
    return Number([...cluster.daemons[2]!.log.text.matchAll(/satellite of node (\d+)/g)].at(-1)![1]);
  }

  it('have no private copy on the satellite', async () => {
    for (const plugin of ['chorale/lck', join(import.meta.dirname, '../../../../dist/examples/orders/orders.js')]) {
      const { code, stderr } = await run(CHORALE, ['--socket', path, 'plugin', 'load', plugin]);
      expect([code, stderr.includes('would be a private copy')], stderr).to.deep.equal([1, true]);
    }
    await rejects(connect('lck', { path }), /NOT_SUPPORTED.*from its parent/);
    expect(await addTag(cluster, SATELLITE, { tag: 'b' })).to.deep.equal(['a', 'b']);
  });

  it("run on the satellite if they do not use the ring, in the place of the parent's", async () => {
    const plugin = async (...args: string[]): Promise<void> => {
      const { code, stderr } = await run(CHORALE, ['--socket', path, 'plugin', ...args]);
      expect(code, stderr).to.equal(0);
    };
    const where = async (): Promise<string> => {
      const connection = await connect('probe', { path });
      const response = await connection.request(requestMessage(Probe.WHERE)).finally(() => connection.close());
      return new TextDecoder().decode(responseBody(response, 'probe'));
    };
    await plugin('load', join(cluster.directory, 'probe.mjs'));
    expect(await where()).to.equal(`${SATELLITE} undefined`);
    await plugin('unload', 'probe');
    expect(await where()).to.equal(`${currentParent()} ${SATELLITE}`);
  });

  it('keep their state through a bad request, and through the restarts after a failure on all nodes', async () => {
    await rejects(addTag(cluster, SATELLITE, {}), /ERR_FAILED_OPERATION/);
    // The failure may disconnect the client before it has read the reply.
    await addTag(cluster, 1, { tag: 'poison', ttlMs: 1 }).catch(() => undefined);
    for (const { log } of cluster.daemons.slice(0, 2)) await log.find(/service tags is isolated/);
    const restart = async (node: number) => (await cluster.command(node, 'plugin', 'restart', 'tags')).stdout;
    expect(await restart(2)).to.include('with the state that this node had');
    expect(await restart(1)).to.include('restarted');
    expect(await addTag(cluster, SATELLITE, { tag: 'b' })).to.deep.equal(['a', 'b']);
  });

  it('serve the satellite through a change of parent, as EVS and confdb do', async () => {
    await using confdb = await openConfdb({ path });
    const counter = confdb.root.create('counter');
    await counter.keyCreate('value', 'u32', 0);
    const clients = [path, streamPath(path)].map(
      (one) => new SessionClient('serial', sessionBindings({ path: one }), { timeoutMs: 60_000 }),
    );
    await using tags = await openHandle('tags', daemonBindings({ path }));
    await using evs = await openEvs({ path });
    const events = evs.events()[Symbol.asyncIterator]();
    await evs.join('g');
    const serials: number[] = [];
    const useAll = async (round: number): Promise<void> => {
      for (const client of clients) serials.push(await client.call(NEXT_SERIAL, {}));
      expect(await counter.keyIncrement('value')).to.equal(round);
      expect(await tags.perform(Tags.add, { tag: 'b' })).to.deep.equal(['a', 'b']);
      await evs.mcastJoined('text');
      let event;
      do event = (await events.next()).value;
      while (event.kind !== 'message');
      expect(event.nodeId).to.equal(SATELLITE);
    };
    try {
      for (const client of clients) await client.open();
      await useAll(1);
      const parent = cluster.daemons[currentParent() - 1]!;
      parent.child.kill();
      await parent.ended();
      await useAll(2);
      expect(serials).to.deep.equal([1, 2, 3, 4]);
    } finally {
      for (const client of clients) await client.close();
    }
  });

  it('are not reported as missing while the satellite has no parent', async () => {
    const { log } = cluster.daemons[2]!;
    const [parent, from] = [currentParent(), log.all.length];
    await cluster.daemons[parent - 1]!.kill();
    await log.find(new RegExp(`the link to node ${parent} .*is lost`), from);
    for (const service of ['tags', 'unknown'])
      await rejects(connect(service, { path, timeoutMs: 500 }), /TRY_AGAIN|TIMEOUT/);
  });
});

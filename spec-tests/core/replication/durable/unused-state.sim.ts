import { expect } from 'chai';
import { connect } from '../../../../core/features/coordination/client/index.js';
import { DeploymentState } from '../../../../core/features/coordination/deployment/state.js';
import { MapPart } from '../../../../core/features/coordination/engine/map/part.js';
import { SnapshotContent, migratedHeader } from '../../../../core/migrations/snapshots/header.js';
import { SnapshotHeader } from '../../../../core/replication/durable/messages.proto.js';
import type { Replica } from '../../../../core/replication/durable/replica.js';
import type { SessionEngine } from '../../../../core/replication/sessions/session-engine.js';
import { defineService } from '../../../../core/sdk/index.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { COMBINATIONS, runUnlistedHolders } from './unlisted-holders-run.js';
import { JournalCluster } from './journal-cluster.js';

/** Judges the records as those of a release that sets the flag after any stop, and stores no hash of the replies. */
function isUsedInEarlierRelease(service: string, records: Iterable<Uint8Array>): boolean {
  const content = new SnapshotContent(service);
  for (const record of records) content.add(record);
  return migratedHeader({ ...SnapshotHeader.decode(new Uint8Array(0)), used: true }, content).used;
}

describe('bookkeeping', () => {
  const counter = defineService({
    name: 'counter',
    changes: { set: ({ state }) => void state.set('value', 1) },
    reads: { get: ({ state }) => state.get('value') },
  });
  let cluster: SimulatedCluster;
  const hosted = (name = 'coordination') => cluster.node(1).host.service(name)!;
  const keys = () => (hosted().engine as SessionEngine).part(MapPart).clusterKeys;

  /** The verdicts on the log and on its snapshot. */
  async function verdicts(): Promise<boolean[]> {
    await cluster.run(500);
    const replica = hosted().durability as Replica<unknown>;
    const found = [replica.status.isUsed];
    replica['copy'].machine.capture(({ records }) =>
      found.push(isUsedInEarlierRelease('coordination', [...records].slice(1))),
    );
    return found;
  }

  beforeEach(async () => {
    cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: () => [counter] });
    cluster.start();
    await cluster.formed(1, 2, 3);
  });
  afterEach(() => cluster.close());

  it('leaves a state unused through reads, topics, stops and mixed rings', async () => {
    const client = await cluster.settled(connect(cluster.program(2)));
    await cluster.settled(
      Promise.all([
        client.map.get('key'),
        client.members.get(),
        client.locks(),
        client.topic('news').publish(1),
        client.service(counter).get(),
      ]),
    );
    await cluster.settled(client.close());
    keys().import({ keys: [], marker: 0, shared: true, revision: 0 });
    await cluster.leave(3);
    expect(await verdicts()).to.deep.equal([false, false]);
    expect(hosted('counter').durability!.status.isUsed).to.equal(false);
  });

  it('does not include a lock that was released, whose token must not be given out again', async () => {
    const client = await cluster.settled(connect(cluster.program(2)));
    await cluster.settled(client.lock('lock').then((lock) => lock.release()));
    await cluster.settled(client.close());
    expect(await verdicts()).to.deep.equal([true, true]);
  });

  it('does not include an imported key', async () => {
    const key = { key: 'cluster.a', type: 2, value: Uint8Array.of(1), count: 0, imported: false };
    keys().import({ keys: [key], marker: 0, shared: false, revision: 1 });
    expect(await verdicts()).to.deep.equal([true, true]);
  });

  it("is told from data in other services' snapshots", () => {
    const state = new DeploymentState();
    expect(isUsedInEarlierRelease('deployments', state.snapshot())).to.equal(false);
    state.removals.set('counter', [1]);
    expect(isUsedInEarlierRelease('deployments', state.snapshot())).to.equal(true);
    expect(isUsedInEarlierRelease('journal', [])).to.equal(false);
    expect(isUsedInEarlierRelease('journal', [new Uint8Array(0)])).to.equal(true);
  });
});

describe('hosts with unused logs', () => {
  let cluster: JournalCluster;
  let listed: number[];
  const stateOf = (node: number): string => cluster.durability(node).status.state;

  function reinstall(node: number): void {
    cluster.crash(node);
    cluster.disk(node).volume.clear();
  }

  beforeEach(async () => {
    listed = [1, 2, 3];
    cluster = new JournalCluster({ nodes: listed, votes: () => new Map(listed.map((node) => [node, 1])) });
    await cluster.together(1, 2, 3);
    await cluster.leave(3);
    await cluster.together(1, 2, 3);
    await cluster.leave(1);
    await cluster.together(2, 3);
  });
  afterEach(() => cluster.close());

  it('serve after two of three were reinstalled, once all are present', async () => {
    [2, 3].forEach(reinstall);
    await cluster.together(1, 2);
    expect(stateOf(1)).to.equal('unavailable');
    await cluster.together(1, 2, 3);
    await cluster.append(1, 'first');
  });

  it('still wait if the remaining node has data', async () => {
    await cluster.append(2, 'data');
    [1, 3].forEach(reinstall);
    await cluster.together(1, 2, 3);
    expect(cluster.durability(1).status.warnings.join()).to.include('accept-loss');
  });

  it('serve in a smaller cluster that has a majority of the former voters', async () => {
    for (const node of [2, 3]) cluster.crash(node);
    listed = [1, 2];
    await cluster.together(1, 2);
    await cluster.append(1, 'first');
  });

  it('do not stand in for the voter whose id they take', async () => {
    await cluster.together(1, 2, 3);
    await cluster.append(1, 'data');
    await cluster.leave(1);
    await cluster.together(2, 3);
    await cluster.append(2, 'missed');
    cluster.crash(2);
    reinstall(3);
    listed = [3];
    await cluster.together(3);
    await cluster.run(1000);
    await cluster.leave(3);
    listed = [1, 2, 3];
    await cluster.together(1, 3);
    expect(cluster.durability(1).status.text).to.match(/waiting for node 2.*missing or damaged on node 3/);
    await cluster.together(1, 2, 3);
    await cluster.append(2, 'more');
  });
});

describe('a node that has missed all changes', () => {
  for (let seed = 0; seed < COMBINATIONS; seed++) {
    it(`waits for holders that are no longer listed (seed ${seed})`, async () => {
      expect((await runUnlistedHolders(seed)).violations).to.deep.equal([]);
    });
  }
});

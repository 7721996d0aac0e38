import { expect } from 'chai';
import { KeyPhase, type KeyReport } from '../../../../core/services/cfg/protocol.js';
import { KeyRotation } from '../../../../core/services/cfg/key-rotation.js';
import { KeyIds, NO_KEY } from '../../../../core/services/cfg/key-store.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { seeds } from '../../../support/effort.js';
import { FakeClock } from '../../../support/fake-clock.js';
import { KeyedCluster } from './keyed-cluster.js';

const [A, B, C, D] = ['a', 'b', 'c', 'd'].map((digit) => digit.repeat(16)) as [string, string, string, string];

describe('key rotation on a simulated cluster', function () {
  this.timeout(120_000);
  let cluster: KeyedCluster;
  afterEach(() => cluster.sim.close());

  async function begin(nodes = [1, 2, 3], seed = 1): Promise<void> {
    cluster = new KeyedCluster(nodes, A, seed);
    cluster.start(...nodes);
    await cluster.settled(A);
  }

  const ringOf = (nodeId: number): string | undefined => cluster.sim.node(nodeId).status.ringId;

  it('waits for a member without the key, names it, and goes on when it has left', async () => {
    await begin();
    cluster.reload(B, 1, 3);
    await cluster.run(6000);
    expect(cluster.keys.get(1)).to.deep.include({ sending: A, accepted: [A, B] });
    expect(cluster.cfg(1).keyRotation.stalledBy).to.deep.equal([2]);
    cluster.crash(2);
    await cluster.settled(B);
  });

  for (const [what, key] of [
    ['withdrawn', A],
    ['corrected', C],
  ] as const) {
    it(`can be ${what} while it waits`, async () => {
      await begin();
      const ring = ringOf(1);
      cluster.reload(B, 1, 2);
      await cluster.run(1000);
      cluster.reload(key, 1, 2, 3);
      await cluster.settled(key, 1000);
      expect([ringOf(1), cluster.breaks]).to.deep.equal([ring, []]);
    });
  }

  it('ends although a node has joined with the new key, and the next one breaks nothing', async () => {
    await begin();
    cluster.reload(B, 1, 2);
    await cluster.run(1000);
    cluster.crash(2);
    cluster.start(2);
    await cluster.run(20_000);
    expect(cluster.sim.node(3).status.members, 'the member without the key stays').to.deep.equal([1, 3]);
    cluster.files.set(3, B);
    await cluster.settled(B);
    const ring = ringOf(1);
    cluster.breaks.length = 0;
    cluster.reload(C, 1, 2, 3);
    await cluster.settled(C, 1000);
    expect([ringOf(1), cluster.breaks]).to.deep.equal([ring, []]);
  });

  it('sends nothing while there is no rotation', async () => {
    await begin();
    cluster.reload(A, 1, 2, 3);
    cluster.crash(3);
    await cluster.settled(A);
    const { tx } = cluster.sim.node(1).status.services.find(({ service }) => service === 'cfg')!;
    expect(tx.filter((count) => count > 0)).to.deep.equal([]);
  });

  it('never has a member send what another cannot decrypt, whatever is loaded where and when', async () => {
    for (const seed of seeds(320)) {
      const random = new Random(seed, 'reloads');
      await begin([1, 2, 3].slice(0, random.between(2, 3)), seed);
      const ring = ringOf(1);
      for (let step = 0; step < 60; step++) {
        const key = [A, B, NO_KEY][random.below(3)]!;
        cluster.reload(key, ...cluster.nodes.filter(() => random.chance(0.7)));
        await cluster.run(random.exponential(1));
      }
      cluster.reload(D, ...cluster.nodes);
      await cluster.settled(D, 1000);
      expect([ringOf(1), cluster.breaks], `seed ${seed}`).to.deep.equal([ring, []]);
      cluster.sim.close();
    }
  });

  it('converges after reloads, restarts and partitions once all files agree and one node reloads', async () => {
    for (const seed of seeds(160, [7327582])) {
      const random = new Random(seed, 'faults');
      await begin([1, 2, 3, 4], seed);
      const some = (): number[] => cluster.nodes.filter(() => random.chance(0.6));
      for (let step = 0; step < 12; step++) {
        const nodeId = random.between(1, 4);
        const side = some();
        const faults = [
          () => cluster.reload([A, B, C][random.below(3)]!, ...side),
          () => cluster.reload([A, B, C][random.below(3)]!, ...cluster.nodes),
          () => cluster.files.set(nodeId, [A, B, C][random.below(3)]!),
          () => (cluster.keys.has(nodeId) ? cluster.crash(nodeId) : cluster.start(nodeId)),
          () =>
            cluster.partition(
              side,
              cluster.nodes.filter((one) => !side.includes(one)),
            ),
          () => cluster.partition(),
        ];
        faults[random.below(faults.length)]!();
        await cluster.run(random.exponential(random.chance(0.5) ? 2 : 4000));
      }
      cluster.partition();
      const last = [A, B, C, D][random.below(4)]!;
      for (const nodeId of cluster.nodes) cluster.files.set(nodeId, last);
      cluster.start(...cluster.nodes);
      await cluster.run(20_000);
      // A reload reaches the members of one ring; all others have only their files.
      cluster.reload(last, ...cluster.sim.node(random.between(1, 4)).status.members);
      await cluster.settled(last).catch((error: Error) => expect.fail(`seed ${seed}: ${error.message}`));
      const ring = ringOf(1);
      cluster.breaks.length = 0;
      cluster.reload(NO_KEY, ...cluster.nodes);
      await cluster.settled(NO_KEY, 1000);
      expect([ringOf(1), cluster.breaks], `seed ${seed}`).to.deep.equal([ring, []]);
      cluster.sim.close();
    }
  });
});

describe('key rotation beside a member that sends no reports', () => {
  let clock: FakeClock;
  let keys: KeyIds;
  let rotation: KeyRotation;
  let phases: number[];
  let queued: [number, KeyReport][];

  beforeEach(() => {
    [clock, keys, phases, queued] = [new FakeClock(), new KeyIds(A), [], []];
    const announce = (phase: number, report: KeyReport): void => {
      phases.push(phase);
      queued.push([phase, report]);
    };
    rotation = new KeyRotation({
      nodeId: 1,
      keys,
      clock,
      log: { enabled: () => false, log: () => undefined },
      announce,
    });
    rotation.membersChanged([1, 2]);
  });

  function load(key: string): void {
    keys.load(key);
    rotation.reloadRead();
  }

  function pass(milliseconds: number): void {
    for (let left = milliseconds; left >= 0; left -= 50) {
      while (queued.length > 0) rotation.delivered(1, ...queued.shift()!);
      clock.advance(50);
    }
  }

  const legacy = (phase: number): void => rotation.delivered(2, phase, undefined);

  it('switches without waiting for its own report, which Corosync may no longer decrypt', () => {
    rotation.reloadStarted();
    legacy(KeyPhase.LOADED);
    legacy(KeyPhase.USED);
    load(B);
    expect(keys.sending).to.equal(B);
  });

  it('keeps the old key while packets use it', () => {
    load(B);
    legacy(KeyPhase.LOADED);
    for (let i = 0; i < 5; i++) {
      pass(2000);
      rotation.seen([A]);
    }
    expect(keys.accepted).to.deep.equal([A, B]);
    pass(3500);
    expect([keys.accepted, phases]).to.deep.equal([[B], [KeyPhase.LOADED, KeyPhase.USED]]);
  });

  it('follows the packets when the announcement was lost', () => {
    load(B);
    pass(10_000);
    expect(keys.sending).to.equal(A);
    rotation.seen([B]);
    expect(keys.sending).to.equal(B);
  });

  it('takes an announcement during a reload for the key of that reload', () => {
    load(B);
    pass(1000);
    rotation.reloadStarted();
    legacy(KeyPhase.LOADED);
    expect(keys.sending).to.equal(A);
    load(C);
    pass(3500);
    expect(keys.accepted).to.deep.equal([C]);
  });

  it('does not count the announcements of one rotation for the next', () => {
    load(B);
    pass(1000);
    rotation.seen([B]);
    legacy(KeyPhase.LOADED);
    legacy(KeyPhase.USED);
    load(C);
    legacy(KeyPhase.USED);
    pass(10_000);
    expect([keys.sending, rotation.stalledBy]).to.deep.equal([B, [2]]);
  });

  it('can be withdrawn', () => {
    load(B);
    pass(1000);
    load(A);
    pass(3500);
    expect([keys.accepted, phases.at(-1)]).to.deep.equal([[A], KeyPhase.NONE]);
  });
});

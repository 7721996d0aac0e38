import { expect } from 'chai';
import { SA_TIME_END } from 'chorale/sdk';
import { Checkpoint } from '../../../plugins/ckpt/checkpoint.js';
import { Follower, MAX_DELETED_BYTES } from '../../../plugins/ckpt/follower.js';
import { Followers } from '../../../plugins/ckpt/followers.js';
import type { ChangeBatch, CkptChanges } from '../../../plugins/ckpt/index.js';
import { PART_BYTES } from '../../../plugins/ckpt/protocol.js';
import { runBusyFollower } from './busy-follower-run.js';
import { range, seeds } from '../../support/effort.js';
import { A1, A3, CkptCluster, WRITE, bytes, text } from './cluster.js';

const LARGE = { ...A1, maxSections: 3000, maxSectionSize: 4 * PART_BYTES, checkpointSize: 8 * PART_BYTES };

const summary = ({ reset, sections, complete }: ChangeBatch): string =>
  [
    ...(reset ? ['reset'] : []),
    ...sections.map(({ sectionId, data }) => `${text(sectionId)}=${data === undefined ? 'deleted' : text(data)}`),
    ...(complete ? [] : ['...']),
  ].join(' ');

/** A writer on node 1, and a handle of the same checkpoint on node 2. */
async function opened(attributes = LARGE) {
  const all = await CkptCluster.of([1, 2]);
  const writer = await (await all.process(1)).open('C', attributes);
  const process = await all.process(2);
  const next = async (changes: CkptChanges): Promise<ChangeBatch> =>
    (await all.settled(changes[Symbol.asyncIterator]().next())).value as ChangeBatch;
  return { all, writer, process, reader: await process.open('C', null), next };
}

describe('CKPT: tracking', () => {
  it('gives a slow follower the present sections, and then each changed one once', async () => {
    const { all, writer, reader, next } = await opened();
    await all.create(writer, 'a', '1');
    const changes = await all.settled(reader.track());
    expect(summary(await next(changes))).to.equal('reset a=1');
    await all.create(writer, 'b');
    for (const value of ['x', 'y', 'z']) await all.write(writer, 'b', value);
    await all.settled(reader.sectionDelete('a'));
    expect(summary(await next(changes))).to.equal('b=z a=deleted');
  });

  it('sends many sections in batches, and a long one whole', async () => {
    const { all, writer, reader, next } = await opened();
    await all.settled(Promise.all(range(0, 1500).map((i) => writer.sectionCreate({ sectionId: `${i}` }))));
    await all.create(writer, 'long', 'l'.repeat(3 * PART_BYTES));
    const changes = await all.settled(reader.track());
    const batches = [await next(changes), await next(changes)];
    expect(batches.map(({ sections, complete }) => `${sections.length} ${complete}`).join()).to.equal(
      '1024 false,477 true',
    );
    expect(text(batches[1]!.sections.at(-1)!.data)).to.equal('l'.repeat(3 * PART_BYTES));
  });

  for (const seed of seeds(8)) {
    it(`catches up with a writer that is quicker (seed ${seed})`, async () => {
      expect((await runBusyFollower(seed)).violations).to.deep.equal([]);
    });
  }

  it('ends the first pass although sections are created meanwhile', () => {
    const checkpoint = new Checkpoint('id', 'C', LARGE);
    const follower = new Follower('owner', 1, true, checkpoint, () => undefined);
    const create = (id: string): void => {
      checkpoint.createSection(id, new Uint8Array(PART_BYTES), SA_TIME_END, 0n);
      follower.note(id, { from: 0, to: Infinity, call: 0, deleted: false });
    };
    create('a');
    follower.reset();
    follower.mark();
    ['b', 'c', 'd'].forEach(create);
    follower.take();
    expect(follower.take()).to.include({ reached: true, more: true });
  });

  it('resets a follower that has missed too many deletions', () => {
    const checkpoint = new Checkpoint('id', 'C', LARGE);
    checkpoint.createSection('kept', bytes('k'), SA_TIME_END, 0n);
    const follower = new Follower('owner', 1, false, checkpoint, () => undefined);
    const remove = (count: number): void => {
      for (const i of range(0, count)) follower.note(`${i}`.padEnd(1024), { from: 0, to: 0, call: i, deleted: true });
    };
    for (let round = 0; round < 3; round++) {
      remove(MAX_DELETED_BYTES / 2048);
      for (let batch = follower.take(); batch.more; batch = follower.take()) expect(batch.reset).to.equal(false);
    }
    remove(MAX_DELETED_BYTES / 1024);
    const { reset, sections } = follower.take();
    expect([reset, text(sections[0]!.id)]).to.deep.equal([true, 'kept']);
  });

  it('keeps its place when a node leaves and joins, also without an active replica', async () => {
    const { all, writer, reader, next } = await opened(A3);
    await all.settled(writer.activeReplicaSet());
    const changes = await all.settled(reader.track());
    expect(summary(await next(changes))).to.equal('reset');
    await all.create(writer, 'a', '1');
    const { cluster } = all.ais;
    cluster.crash(1);
    await cluster.formed(2);
    cluster.start(1);
    await cluster.formed(1, 2);
    const caughtUp = changes.caughtUp();
    expect(summary(await next(changes))).to.equal('a=1');
    void changes[Symbol.asyncIterator]().next();
    await all.settled(caughtUp);
  });

  it('fails with NOT_EXIST once the name may mean another checkpoint', async () => {
    const { all, writer, process, reader, next } = await opened();
    await all.create(writer, 'a', '1');
    const changes = await all.settled(reader.track());
    await next(changes);
    const loop = changes[Symbol.asyncIterator]().next();
    expect(await all.outcome(() => Promise.all([loop, process.ckpt.checkpointUnlink('C')]))).to.equal('NOT_EXIST');
    expect(await all.outcome(() => changes.caughtUp())).to.equal('NOT_EXIST');
    expect(await all.outcome(() => reader.track())).to.equal('NOT_EXIST');
    const reopened = await process.open('C', LARGE);
    expect(summary(await next(await all.settled(reopened.track())))).to.equal('reset');
  });

  it('tells a follower of an unlink on the other side of a partition', async () => {
    const { all, process, reader, next } = await opened();
    const changes = await all.settled(reader.track());
    await next(changes);
    const { cluster } = all.ais;
    cluster.partition([1], [2]);
    await cluster.formed(1);
    await all.settled((await all.process(1)).ckpt.checkpointUnlink('C'));
    cluster.partition();
    await cluster.formed(1, 2);
    expect(await all.outcome(() => changes[Symbol.asyncIterator]().next())).to.equal('NOT_EXIST');
    expect(await all.outcome(() => process.ckpt.finalize())).to.equal('OK');
  });

  it('gives a follower without a copy, as in C, a reset at an unlink and nothing after it', () => {
    const checkpoint = new Checkpoint('id', 'C', LARGE);
    checkpoint.createSection('a', bytes('1'), SA_TIME_END, 0n);
    let notices = 0;
    const followers = new Followers(() => notices++);
    followers.start('owner', 1, false, checkpoint);
    checkpoint.unlinked = true;
    followers.unlinked(checkpoint);
    expect(followers.at('owner', 1).take()).to.deep.include({ reset: true, sections: [], more: false });
    followers.sectionChanged(checkpoint, 'a');
    expect(notices).to.equal(1);
    expect(() => followers.start('owner', 1, false, checkpoint)).to.throw('unlinked');
  });

  it('ends with stop, close and finalize, and fails with the service', async () => {
    const { all, process, reader } = await opened();
    const follow = async (changes: CkptChanges): Promise<void> => {
      for await (const { complete } of changes) expect(complete).to.equal(true);
    };
    const endedBy = async (checkpoint: typeof reader, end: (changes: CkptChanges) => unknown): Promise<string> => {
      const changes = await all.settled(checkpoint.track());
      const loop = follow(changes);
      await all.settled(changes.caughtUp());
      expect(await all.outcome(() => checkpoint.track())).to.equal('EXIST');
      return all.outcome(() => Promise.all([loop, end(changes)]));
    };
    expect(await endedBy(reader, (changes) => changes.stop())).to.equal('OK');
    expect(await endedBy(reader, () => reader.close())).to.equal('OK');
    expect(
      await all.outcome(async () => (await process.ckpt.checkpointOpen('C', null, WRITE, SA_TIME_END)).track()),
    ).to.equal('ACCESS');
    expect(await endedBy(await process.open('C', null), () => process.ckpt.finalize())).to.equal('OK');
    const other = await all.process(2);
    expect(await endedBy(await other.open('C', null), () => other.program.kill())).to.equal('LIBRARY');
  });
});

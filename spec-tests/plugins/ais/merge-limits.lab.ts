import { expect } from 'chai';
import { finishSteps } from '../../../core/base/turns.js';
import { ownerId } from '../../../core/replication/owner.js';
import { Membership } from '../../../core/services/cpg/membership.js';
import { Checkpoint } from '../../../plugins/ckpt/checkpoint.js';
import { mergeSpaces as mergeCheckpoints } from '../../../plugins/ckpt/merge.js';
import { AIS_LIMITS } from '../../../core/base/ais-limits.js';
import { CheckpointSpace } from '../../../plugins/ckpt/space.js';
import { Group } from '../../../plugins/msg/group.js';
import { mergeSpaces as mergeQueues } from '../../../plugins/msg/merge.js';
import { Queue } from '../../../plugins/msg/queue.js';
import { MsgSpace } from '../../../plugins/msg/space.js';
import { expectProportional } from '../../support/growth.js';
import { resultOf } from '../../support/run-steps.js';

const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const nothing = new Uint8Array(0);
const sides = <S>(make: () => S) => [1, 2].map((node) => ({ nodes: [node], quorate: node === 1, state: make() }));

/** Queues of one owner, all in one group; `persistent` ones outlive him. */
function queuesInGroup(count: number, persistent = true): MsgSpace {
  const space = new MsgSpace();
  const group = new Group('G', 1);
  for (const i of range(count)) {
    const queue = new Queue(`${i}`, `Q${i}`, { flags: Number(persistent), size: [9, 9, 9, 9], retention: 0n });
    Object.assign(queue, { owner: ownerId(1, 7, 1), handle: i });
    space.add(queue);
    group.members.add(queue.name);
  }
  space.groups.set(group.name, group);
  return space;
}

/** What a node does in one go while the ring waits: it may take as long as there are things, not as long as there are pairs. */
describe('thousands of things of a service', () => {
  it('MSG: the queues of a group are merged in proportion to their number', () => {
    expectProportional(AIS_LIMITS.msg.max_queues.default, (size) => {
      const branches = sides(() => queuesInGroup(size));
      return () => expect(finishSteps(mergeQueues(branches)).space.groups.get('G')!.members.size).to.equal(size);
    });
  });

  it('MSG: the queues of a group go together with their owner', () => {
    expectProportional(AIS_LIMITS.msg.max_queues.default, (size) => {
      const space = queuesInGroup(size, false);
      return () => {
        finishSteps(space.ownersGone(() => true));
        expect(space.groups.get('G')!.members.size).to.equal(0);
      };
    });
  });

  it('MSG: messages that their reader had not got are there again', () => {
    expectProportional(1024, (size) => {
      const queue = new Queue('1', 'Q', { flags: 1, size: [9, 9, 9, 9], retention: 0n });
      const content = { type: 0, version: 0, priority: 1, senderName: nothing, data: nothing };
      queue.taken = range(size).map((call) => {
        const message = { content, owner: '1.7.1', call, sequence: call, time: 0n, senderId: 0n, redelivered: false };
        return { message, read: false, held: true };
      });
      return () => {
        queue.takeBack();
        expect(queue.count).to.equal(size);
      };
    });
  });

  it('CKPT: checkpoints are merged in proportion to their number', () => {
    const created = {
      creationFlags: 1,
      checkpointSize: 9,
      retentionDuration: 1n,
      maxSections: 1,
      maxSectionSize: 9,
      maxSectionIdSize: 9,
    };
    expectProportional(AIS_LIMITS.ckpt.max_checkpoints.default, (size) => {
      const branches = sides(() => {
        const space = new CheckpointSpace();
        for (const i of range(size)) space.add(new Checkpoint(`${i}`, `C${i}`, created));
        return space;
      });
      return () => expect(resultOf(mergeCheckpoints(branches)).space.checkpoints.size).to.equal(size);
    });
  });

  it('CPG: the processes of a node join and leave a group in proportion to their number', () => {
    expectProportional(8192, (size) => {
      const membership = new Membership(1, () => undefined);
      const name = Buffer.from('G');
      return () => {
        membership.addAll(
          range(size).map((pid) => ({ name, nodeId: 2, pid })),
          3,
        );
        membership.removeAll([...membership.table.all], 4);
        expect(membership.table.all).to.have.length(0);
      };
    });
  });
});

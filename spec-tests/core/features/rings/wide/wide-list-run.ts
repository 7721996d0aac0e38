import { W9 } from '../../rings/wide/checker.js';
import { Member } from '../../rings/wide/member.js';
import type { ServiceRunResult } from '../../../../system/sim/cluster-run.js';
import { RingsRun } from './rings-run.js';

const GROUP = 'orders';
/** `GROUP` becomes wide, and then local again. */
const LISTS = [[GROUP, 'wide-*'], ['wide-*']];

/** The nodes get another list of wide groups one by one, by reload or restart. The other groups must keep W1 to W7. */
export function runWideList(seed: number): Promise<ServiceRunResult> {
  const run = new RingsRun(seed, [3, 2, 2]);
  const { rings, random } = run;
  const all: Member[] = [];
  const memberOn = (nodeId: number): Member | undefined => all.find((one) => one.isAlive && one.nodeId === nodeId);
  /** The nodes of the rings in which `GROUP` should be wide. */
  const wide = new Set<number>();

  /** The programs that were disconnected join again. Each must then see its own ring, or all rings that list the group. */
  async function check(): Promise<void> {
    const members = rings.nodeIds.map((nodeId) => memberOn(nodeId) ?? new Member(rings, all, nodeId, GROUP));
    await rings.until(() => members.every((member) => member.join()), 'the joins');
    await rings.run(200);
    const since = rings.now;
    for (const member of members) member.send();
    await rings.run(200);
    for (const member of members) {
      const { nodeId } = member;
      const expected = rings.nodeIds.filter((id) => (wide.has(nodeId) ? wide : rings.ringOf(nodeId).nodes).has(id));
      const senders = member.messages.flatMap(({ at, sender }) => (at >= since ? sender : []));
      for (const [what, seen] of Object.entries({ members: member.members, messages: senders })) {
        const nodes = seen.map((one) => one.nodeId).sort((a, b) => a - b);
        if (nodes.join() !== expected.join())
          run.violate(W9, `${member.name} has ${what} of ${nodes}, not ${expected}`);
      }
    }
  }

  return run.play(async () => {
    run.expectNoLeaves();
    await check();
    for (const list of LISTS) {
      const changed: number[] = [];
      for (const nodeId of random.shuffled(rings.nodeIds)) {
        run.burst();
        for (const member of all) member.send();
        if (random.chance(0.4)) {
          memberOn(nodeId)?.exit();
          await run.stop(nodeId);
        }
        rings.configure(nodeId, list);
        rings.start();
        await run.settle();
        changed.push(nodeId);
        const ring = [...rings.ringOf(nodeId).nodes.keys()];
        if (ring.every((id) => changed.includes(id)))
          for (const id of ring) wide[list.includes(GROUP) ? 'add' : 'delete'](id);
        await check();
      }
    }
  });
}

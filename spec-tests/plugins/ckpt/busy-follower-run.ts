import { Random } from '../../../core/sdk/testing/random.js';
import { PART_BYTES } from '../../../plugins/ckpt/protocol.js';
import { A1, CkptCluster, text } from './cluster.js';
import { range } from '../../support/effort.js';
import type { ServiceRunResult } from '../../system/sim/cluster-run.js';

const DIGITS = 4;

/** A writer changes every section while the follower handles one batch, so the follower always has something to fetch. */
export async function runBusyFollower(seed: number): Promise<ServiceRunResult> {
  const random = new Random(seed, 'busy follower');
  const violations: { property: string; text: string }[] = [];
  const all = await CkptCluster.of([1]);
  const ids = range(0, random.between(5, 9)).map(String);
  const size = PART_BYTES / 2;
  const attributes = { ...A1, maxSections: 10, maxSectionSize: size, checkpointSize: 10 * size };
  const writer = await (await all.process(1)).open('C', attributes);
  for (const id of ids) await all.create(writer, id, '0'.repeat(size));
  const changes = await all.settled((await (await all.process(1)).open('C', null)).track());
  const copy = new Map<string, number>();
  const waiting = new Set<number>();
  for (let round = 1; round <= 3 * ids.length; round++) {
    const batch = await all.settled(changes[Symbol.asyncIterator]().next());
    if (batch.done === true) throw new Error('the tracking has ended');
    for (const { sectionId, data } of batch.value.sections)
      copy.set(text(sectionId), Number(text(data!.subarray(0, DIGITS))));
    for (const id of random.shuffled(ids)) await all.write(writer, id, `${round}`.padStart(DIGITS, '0'));
    waiting.add(round);
    void changes.caughtUp().then(() => {
      waiting.delete(round);
      if (!ids.every((id) => (copy.get(id) ?? -1) >= round))
        violations.push({ property: 'ckpt: a follower that has caught up has all earlier writes', text: `${round}` });
    });
    await all.ais.quiet(10);
    // A batch has two sections, and a call waits for at most two passes over them.
    if (waiting.has(round - ids.length - 3))
      violations.push({ property: 'ckpt: a follower catches up with a busy writer', text: `not by batch ${round}` });
  }
  all.ais.cluster.close();
  return { violations };
}

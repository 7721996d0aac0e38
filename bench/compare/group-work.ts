import { availableParallelism } from 'node:os';
import type { MemberGroup } from '../cpg/member-group.js';
import type { DaemonRing } from './daemon-ring.js';
import type { Values } from './figures.js';
import { MEMBER_FLOOD_SIZES, WARM_UP, type Work } from './plan.js';
import type { Worker } from './worker.js';

/** The unmeasured start of a flood. */
const WARM_UP_SECONDS = 0.25;
/** Warm-up pings, as a fraction of the measured ones. */
const FIRST_PINGS = 0.5;

/** Runs a group's workloads, with clients of a ring's daemons or with members that need no daemon. */
export class GroupWorker implements Worker {
  constructor(
    private readonly group: MemberGroup,
    private readonly warmUpSeconds: number,
    private readonly ring?: DaemonRing,
  ) {}

  async warmUp(): Promise<void> {
    const seconds = this.warmUpSeconds / MEMBER_FLOOD_SIZES.length;
    for (const [index, size] of MEMBER_FLOOD_SIZES.entries()) {
      await this.group.flood({ size, senders: index % 2 === 0 ? 'one' : 'all', warmSeconds: 0, seconds });
    }
    await this.group.ping(64, 0, WARM_UP.pings);
  }

  async measure(work: Work): Promise<Values> {
    if (work.kind === 'group ping') return this.group.ping(work.size, FIRST_PINGS * work.count, work.count);
    if (work.kind !== 'group flood') throw new Error(`a ${work.kind} is not a group workload`);
    const daemons = this.ring?.daemons.map(({ pid }) => pid);
    const flooded = await this.group.flood({ ...work, warmSeconds: WARM_UP_SECONDS }, daemons);
    const { messagesPerSecond, processors, otherProcessors } = flooded;
    if (messagesPerSecond === 0) throw new Error('a member received nothing during the measured flood');
    return {
      messagesPerSecond,
      megabytesPerSecond: (messagesPerSecond * work.size) / 1e6,
      cpuMicroseconds: (1e6 * (processors + otherProcessors)) / messagesPerSecond,
      ...(daemons && { percentOfBound: (100 * processors) / availableParallelism() }),
    };
  }

  async close(): Promise<void> {
    this.group.end();
    await this.ring?.close();
  }
}

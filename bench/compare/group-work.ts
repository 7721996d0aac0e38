import type { MemberGroup } from '../cpg/member-group.js';
import type { DaemonRing } from './daemon-ring.js';
import type { Values } from './figures.js';
import { WARM_UP } from './plan.js';
import type { Work } from './plan.js';
import type { Worker } from './worker.js';

/** How long a flood lasts before it counts. */
const BEGINNING_SECONDS = 0.25;
/** Of the pings that count, as many more come before them. */
const FIRST_PINGS = 0.5;

/** What does the works of a group: programs beside the daemons of a ring, or programs that need none. */
export class GroupWorker implements Worker {
  constructor(
    private readonly group: MemberGroup,
    private readonly warmUpSeconds: number,
    private readonly ring?: DaemonRing,
  ) {}

  async warmUp(): Promise<void> {
    const half = { warmSeconds: 0, seconds: this.warmUpSeconds / 2 };
    await this.group.flood({ size: 64, senders: 'one', ...half });
    await this.group.flood({ size: 1000, senders: 'all', ...half });
    await this.group.ping(64, 0, WARM_UP.pings);
  }

  async measure(work: Work): Promise<Values> {
    if (work.kind === 'group ping') return this.group.ping(work.size, FIRST_PINGS * work.count, work.count);
    if (work.kind !== 'group flood') throw new Error(`a ${work.kind} is no work of a group`);
    const daemons = this.ring?.daemons.map(({ pid }) => pid);
    const flooded = await this.group.flood({ ...work, warmSeconds: BEGINNING_SECONDS }, daemons);
    const { messagesPerSecond, processors, otherProcessors } = flooded;
    if (messagesPerSecond === 0) throw new Error('a member read nothing while the flood counted');
    return {
      messagesPerSecond,
      megabytesPerSecond: (messagesPerSecond * work.size) / 1e6,
      cpuMicroseconds: (1e6 * (processors + otherProcessors)) / messagesPerSecond,
    };
  }

  async close(): Promise<void> {
    this.group.end();
    await this.ring?.close();
  }
}

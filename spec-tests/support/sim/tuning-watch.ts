import type { ChoraleNode } from '../../../core/daemon/node/node.js';
import type { RingId, RingTuning } from '../../../core/base/ring.js';
import type { ProcessInfo } from './checker/history.js';
import type { Plan } from './plan.js';
import type { Recorder } from './recorder.js';

/** The properties checked here. Marks also check that all members adopt the same values at the same point of the order. */
const AGREEMENT = 'windows: a ring is tuned while all its members agree';
const REQUESTS = 'windows: nothing is asked for that was not lost';

/** Checks the window tuning of the nodes in a run. */
export class TuningWatch {
  /** By process: its agreements on the ring it is on. */
  private readonly agreements = new Map<number, { ring: string; count: number }>();

  constructor(
    private readonly plan: Plan,
    private readonly recorder: Recorder,
    private readonly nodeAt: (position: number) => ChoraleNode | undefined,
  ) {}

  /** A node reports that its members have agreed on a tuning. */
  tuned(position: number, { index }: ProcessInfo, ringId: RingId, tuning: RingTuning): void {
    const { plan, recorder } = this;
    const ring = recorder.ringName(ringId);
    const before = this.agreements.get(index);
    const count = before?.ring === ring ? before.count + 1 : 1;
    this.agreements.set(index, { ring, count });
    recorder.mark(index, `windows of ring ${ring}, agreement ${count}`, JSON.stringify(tuning));
    const members = this.nodeAt(position)?.members ?? [];
    const silent = plan.nodes.filter((node) => members.includes(node.nodeId) && node.tuning === undefined);
    if (silent.length > 0) {
      const silence = silent.map(({ nodeId }) => nodeId).join(' ');
      recorder.problem(
        AGREEMENT,
        `node ${this.idOf(position)} is tuned in ring ${ring}, though ${silence} said nothing`,
      );
    }
  }

  /** A new ring must start untuned, unless the agreement was delivered with the last token of its formation. */
  ringChanged(position: number, { index }: ProcessInfo): void {
    const node = this.nodeAt(position);
    const tuning = node?.tuning;
    if (tuning === undefined || this.agreements.get(index)?.ring === node!.status.ringId) return;
    this.recorder.problem(
      AGREEMENT,
      `node ${this.idOf(position)} has another ring and still uses ${JSON.stringify(tuning)}`,
    );
  }

  /** At the end of a run without loss or delay, no node may have requested a retransmission. */
  end(): void {
    const { plan, recorder } = this;
    const { latencyMs, jitterMs } = plan.network;
    if (plan.episodes.length > 0 || jitterMs > 0 || latencyMs === 0 || plan.nodes.length < 2) return;
    if (Object.entries(recorder.framesLost).some(([why, count]) => why !== 'nobody' && count > 0)) return;
    for (const position of plan.nodes.keys()) {
      const requests = this.nodeAt(position)?.ringCounters.ring.retransmitRequests ?? 0;
      if (requests > 0) {
        recorder.problem(REQUESTS, `node ${this.idOf(position)} asked for ${requests} messages; none was lost`);
      }
    }
  }

  private idOf(position: number): number {
    return this.plan.nodes[position]!.nodeId;
  }
}

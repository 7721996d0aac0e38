import { u32Bytes } from '../../../base/bytes.js';
import type { Backlog } from './backlog.js';
import type { Channel } from './channel.js';
import type { Cohort, Cohorts } from './cohorts.js';
import { Admission, Welcome } from './messages.proto.js';
import type { Sequencer } from './sequencer.js';
import { WideState } from './state.js';
import { Kind, decodePosition, encodePositions, type WidePosition } from './wire.js';

/**
 * The active gateway's way to bring in members whose position is not in its log: new nodes, and nodes that were cut off. It asks one of
 * them for their records, has the backbone order those, and welcomes them with the state at that point.
 */
export class Admissions {
  /** Cohorts that were asked for their records. */
  private asked = new WeakSet<Cohort>();
  /** By position: admissions that are on the backbone, or on their way back. A second one would make the nodes leave again. */
  private readonly running = new Map<string, 'up' | 'down'>();

  constructor(
    private readonly ring: {
      readonly name: string;
      readonly cohorts: Cohorts;
      readonly channel: Channel;
      readonly backlog: Backlog;
    },
    private readonly sequencer: Sequencer,
    private readonly backbone: Channel,
  ) {}

  /** The backbone has changed, and dropped what it had not ordered. */
  reset(): void {
    this.running.clear();
  }

  /** The own ring may have dropped questions and welcomes. */
  askAgain(): void {
    this.asked = new WeakSet();
    for (const [key, way] of this.running) if (way === 'down') this.running.delete(key);
  }

  ask(): void {
    for (const cohort of this.ring.cohorts.all) {
      if (this.asked.has(cohort) || !this.isNeeded(cohort)) continue;
      this.asked.add(cohort);
      this.ring.channel.send({ kind: Kind.ASK, parts: [u32Bytes(cohort.nodes[0]!)] });
    }
  }

  /**
   * Another ring may have delivered the cohort's backlog already, so those batches must get no position here. The records include them,
   * and the cohort delivers them by itself before it is welcomed.
   */
  offered(offer: Admission): void {
    const cohort = this.ring.cohorts.at(decodePosition(offer.position));
    if (cohort === undefined || !this.isNeeded(cohort)) return;
    const state = new WideState();
    state.update({ nodes: offer.nodes, gateways: [] });
    for (const batch of this.ring.backlog.all) if (state.isNext(batch)) state.take(batch);
    this.running.set(offer.position.join(), 'up');
    this.backbone.send({
      kind: Kind.ADMIT,
      parts: [Admission.encode({ ...offer, nodes: state.whole.nodes })],
      isSafe: true,
    });
  }

  /** The backbone has ordered one of this gateway's admissions. */
  ordered({ position, nodes }: Admission, isActive: boolean): void {
    const { log, state } = this.sequencer;
    this.running.set(position.join(), 'down');
    if (!isActive) return;
    const welcome = {
      from: position,
      to: encodePositions(log.head),
      nodeIds: nodes.map(({ nodeId }) => nodeId),
      state: state.whole,
    };
    this.ring.channel.send({ kind: Kind.WELCOME, parts: [Welcome.encode(welcome)] });
  }

  ended(from: WidePosition): void {
    this.running.delete(keyOf(from));
    this.asked = new WeakSet();
  }

  /** All its node ids are in use on other rings. */
  isRefused({ nodes }: Cohort): boolean {
    return nodes.every((nodeId) => this.sequencer.otherRingOf(nodeId, this.ring.name) !== undefined);
  }

  private isNeeded(cohort: Cohort): boolean {
    const { position } = cohort;
    return (
      !this.running.has(keyOf(position)) && !this.isRefused(cohort) && this.sequencer.log.find(position) === undefined
    );
  }
}

function keyOf(position: WidePosition): string {
  return encodePositions(position).join();
}

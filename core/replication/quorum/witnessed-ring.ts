import { messageOf } from '../../base/errors.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { ServedRing } from '../messages.proto.js';

/** The number in a record that knows of no ring, but cannot rule one out. Totem's numbers are higher. */
export const UNKNOWN_RING_SEQ = 1;

const NO_RING: ServedRing = { seq: 0, members: [], runs: [], left: [] };

/**
 * The last ring that served with this node as a member. It is stored, because a restart erases the state: two quorate rings share a
 * node, and that node must be able to tell the later ring that its state is stale.
 */
export class WitnessedRing {
  private ring: ServedRing | undefined;
  private ending: Pick<ServedRing, 'hasUnloaded'> | undefined;
  private readonly key: string;
  /** An empty value says that a stop could not write the record. That takes no block of a full disk. */
  private readonly failureKey: string;
  private hasFailure = false;
  private hasMissedRings = false;
  private hasFile = true;

  constructor(private readonly context: PluginContext) {
    this.key = `node${context.nodeId}.served`;
    this.failureKey = `node${context.nodeId}.unrecorded`;
  }

  get value(): ServedRing {
    return (this.ring ??= this.load());
  }

  /** The disk has no record, not even one of a ring with nothing to lose. So it may be a new disk. */
  get isMissing(): boolean {
    this.ring ??= this.load();
    return !this.hasFile;
  }

  get isStopping(): boolean {
    return this.ending !== undefined;
  }

  set(ring: ServedRing): void {
    const { value } = this;
    if (ring.seq !== value.seq || ring.isDispensable !== value.isDispensable) this.save(ring);
  }

  /**
   * This ring has nothing to lose. The place of the last one stays, because it voids older snapshots. An accepted loss is stored,
   * because the rings after a restart follow it too.
   */
  setUnused(ring: ServedRing): void {
    const { value } = this;
    const lossAcceptedAt = Math.max(ring.lossAcceptedAt ?? 0, value.lossAcceptedAt ?? 0);
    if (value.members.length > 0 || !this.hasFile || lossAcceptedAt > (value.lossAcceptedAt ?? 0))
      this.save({ ...withoutMembers(value), runs: value.runs, lossAcceptedAt });
  }

  beginStop(isUnload: boolean): void {
    this.ending = isUnload ? { hasUnloaded: true } : {};
    if (this.value.members.length > 0) this.save(this.value);
  }

  /** The next ring that serves replaces the record. */
  cancelStop(): void {
    this.ending = undefined;
  }

  /** Call it repeatedly. Returns false until the record is on disk, and leaves a note for the case that the stop does not wait. */
  finishStop(): boolean {
    const { members, isDispensable } = this.value;
    if (members.length === 0 || isDispensable === true) return true;
    const kept = this.context.store.kept?.(this.key) ?? 'yes';
    if (kept !== 'not yet') this.noteFailure(kept === 'no');
    return kept === 'yes';
  }

  private save(ring: ServedRing): void {
    this.ring = { ...ring, ...this.ending, left: [] };
    this.context.store.save(this.key, ServedRing.encode(this.ring));
    this.hasFile = true;
    // The store writes in order, and the record itself now says whether it is complete.
    if (this.ending === undefined) this.noteFailure(false);
    if (this.hasMissedRings) this.context.missedRings?.clear();
    this.hasMissedRings = false;
  }

  private noteFailure(hasFailure: boolean): void {
    if (hasFailure !== this.hasFailure) this.context.store.save(this.failureKey, new Uint8Array(hasFailure ? 0 : 1));
    this.hasFailure = hasFailure;
  }

  private load(): ServedRing {
    const { store, log, cluster, missedRings } = this.context;
    const voters = (): number[] => [...(cluster?.rules().votes.keys() ?? [])];
    try {
      const bytes = store.load(this.key);
      this.hasFile = bytes !== undefined;
      const ring = bytes === undefined ? NO_RING : ServedRing.decode(bytes);
      this.hasFailure = store.load(this.failureKey)?.length === 0;
      const runners = missedRings?.nodes ?? [];
      this.hasMissedRings = runners.length > 0;
      if (!this.hasFailure && !this.hasMissedRings) return ring;
      const known = this.hasFailure ? { members: voters(), runs: [] } : ring;
      const members = [...new Set([...known.members, ...runners])];
      return {
        ...withoutMembers(ring),
        seq: Math.max(UNKNOWN_RING_SEQ, ring.seq),
        members,
        runs: known.runs,
        isIncomplete: true,
      };
    } catch (error) {
      log.log(
        'warning',
        `The state file ${this.key} is unreadable, so any node may have the state: ${messageOf(error)}`,
      );
      this.hasMissedRings = true;
      return { ...NO_RING, seq: UNKNOWN_RING_SEQ, members: voters(), isIncomplete: true };
    }
  }
}

/** Only the place of the ring in the order. */
function withoutMembers({ seq, beganAt, lossAcceptedAt = 0 }: ServedRing): ServedRing {
  return { ...NO_RING, seq, lossAcceptedAt, ...(beganAt !== undefined && { beganAt }) };
}

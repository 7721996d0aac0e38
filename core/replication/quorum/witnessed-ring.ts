import { messageOf } from '../../base/errors.js';
import type { PluginContext } from '../../host/plugin.js';
import { ServedRing } from '../messages.proto.js';

const NO_RING: ServedRing = { seq: 0, members: [], runs: [], left: [] };

/**
 * The last ring that served with this node as a member. It is stored, because a restart erases the state: two quorate rings share a
 * node, and that node must be able to tell the later ring that its state is stale.
 */
export class WitnessedRing {
  private ring: ServedRing | undefined;
  private ending: Pick<ServedRing, 'hasStopped' | 'hasUnloaded'> | undefined;
  private readonly key: string;
  /** An empty value says that a stop could not write the record. That takes no block of a full disk. */
  private readonly failureKey: string;

  constructor(private readonly context: PluginContext) {
    this.key = `node${context.nodeId}.served`;
    this.failureKey = `node${context.nodeId}.unrecorded`;
  }

  get value(): ServedRing {
    return (this.ring ??= this.load());
  }

  get isStopping(): boolean {
    return this.ending !== undefined;
  }

  /** Undefined: the ring has nothing to lose. The number of the last one stays, because it voids older snapshots. */
  set(ring?: ServedRing): void {
    const { value } = this;
    if (ring === undefined) {
      if (value.members.length > 0) this.save({ ...NO_RING, seq: value.seq, runs: value.runs });
    } else if (ring.seq !== value.seq || ring.isDispensable !== value.isDispensable) this.save(ring);
  }

  beginStop(isUnload: boolean): void {
    this.ending = { hasStopped: true, ...(isUnload && { hasUnloaded: true }) };
    if (this.value.members.length > 0) this.save(this.value);
  }

  /** The next ring that serves replaces the record. */
  cancelStop(): void {
    this.ending = undefined;
  }

  /** Returns false while the record is being written. */
  finishStop(): boolean {
    const { store } = this.context;
    const kept = store.kept?.(this.key) ?? 'yes';
    const { members, isDispensable } = this.value;
    if (members.length === 0 || isDispensable === true) return true;
    if (kept === 'no') store.save(this.failureKey, new Uint8Array(0));
    return kept !== 'not yet';
  }

  private save(ring: ServedRing): void {
    const { store } = this.context;
    const isCompleted = this.value.isIncomplete === true && ring.isIncomplete !== true;
    this.ring = { ...ring, ...this.ending, left: [] };
    store.save(this.key, ServedRing.encode(this.ring));
    if (isCompleted) store.save(this.failureKey, Uint8Array.of(0));
  }

  private load(): ServedRing {
    const { store, log, cluster } = this.context;
    const voters = (): number[] => [...(cluster?.rules().votes.keys() ?? [])];
    try {
      const bytes = store.load(this.key);
      const ring = bytes === undefined ? NO_RING : ServedRing.decode(bytes);
      if (store.load(this.failureKey)?.length !== 0) return ring;
      return { ...NO_RING, seq: Math.max(1, ring.seq), members: voters(), hasStopped: true, isIncomplete: true };
    } catch (error) {
      log.log(
        'warning',
        `The state file ${this.key} is unreadable, so any node may have the state: ${messageOf(error)}`,
      );
      return { ...NO_RING, seq: 1, members: voters(), isIncomplete: true };
    }
  }
}

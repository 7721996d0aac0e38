import { messageOf } from '../../base/errors.js';
import type { PluginContext } from '../../host/plugin.js';
import { ServedRing, type Hello } from '../messages.proto.js';

const NO_RING: ServedRing = { seq: 0, members: [], runs: [] };

/**
 * The last ring that served with this node as a member. It is stored, because a restart erases the state: two quorate rings share a
 * node, and that node must be able to tell the later ring that its state is stale.
 */
export class WitnessedRing {
  private ring: ServedRing | undefined;
  private isStopping = false;
  private readonly key: string;

  constructor(private readonly context: PluginContext) {
    this.key = `node${context.nodeId}.served`;
  }

  get value(): ServedRing {
    return (this.ring ??= this.load());
  }

  /** Undefined: the ring has nothing to lose. The number of the last one stays, because it voids older snapshots. */
  set(ring?: ServedRing): void {
    const { value } = this;
    if (ring === undefined) {
      if (value.members.length > 0) this.save({ seq: value.seq, members: [], runs: value.runs });
    } else if (ring.seq !== value.seq || ring.isDispensable !== value.isDispensable) this.save(ring);
  }

  /** See `ServedRing.hasStopped`. */
  markStop(): void {
    this.isStopping = true;
    if (this.value.members.length > 0) this.save(this.value);
  }

  private save(ring: ServedRing): void {
    this.ring = this.isStopping ? { ...ring, hasStopped: true } : ring;
    this.context.store.save(this.key, ServedRing.encode(this.ring));
  }

  private load(): ServedRing {
    const { store, log, cluster } = this.context;
    try {
      const bytes = store.load(this.key);
      return bytes === undefined ? NO_RING : ServedRing.decode(bytes);
    } catch (error) {
      log.log(
        'warning',
        `The state file ${this.key} is unreadable, so any node may have the state: ${messageOf(error)}`,
      );
      return { seq: 1, members: [...(cluster?.rules().votes.keys() ?? [])], runs: [] };
    }
  }
}

/** The last ring on which the state of any of these members has served. */
export function lastServed(hellos: ReadonlyMap<number, Hello>): ServedRing | undefined {
  return latest([...hellos.values()].map(({ history }) => history?.served));
}

/** A ring that has served after every state of the members. */
export interface LostRing {
  readonly seq: number;
  /** Its members that are absent now, or do not run the service. Their clients may still hold locks. */
  readonly absent: readonly number[];
  /** A member has stopped as planned, so the absent ones may have too, and stored the state. */
  readonly mayBeStored: boolean;
  /** Its state had something to keep, or a member's older state has something that it has deleted. */
  readonly hasData: boolean;
  /** An operator has accepted the loss of its changes. */
  readonly isAccepted: boolean;
}

/** No member's state has anything to keep. */
export function areDispensable(hellos: ReadonlyMap<number, Hello>): boolean {
  return [...hellos.values()].every(({ history, lineage }) => history?.isDispensable ?? lineage === '');
}

export function lostRingOf(hellos: ReadonlyMap<number, Hello>): LostRing | undefined {
  const all = [...hellos.values()];
  const served = lastServed(hellos);
  const witnessed = latest(all.map(({ history }) => history?.witnessed));
  if (witnessed === undefined || witnessed.seq <= (served?.seq ?? 0)) return undefined;
  // An engine without `requireQuorum` does not say how recent its state is.
  if (all.some(({ run, history, lineage }) => witnessed.runs.includes(run) || (!history && lineage !== '')))
    return undefined;
  // A later ring would have needed one of these nodes, so the record is from an earlier cluster.
  const knowsNoLater = (node: number): boolean => {
    const history = hellos.get(node)?.history;
    return history !== undefined && (history.witnessed?.seq ?? 0) <= served!.seq;
  };
  if (served?.members.every(knowsNoLater) === true) return undefined;
  const { seq } = witnessed;
  const absent = witnessed.members.filter((node) => !hellos.has(node));
  if (absent.length === 0) return undefined;
  const hadData = all.some(
    ({ history }) => history?.witnessed?.seq === seq && history.witnessed.isDispensable !== true,
  );
  const isAccepted = all.some(({ history }) => history?.acceptedSeq === seq);
  const mayBeStored = all.some(({ history }) => history?.witnessed?.hasStopped === true);
  return { seq, absent, mayBeStored, hasData: hadData || !areDispensable(hellos), isAccepted };
}

function latest(rings: readonly (ServedRing | undefined)[]): ServedRing | undefined {
  return rings.reduce((best, ring) => ((ring?.seq ?? 0) > (best?.seq ?? 0) ? ring : best), undefined);
}

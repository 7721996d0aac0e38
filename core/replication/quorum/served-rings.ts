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
  private readonly key: string;

  constructor(private readonly context: PluginContext) {
    this.key = `node${context.nodeId}.served`;
  }

  get value(): ServedRing {
    return (this.ring ??= this.load());
  }

  /** Undefined: the ring has nothing to lose. */
  set(ring = NO_RING): void {
    if (ring.seq === this.value.seq) return;
    this.ring = ring;
    this.context.store.save(this.key, ServedRing.encode(ring));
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

/** The absent nodes that may have acknowledged changes which all members lack. */
export function nodesWithLaterState(hellos: ReadonlyMap<number, Hello>, members: readonly number[]): number[] {
  const all = [...hellos.values()];
  const served = lastServed(hellos);
  const witnessed = latest(all.map(({ history }) => history?.witnessed));
  if (witnessed === undefined || witnessed.seq <= (served?.seq ?? 0)) return [];
  // An engine without `requireQuorum` does not say how recent its state is.
  if (all.some(({ run, history, lineage }) => witnessed.runs.includes(run) || (!history && lineage !== ''))) return [];
  // A later ring would have needed one of these nodes, so the record is from an earlier cluster.
  const knowsNoLater = (node: number): boolean => {
    const history = hellos.get(node)?.history;
    return history !== undefined && (history.witnessed?.seq ?? 0) <= served!.seq;
  };
  if (served?.members.every(knowsNoLater) === true) return [];
  return witnessed.members.filter((node) => !members.includes(node));
}

function latest(rings: readonly (ServedRing | undefined)[]): ServedRing | undefined {
  return rings.reduce((best, ring) => ((ring?.seq ?? 0) > (best?.seq ?? 0) ? ring : best), undefined);
}

import type { LastBatch, NodeRecord, Update } from './messages.proto.js';
import { WideState } from './state.js';
import { isMessage, type Batch, type Entry } from './wire.js';

export interface ReplicaListener {
  /** `sender` is the node whose batch has the entry. */
  entry(entry: Entry, sender: number): void;
  /** A node that is in both lists has missed messages, or this node has missed some of its. */
  nodesChanged(left: readonly NodeRecord[], joined: readonly NodeRecord[]): void;
}

/** The wide state at this node's position. It tells the listener what programs must see. */
export class Replica {
  readonly state = new WideState();
  /** By node: batches that this node has delivered, and the side that it follows now has not ordered yet. */
  private readonly ahead = new Map<number, LastBatch>();

  constructor(
    own: NodeRecord,
    private readonly listener: ReplicaListener,
  ) {
    this.state.nodes.set(own.nodeId, own);
  }

  get delivered(): LastBatch[] {
    return [...this.state.nodes.values(), ...this.ahead.values()];
  }

  take(batch: Batch): void {
    const ahead = this.ahead.get(batch.nodeId);
    const isCopy = ahead?.run === batch.run && batch.number <= ahead.taken;
    this.state.take(batch, (entry) => {
      if (!(isCopy && isMessage(entry.kind))) this.listener.entry(entry, batch.nodeId);
    });
  }

  update(update: Update): void {
    const before = update.nodes.flatMap(({ nodeId }) => this.state.nodes.get(nodeId) ?? []);
    this.state.update(update);
    this.changed(before, update.nodes);
  }

  /**
   * Continues at another position, whose state is `whole`. The nodes in `cohort` come along. Those of their batches that this state
   * includes are taken from `backlog`, so that they do not see each other leave, and a sender gets all its own messages.
   */
  jump(whole: Update, cohort: readonly number[], backlog: readonly Batch[]): void {
    const { state } = this;
    const along = new Map(whole.nodes.filter(({ nodeId }) => cohort.includes(nodeId)).map((one) => [one.nodeId, one]));
    for (const batch of backlog) {
      if (batch.number <= (along.get(batch.nodeId)?.taken ?? 0) && state.isNext(batch)) this.take(batch);
    }
    const stay = new Set(
      [...along.keys()].filter((nodeId) => along.get(nodeId)!.taken === state.nodes.get(nodeId)?.taken),
    );
    const changes = ({ nodeId }: NodeRecord): boolean => !stay.has(nodeId);
    const before = state.whole.nodes.filter(changes);
    state.nodes.clear();
    state.update(whole);
    this.changed(before, whole.nodes.filter(changes));
  }

  private changed(before: readonly NodeRecord[], after: readonly NodeRecord[]): void {
    const left = before.filter(({ isPresent }) => isPresent);
    for (const { nodeId, run, taken } of left) {
      const ahead = this.ahead.get(nodeId);
      if (ahead?.run !== run || ahead.taken < taken) this.ahead.set(nodeId, { nodeId, run, taken });
    }
    this.listener.nodesChanged(
      left,
      after.filter(({ isPresent }) => isPresent),
    );
  }
}

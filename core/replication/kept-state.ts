import { sameBytes } from '../base/bytes.js';
import { attempt } from '../base/errors.js';
import { rethrowViolation } from '../base/invariant.js';
import type { MessageView } from '../base/message-view.js';
import type { Steps } from '../base/turns.js';
import { bodyOf } from '../client/protocol/packet.js';
import type { QuorateRing } from './branch-order.js';
import { Fn } from './engine-wire.js';
import { Gone, Hello, type Divergence, type History } from './messages.proto.js';
import type { EnginePort } from './mode.js';
import { encoded } from './snapshot-blocks.js';
import { NO_STATE } from './transfer/hellos.js';

/** The fields that rank a state in a merge. */
export interface StateRank {
  /** See `Branch.since`. */
  readonly since?: number | undefined;
  /** The last ring on which the state was quorate. */
  readonly lastQuorate?: QuorateRing | undefined;
}

/** The state that an engine leaves to the next one on its node. That one brings it to the ring like one side of a partition. */
export interface KeptState<S> extends StateRank {
  readonly state: S;
  readonly snapshot: EnginePort<S>['snapshot'];
  readonly deadlines: () => Iterable<Uint8Array>;
  readonly sequence: number;
  readonly history: History | undefined;
  readonly divergence?: Divergence | undefined;
  /** In a switch to other code: it names the state that all members with the same one pass on. */
  readonly lineage?: string | undefined;
}

/** The state goes through a snapshot, because its objects may refer to the old engine and its code. */
export function* copyOf<S>({ state, snapshot }: KeptState<S>, engine: EnginePort<S>): Steps<S> {
  function* copyWith(read: typeof snapshot): Steps<S> {
    const stage = engine.stage();
    for (const record of encoded(read(state))) {
      engine.load(stage, record);
      yield;
    }
    return stage;
  }
  let hasOldCodeFailed = false;
  try {
    return yield* copyWith(function* () {
      try {
        yield* encoded(snapshot(state));
      } catch (error) {
        hasOldCodeFailed = true;
        throw error;
      }
    });
  } catch (error) {
    rethrowViolation(error);
    if (!hasOldCodeFailed) throw error;
    // The bug that the new code corrects may be in `snapshot` itself.
    return yield* copyWith(engine.snapshot);
  }
}

/** The engine's state has the same records as a new one. */
export function isEmpty<S>({ snapshot, state, stage }: EnginePort<S>): boolean {
  const others = encoded(snapshot(stage()))[Symbol.iterator]();
  for (const record of encoded(snapshot(state()))) {
    const { done, value } = others.next();
    if (done === true || !sameBytes(record, value)) return false;
  }
  return others.next().done === true;
}

/** Tells an isolated engine which nodes have gone on with its state. To run the service is no proof, since a node may have started empty. */
export class LaterHolders {
  /** The holders that run on the current ring. */
  readonly current = new Set<number>();
  /** The holders of the last ring that had any. */
  last: readonly number[] = [];

  observe(fn: number, message: MessageView, sender: number, own: Pick<KeptState<unknown>, 'since' | 'sequence'>): void {
    const gone = fn === Fn.GONE ? attempt(() => Gone.decode(bodyOf(message))) : undefined;
    if (gone !== undefined && gone.connection === undefined) this.current.delete(sender);
    const hello = fn === Fn.HELLO ? attempt(() => Hello.decode(bodyOf(message))) : undefined;
    if (hello === undefined || hello.lineage === NO_STATE || hello.sequence < own.sequence) return;
    if ((hello.since ?? Infinity) > (own.since ?? Infinity)) return;
    this.last = [...this.current.add(sender)].sort((a, b) => a - b);
  }
}

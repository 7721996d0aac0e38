import { withName } from '../../base/node-list.js';
import { oneStep, type Steps } from '../../base/turns.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { turnsOf } from '../../host/turns/scheduler.js';
import type { Expiries } from '../expiries.js';
import { copyOf, type KeptState } from '../kept-state.js';
import type { EnginePort } from '../mode.js';
import type { LoadedSnapshot } from '../stored/snapshot-store.js';

interface Replica<S> {
  readonly expiries: Expiries;
  /** The number of the last ordered message. */
  sequence: number;
  /** The engine has this state now, and needs its rank and its history. */
  installed(kept: KeptState<S>): void;
}

/** Gives an engine a state from before its start: that of its predecessor on this node, or a stored snapshot. */
export class EarlierState<S> {
  /** The state of the previous engine, until this one is activated. If this one fails earlier, it passes that on unchanged. */
  inherited: KeptState<S> | undefined;
  /** While a stored state is brought up to date: when it was stored, on this node's clock. */
  storedAt: number | undefined;
  private isResumed = false;

  constructor(
    private readonly context: PluginContext,
    private readonly engine: EnginePort<S>,
    private readonly replica: Replica<S>,
  ) {}

  /** The engine has such a state, and has not been activated with it. */
  get isPending(): boolean {
    return this.isResumed || this.inherited !== undefined;
  }

  activated(): void {
    this.inherited = undefined;
    this.isResumed = false;
  }

  *loadInherited(kept: KeptState<S>): Steps {
    const { engine, context } = this;
    yield* this.install(kept, yield* copyOf(kept, engine));
    context.log.log(
      'notice',
      `Service ${engine.name} on node ${withName(context.nodeId, context.log)} has kept the state of its last engine`,
    );
  }

  /** The owners ended when the snapshot was stored, and its deadlines have run since. */
  *resumeFrom({ kept, storedAt }: LoadedSnapshot<S>): Steps {
    const { engine } = this;
    // The last messages of the old ring belong to the state that this one replaces.
    engine.assign({ participants: new Map() });
    yield* this.install(kept, kept.state, storedAt);
    this.isResumed = true;
    this.storedAt = storedAt;
    engine.allOwnersGone();
    turnsOf(this.context).inOrder(this.expireOverdue());
  }

  /** No client may find what has expired during the downtime, so this cannot wait for an announcement. */
  private *expireOverdue(): Steps {
    const { context, engine, replica } = this;
    this.storedAt = undefined;
    const overdue = [...replica.expiries.replicated()].filter(({ due }) => due <= context.clock.now());
    for (const deadline of overdue.sort((a, b) => a.due - b.due)) {
      turnsOf(context).inOrder(oneStep(() => engine.onExpired(deadline, ++replica.sequence)));
      yield;
    }
  }

  private *install(kept: KeptState<S>, state: S, madeAt?: number): Steps {
    const { expiries } = this.replica;
    this.engine.assign({ state });
    const deadlines = [];
    for (const record of kept.deadlines()) {
      deadlines.push(expiries.read(record, madeAt));
      yield;
    }
    yield* expiries.mergeInSteps([deadlines]);
    this.replica.sequence = kept.sequence;
    this.replica.installed(kept);
  }
}

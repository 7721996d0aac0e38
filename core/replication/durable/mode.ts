import type { PluginContext } from '../../host/plugin.js';
import { refusalOf } from '../engine-types.js';
import type { Refusal, ReplyTo } from '../engine-types.js';
import type { SnapshotRecord } from '../snapshot-blocks.js';
import type { Participant } from '../state-transfer.js';
import type { LogLimits } from '../storage/durable-log.js';
import { SaErrorCode } from '../../protocol/ais/error.js';
import { Replica } from './replica.js';
import type { DurableService } from './service.js';
import { EntryKind } from './wire.js';
import type { EpochStart } from './wire.js';

/** The key of an engine's `DurableMode`. A symbol cannot collide with a member of a subclass. */
export const DURABLE = Symbol.for('chorale.durable');

/** A `ReplicatedEngine` as its durable mode sees it. */
export interface EnginePort<S> extends Pick<
  DurableService<S>,
  | 'name'
  | 'run'
  | 'generation'
  | 'expiries'
  | 'announcement'
  | 'isParticipant'
  | 'stage'
  | 'load'
  | 'begin'
  | 'apply'
  | 'replace'
> {
  snapshot(): Iterable<SnapshotRecord<S>>;
  fail(to: ReplyTo, refusal: Refusal): void;
}

/** The methods of a `DurableEngine`. */
export interface DurableHooks<S> {
  stableSnapshot(): Iterable<SnapshotRecord<S>> | undefined;
  stateReplaced(): void;
  availabilityChanged(): void;
}

export function participantsOf(start: EpochStart | undefined): Map<number, Participant> {
  return new Map(start?.members.map(({ node, run, announcement }) => [node, { run, announcement }]));
}

/** Connects an engine with its replica. */
export class DurableMode<S> {
  readonly replica: Replica<S>;
  /** Ids of the ordered operations that are not logged. */
  readonly volatile = new Set<number>();
  hooks: DurableHooks<S> | undefined;

  constructor(
    context: PluginContext,
    private readonly engine: EnginePort<S>,
    limits: Partial<LogLimits> = {},
  ) {
    const service: DurableService<S> = {
      ...engine,
      snapshot: () => {
        const stable = this.hooks?.stableSnapshot();
        return { records: stable ?? engine.snapshot(), stable: stable !== undefined };
      },
      replace: (state, start) => {
        engine.replace(state, start);
        this.hooks?.stateReplaced();
      },
      refuse: (to, error, cause) => engine.fail(to, { code: SaErrorCode[error], cause }),
      availabilityChanged: () => this.hooks?.availabilityChanged(),
    };
    this.replica = new Replica(context, service, limits);
  }

  read(to: ReplyTo, run: () => void): void {
    const guarded = (): void => {
      try {
        run();
      } catch (thrown) {
        this.engine.fail(to, refusalOf(thrown));
      }
    };
    this.replica.requests.read(guarded, (error, cause) => this.engine.fail(to, { code: SaErrorCode[error], cause }));
  }

  /** Proposes a change that no client waits for. What a handler proposed before a restart is not proposed again in the replay. */
  propose(kind: EntryKind, body: Uint8Array): void {
    const { requests, isReplaying } = this.replica;
    // An expiry is announced again until it has been applied.
    if (isReplaying || (kind === EntryKind.EXPIRED && !(requests.mayServe && requests.takesChanges))) return;
    requests.proposals.add(kind, [body]);
  }
}

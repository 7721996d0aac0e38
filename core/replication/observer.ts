import type { ServiceEngine } from '../host/contract/service-engine.js';
import type { Turns } from '../base/turns.js';
import type { Codec } from '../client/protocol/operations.js';
import type { EnginePort, ReplicationMode } from './mode.js';
import type { OwnerId } from './owner.js';
import type { LogLimits } from './storage/durable-log.js';

/** The simulator's access to one copy of a replicated state. A daemon has none. */
export interface ReplicaObserver {
  /** For a durable engine, which reads them after `observe`. Its own limits take precedence. */
  readonly logLimits?: Partial<LogLimits>;
  /** Takes a result or a notice of the present entry that is not sent with the engine's `reply` or `notify`. */
  output<T>(owner: OwnerId, kind: string, codec: Codec<T>, body: T): void;
  /** Returns the port through which the mode reaches the engine. `mode` may be called once the engine is constructed. */
  observe<S>(engine: ServiceEngine, port: EnginePort<S>, turns: Turns, mode: () => ReplicationMode): EnginePort<S>;
}

import type { ServiceEngine } from '../host/service-engine.js';
import type { Turns } from '../base/turns.js';
import type { EnginePort, ReplicationMode } from './mode.js';
import type { LogLimits } from './storage/durable-log.js';

/** The simulator's access to one copy of a replicated state. A daemon has none. */
export interface ReplicaObserver {
  /** For a durable engine that sets no limits of its own. */
  readonly logLimits?: Partial<LogLimits>;
  /** Returns the port through which the mode reaches the engine. `mode` may be called once the engine is constructed. */
  observe<S>(engine: ServiceEngine, port: EnginePort<S>, turns: Turns, mode: () => ReplicationMode): EnginePort<S>;
}

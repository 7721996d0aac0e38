import type { Guarantee } from '../../base/ring.js';
import type { Turns } from '../../base/turns.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import type { MemoryCode } from '../code/memory-code.js';
import type { CopyCheck } from '../comparison/copy-check.js';
import type { Expiries } from '../expiries.js';
import type { HandlerExceptions } from '../handler-exceptions.js';
import type { LaterHolders } from '../kept-state.js';
import type { EnginePort } from '../mode.js';
import type { ServiceQuorum } from '../quorum/service-quorum.js';
import type { StaleClients } from '../quorum/stale-clients.js';
import type { StateTransfer } from '../state-transfer.js';
import type { StoredState } from '../stored/stored-state.js';
import type { EarlierState } from './earlier-state.js';

/** The members of `MemoryMode` that its synchronization and its delivery share. That class documents them. */
export interface MemoryParts<S> {
  readonly context: PluginContext;
  readonly turns: Turns;
  readonly engine: EnginePort<S>;
  readonly reader: EnginePort<S>;
  readonly mayCatchUp: boolean;
  readonly expiries: Expiries;
  readonly transfer: StateTransfer<S>;
  readonly copies: CopyCheck<S>;
  readonly earlier: EarlierState<S>;
  readonly laterHolders: LaterHolders;
  readonly stale: StaleClients<S>;
  readonly quorum?: ServiceQuorum;
  readonly stored?: StoredState<S>;
  readonly exceptions?: HandlerExceptions;
  readonly code?: MemoryCode;
  sequence: number;
  touched: boolean;
  atLeast(guarantee: Guarantee): Guarantee;
}

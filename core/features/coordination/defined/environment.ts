import type { Clock } from '../../../base/clock.js';
import type { PluginContext, PluginSettings } from '../../../host/contract/plugin.js';
import type { HeapUser, HeapView } from '../budget/heap-pool.js';
import { serviceEnvironmentToken } from '../../../host/contract/capabilities.js';
import type { WrapEffect } from './effects/host.js';
import type { Thread, ThreadListener } from './thread.js';

export const SERVICE_ENVIRONMENT = serviceEnvironmentToken<ServiceEnvironment>();

/** A defined service's view of its daemon or simulator. A node that a program has composed has none. */
export interface ServiceEnvironment {
  /** Its present keys in `service_settings`. */
  settings(): PluginSettings | undefined;
  /** Counts the engine in its node's `HeapPool` until it ends. */
  shareHeap?(engine: HeapUser): HeapView;
  /** Opens a thread so that its events are recorded. A replay does not call `open`. */
  record?(open: (listener: ThreadListener) => Thread, listener: ThreadListener): Thread;
  /** For tests: the size from which every member keeps its threads current. */
  readonly largeStateBytes?: number;
  /** For the effects that a test replaces. */
  wrapEffects?(clock: Clock): WrapEffect;
}

export function environmentOf(context: PluginContext): ServiceEnvironment | undefined {
  return context.serviceEnvironment as ServiceEnvironment | undefined;
}

import type { RecordDisk } from 'chorale/sdk/agents';
import type { Fencing, Files, Machine, Power, Processes, Workers } from 'chorale/sdk/engine';
import type { CmapEngine, DelayedCalls } from 'chorale/sdk/internal';
import type { AmfStore } from './storage/store.js';

/** The values of the manifest's `uses`. Another service is a function, because it can be loaded, restarted or missing. */
export interface AmfUses {
  readonly files: Files;
  readonly machineState: Machine;
  readonly power: Power;
  readonly processes: Processes;
  readonly recordDisk: RecordDisk;
  readonly workers: Workers;
  readonly cmap: () => CmapEngine | undefined;
  readonly fencing: () => Fencing | undefined;
  readonly store: () => AmfStore | undefined;
  /** The services that SA-aware components call. */
  readonly calledServices: () => readonly DelayedCalls[];
}

import { callersArguments } from '../calls/c-callers.js';
import type { Timing } from '../calls/row.js';
import type { DaemonRing } from './daemon-ring.js';
import type { Values } from './figures.js';
import type { Work } from './plan.js';
import type { Worker } from './worker.js';

/** Runs calls/callers.c on the second node. `program` is its command, which also selects the libraries. */
export class LibraryWorker implements Worker {
  constructor(
    private readonly program: readonly string[],
    private readonly ring: Pick<DaemonRing, 'close'> & { readonly daemons: Readonly<DaemonRing['daemons']> },
  ) {}

  async measure(work: Work): Promise<Values> {
    if (work.kind !== 'C call') throw new Error(`a ${work.kind} is not a call of a C library`);
    const printed = await this.ring.daemons[1]!.exec(...this.program, ...callersArguments(work.call, work));
    return { callsPerSecond: (1e6 * work.callers) / (JSON.parse(printed) as Timing).mean };
  }

  close(): Promise<void> {
    return this.ring.close();
  }
}

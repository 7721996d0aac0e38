import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { Hosts } from '../ring/hosts.js';
import type { Values } from './figures.js';
import type { Peer, Work } from './plan.js';
import type { Worker } from './worker.js';

const PROGRAM = fileURLToPath(new URL('../coordination.js', import.meta.url));
/** Far longer than the start and the failover of any system. */
const TIMEOUT_SECONDS = 120;

/** Runs coordination.ts, which starts three nodes of a system and their client on the first host. */
export class CoordinationWorker implements Worker {
  /** @param directory on a real file system */
  constructor(
    private readonly hosts: Hosts,
    private readonly system: Peer,
    private readonly directory: string,
    private readonly realTime: boolean,
    private readonly program = PROGRAM,
  ) {}

  async measure(work: Work): Promise<Values> {
    if (work.kind !== 'coordination' && work.kind !== 'large state')
      throw new Error(`a ${work.kind} is not a coordination workload`);
    const subject = work.kind === 'large state' ? ['--large-state'] : ['--system', this.system];
    const options = [...subject, '--seconds', `${work.seconds}`, '--directory', this.directory];
    if (this.realTime) options.push('--real-time');
    const limit = ['timeout', `${Math.ceil(TIMEOUT_SECONDS + 21 * work.seconds)}`];
    const child = this.hosts.spawn(
      1,
      [...limit, process.execPath, this.program, ...options],
      ['ignore', 'pipe', 'pipe'],
    );
    const [printed, complaints] = await Promise.all([text(child.stdout!), text(child.stderr!)]);
    if (printed === '') throw new Error(`${this.system} failed: ${complaints || 'it timed out'}`);
    return JSON.parse(printed, (key, value: unknown) => (key === 'system' ? undefined : value)) as Values;
  }
}

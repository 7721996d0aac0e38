import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { Hosts } from '../ring/hosts.js';
import type { Values } from './figures.js';
import type { Work } from './plan.js';
import type { Worker } from './worker.js';

const AIS_COSTS = fileURLToPath(new URL('../ais-costs.js', import.meta.url));
/** A private tmpfs disappears with its last process, however that exits. */
const WITH_PRIVATE_TMPFS = [
  'unshare',
  '-m',
  'sh',
  '-ec',
  'mount -t tmpfs tmpfs /dev/shm; TMPDIR=/dev/shm exec "$@"',
  'sh',
];
/** Far longer than three daemons and their client need. */
const TIMEOUT_SECONDS = 60;

/** Runs ais-costs.ts, which calls the SA Forum services on three daemons on the first host. */
export class ServiceWorker implements Worker {
  constructor(
    private readonly hosts: Hosts,
    private readonly isEncrypted: boolean,
  ) {}

  async measure(work: Work): Promise<Values> {
    if (work.kind !== 'call') throw new Error(`a ${work.kind} is not a service call`);
    const options = ['--call', work.call, '--runs', '1', '--seconds', `${work.seconds}`];
    const program = [process.execPath, AIS_COSTS, ...options, ...(this.isEncrypted ? ['--encrypted'] : [])];
    const command = [...WITH_PRIVATE_TMPFS, 'timeout', `${TIMEOUT_SECONDS + 2 * work.seconds}`, ...program];
    const child = this.hosts.spawn(1, command, ['ignore', 'pipe', 'pipe']);
    const [printed, complaints] = await Promise.all([text(child.stdout!), text(child.stderr!)]);
    if (printed === '') throw new Error(`ais-costs failed: ${complaints || 'it timed out'}`);
    const { perSecond, requests, ringMessages } = JSON.parse(printed) as Record<string, number>;
    return { callsPerSecond: perSecond!, requests: requests!, ringMessages: ringMessages! };
  }
}

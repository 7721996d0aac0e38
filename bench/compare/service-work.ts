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
const REDIS_WARM_UP_SECONDS = 2;

type Printed = Record<'perSecond' | 'requests' | 'ringMessages' | 'packets' | 'wakeups', number>;

/** Runs ais-costs.ts, which calls the SA Forum services on three daemons on the first host, or does their work on Redis. */
export class ServiceWorker implements Worker {
  constructor(
    private readonly hosts: Hosts,
    private readonly on: 'udpu' | 'encrypted' | 'redis',
    private readonly realTime = false,
  ) {}

  async measure(work: Work): Promise<Values> {
    if (work.kind !== 'call') throw new Error(`a ${work.kind} is not a service call`);
    // Of Redis, only the client has code to compile.
    const warmUp = this.on === 'redis' ? Math.min(work.warmUp, REDIS_WARM_UP_SECONDS) : work.warmUp;
    const times = ['--seconds', `${work.seconds}`, '--warm-up', `${warmUp}`];
    const options = ['--call', work.call, '--runs', '1', '--lines', '32,1', ...times];
    if (this.realTime) options.push('--real-time');
    const program = [process.execPath, AIS_COSTS, ...options, ...(this.on === 'udpu' ? [] : [`--${this.on}`])];
    const command = [...WITH_PRIVATE_TMPFS, 'timeout', `${TIMEOUT_SECONDS + warmUp + 4 * work.seconds}`, ...program];
    const child = this.hosts.spawn(1, command, ['ignore', 'pipe', 'pipe']);
    const [printed, complaints] = await Promise.all([text(child.stdout!), text(child.stderr!)]);
    const [many, one] = (printed.match(/.+/g) ?? []).map((line) => JSON.parse(line) as Printed);
    if (many === undefined || one === undefined) throw new Error(`ais-costs failed: ${complaints || 'it timed out'}`);
    const rates = { callsPerSecond: many.perSecond, singleCallsPerSecond: one.perSecond };
    if (this.on === 'redis') return rates;
    const { requests, ringMessages, wakeups } = one;
    return { ...rates, requests, ringMessages, wakeups, batchRequests: many.requests, batchPackets: many.packets };
  }
}

import { closeSync } from 'node:fs';
import { isMainThread, type Worker } from 'node:worker_threads';
import { messageOf } from '../../base/errors.js';
import type { LeaseBinding } from '../../base/leases.js';
import type { Logger } from '../../base/logger.js';
import { optionalNative } from '../../platform/native.js';
import { nodeClock } from '../../platform/node-clock.js';
import { atOwnPriority } from '../../platform/ordinary-priority.js';
import { startThread } from '../loader/start-entry.js';
import { Cell } from '../../totem/failure/lease-table.js';
import type { LeaseNetwork } from './lease-sockets.js';
import { SharedTable } from './shared-table.js';

const MAIN = new URL(import.meta.url.endsWith('.ts') ? './main.ts' : './main.js', import.meta.url);
const MEMORY = { maxOldGenerationSizeMb: 32, maxYoungGenerationSizeMb: 2 };
const RESTART_MS = 1000;

/**
 * Runs the lease agent on a thread with its own heap, which a long task or a garbage collection of the ring does not stop. The thread
 * exists only on nodes that use leases, and inherits the daemon's priority.
 */
export class LeaseThread implements LeaseBinding {
  readonly cells = SharedTable.create(() => nodeClock.now());
  private worker: Worker | undefined;
  private restart: NodeJS.Timeout | undefined;
  private isClosed = false;

  constructor(
    private readonly nodeId: number,
    private readonly network: () => LeaseNetwork,
    private readonly log: Logger,
    private readonly suspect?: (nodeId: number) => void,
  ) {
    // A daemon's clock begins with its process, but a program may have run an earlier embedded node until a moment ago.
    if (!isMainThread) this.cells.store(Cell.STARTED_AT, Math.ceil(nodeClock.now()));
  }

  /** The descriptor of the table, for the process helper; undefined once the node has stopped. */
  get tableFd(): number | undefined {
    return this.isClosed ? undefined : this.cells.fd;
  }

  wake(): void {
    if (this.isClosed) return;
    if (this.worker === undefined && this.restart === undefined) this.start();
    this.reconfigure();
  }

  /** Call when links, peers, keys or routes have changed. */
  reconfigure(): void {
    this.worker?.postMessage(this.network());
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    clearTimeout(this.restart);
    const closeTable = (): void => closeSync(this.cells.fd);
    if (this.worker === undefined) return closeTable();
    // `terminate` would leak the descriptors of modules that the thread is reading, or of a socket that it is opening.
    this.worker.once('exit', closeTable).ref();
    this.worker.postMessage(null);
  }

  private start(): void {
    try {
      const workerData = { nodeId: this.nodeId, fd: this.cells.fd };
      const options = { workerData, resourceLimits: MEMORY, name: 'leases' };
      this.worker = atOwnPriority(optionalNative(), () => startThread(MAIN, options));
      this.worker.on('message', (message: string | number) =>
        typeof message === 'string' ? this.log.log('warning', message) : this.suspect?.(message),
      );
      this.worker.once('error', (error) => this.failed(error));
      this.worker.unref();
    } catch (error) {
      this.failed(error);
    }
  }

  private failed(error: unknown): void {
    this.worker = undefined;
    if (this.isClosed) return;
    const text = `The lease thread has failed and restarts in ${RESTART_MS} ms; until then only the token renews leases`;
    this.log.log('error', `${text}: ${messageOf(error)}`);
    this.restart = setTimeout(() => {
      this.restart = undefined;
      this.wake();
    }, RESTART_MS).unref();
  }
}

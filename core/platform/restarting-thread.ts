import type { Worker } from 'node:worker_threads';
import { atOrdinaryPriority, type PriorityControl } from './ordinary-priority.js';

export const RESTART_SECONDS = 5;

/** A worker thread at ordinary priority that is created again after it has died or failed to start. */
export class RestartingThread {
  worker: Worker | undefined;
  private restart: NodeJS.Timeout | undefined;
  private isReleased = false;

  constructor(
    private readonly native: PriorityControl,
    private readonly create: () => Worker,
    private readonly onError: (error: unknown) => void,
  ) {
    this.start();
  }

  /** Ends the restarts. The caller ends a running worker. */
  release(): void {
    this.isReleased = true;
    clearTimeout(this.restart);
  }

  private start(): void {
    try {
      this.worker = atOrdinaryPriority(this.native, this.create);
      this.worker.on('error', this.onError).on('exit', () => this.onExit());
    } catch (error) {
      this.onError(error);
      this.onExit();
    }
  }

  private onExit(): void {
    this.worker = undefined;
    if (!this.isReleased) this.restart = setTimeout(() => this.start(), RESTART_SECONDS * 1000).unref();
  }
}

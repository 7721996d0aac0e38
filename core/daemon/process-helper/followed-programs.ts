import type { ProgramState } from '../../base/processes.js';
import { FollowedProgram, type StartedTree } from './followed-program.js';
import { ProcessScan } from './process-scan.js';
import { isShortage } from './process-table.js';

const POLL_MS = 250;

interface Request {
  readonly program: FollowedProgram;
  readonly listener: (state: ProgramState) => void;
  reported: ProgramState['kind'];
  isBusy: boolean;
}

/** The requests of `Processes.follow`. They share their scans. */
export class FollowedPrograms {
  private readonly requests = new Map<number, Request>();
  private timer: NodeJS.Timeout | undefined;

  follow(id: number, tree: StartedTree, startCommand: readonly string[], listener: Request['listener']): void {
    if (tree.subreapers.length === 0) return listener({ kind: 'none', text: '' });
    const program = new FollowedProgram(tree, startCommand, performance.now());
    this.requests.set(id, { program, listener, reported: 'running', isBusy: false });
    if (this.timer === undefined) this.poll();
  }

  forget(id: number): void {
    this.requests.delete(id);
  }

  private poll(): void {
    const now = performance.now();
    let scan: ProcessScan | undefined;
    for (const [id, request] of this.requests) {
      if (request.isBusy || !request.program.needsScan(now)) continue;
      void this.review(id, request, () => (scan ??= new ProcessScan()), now);
    }
    this.timer = this.requests.size > 0 ? setTimeout(() => this.poll(), POLL_MS) : undefined;
  }

  private async review(id: number, request: Request, scan: () => ProcessScan, now: number): Promise<void> {
    request.isBusy = true;
    try {
      const state = await request.program.review(scan(), now);
      if (state.kind !== request.reported || state.kind === 'dead') request.listener(state);
      request.reported = state.kind;
      if (state.kind === 'none') this.forget(id);
    } catch (error) {
      // The scan is still due, so the next poll repeats it.
      if (!isShortage(error)) throw error;
    } finally {
      request.isBusy = false;
    }
  }
}

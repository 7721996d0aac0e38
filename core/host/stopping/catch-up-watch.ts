import { nodeList, type NodeNames } from '../../base/node-list.js';
import { describeObstacles, type ServiceAnswer } from '../contract/departure.js';

/** A catch-up without progress for this long has stalled. One that would save the last copy gets more time. */
const STALL_MS = 10_000;
const LAST_COPY_STALL_MS = 30_000;
/** A transfer that keeps starting again, as beside a flapping node, makes no progress. */
const MAX_RESTARTS = 3;

interface Transfer {
  progress: number;
  progressedAt: number;
  restarts: number;
}

/** Tells from successive answers which catch-ups are worth waiting for. */
export class CatchUpWatch {
  private readonly transfers = new Map<string, Transfer>();

  /** Describes the catch-ups of the nodes that stay, unless they have stalled. Empty if there is none. */
  running(
    answers: readonly ServiceAnswer[],
    stays: (nodeId: number) => boolean,
    now: number,
    names: NodeNames,
  ): string {
    const awaited = answers.filter(({ catchingUp }) => catchingUp?.some(stays));
    const services = [...new Set(awaited.map(({ service }) => service))];
    const running = services.flatMap((service) => {
      const own = awaited.filter((answer) => answer.service === service);
      const progress = Math.max(...own.map((answer) => answer.progress ?? 0));
      const limitMs = own.some(({ losesState }) => losesState) ? LAST_COPY_STALL_MS : STALL_MS;
      if (now - this.progressedAt(service, progress, now) >= limitMs) return [];
      const nodes = [...new Set(own.flatMap(({ catchingUp }) => catchingUp!.filter(stays)))];
      return { service, obstacle: `${nodeList(nodes, names)} ${nodes.length === 1 ? 'is' : 'are'} catching up` };
    });
    return describeObstacles(running);
  }

  private progressedAt(service: string, progress: number, now: number): number {
    const transfer = this.transfers.get(service) ?? { progress, progressedAt: now, restarts: 0 };
    this.transfers.set(service, transfer);
    if (progress > transfer.progress || (progress < transfer.progress && transfer.restarts++ < MAX_RESTARTS))
      Object.assign(transfer, { progress, progressedAt: now });
    return transfer.progressedAt;
  }
}

import type { HostedService } from '../../host/hosted-service.js';
import { describeHandovers } from '../../host/stopping/planned-stop.js';

interface Move {
  isDone: boolean;
  problem?: string | undefined;
}

/** Calls the `drainNode` and `resumeNode` of this node's engines. */
export class Workloads {
  private readonly moves = new Map<HostedService, Move>();

  constructor(private readonly services: () => readonly HostedService[]) {}

  /** The steps of the unfinished moves; empty if there is none. */
  get moving(): string {
    return describeHandovers([...this.moves].flatMap(([service, { isDone }]) => (isDone ? [] : service)));
  }

  get problem(): string | undefined {
    for (const [{ name, running }, { isDone, problem }] of this.moves) {
      if (problem !== undefined) return `${name}: ${problem}`;
      if (!isDone && !running) return `${name}: the service has stopped during the drain; see the log of that node`;
    }
    return undefined;
  }

  /** A further call drains the engines that have started since. */
  drain(): void {
    for (const service of this.services()) {
      if (!service.ready || service.engine.drainNode === undefined || this.moves.has(service)) continue;
      const move: Move = { isDone: false };
      this.moves.set(service, move);
      const done = (problem?: string): void => void Object.assign(move, { isDone: true, problem });
      service.runCallback('drainNode', () => service.engine.drainNode!(done));
    }
  }

  resume(): void {
    for (const service of this.moves.keys()) service.runCallback('resumeNode', () => service.engine.resumeNode?.());
    this.moves.clear();
  }
}

import { withName } from '../../../base/node-list.js';
import type { DeploymentActions, Report } from './contract.js';
import type { DeploymentEngine } from './engine.js';
import { Operations } from './operations.js';

/** The interval at which a deletion that has failed is tried again. */
const RETRY_MS = 10_000;

/** Deletes this node's states of removed services. */
export class Deletions {
  /** The deletions that run, and those whose end is not in the log yet. */
  private readonly running = new Set<string>();
  private readonly announced = new Set<string>();
  private readonly failed = new Map<string, { readonly problem: string; readonly at: number }>();

  constructor(
    private readonly engine: DeploymentEngine,
    private readonly actions: DeploymentActions,
  ) {}

  get problems(): Report['undeleted'] {
    const host = this.engine.node.host();
    return this.due.flatMap((name) => {
      const isFromFile = host.service(name) !== undefined && !host.isDeployed(name);
      const problem = isFromFile
        ? 'a service from a file uses its state on this node: unload that, which then deletes the state'
        : this.failed.get(name)?.problem;
      return problem === undefined ? [] : { name, problem };
    });
  }

  /** The files under this name may be those of a removed service. */
  isPending(name: string): boolean {
    const { current, context } = this.engine;
    return this.running.has(name) || current.removals.get(name)?.includes(context.nodeId) === true;
  }

  proceed(): void {
    for (const name of this.due) if (this.engine.node.host().service(name) === undefined) this.delete(name);
  }

  applied(name: string): void {
    this.announced.delete(name);
  }

  /** The announcement of a deletion may have been lost. */
  stateReplaced(): void {
    this.announced.clear();
  }

  private get due(): string[] {
    return [...this.engine.current.removals.keys()].filter((name) => this.isPending(name));
  }

  private delete(name: string): void {
    const { engine, running, announced, failed } = this;
    const { nodeId, clock, log } = engine.context;
    if (running.has(name) || announced.has(name)) return;
    if (clock.now() - (failed.get(name)?.at ?? -Infinity) < RETRY_MS) return;
    running.add(name);
    this.actions.deleteState(name, (problem) => {
      running.delete(name);
      if (problem !== undefined) {
        failed.set(name, { problem: `its files cannot be deleted: ${problem}`, at: clock.now() });
        return engine.wake();
      }
      failed.delete(name);
      announced.add(name);
      log.log('notice', `Node ${withName(nodeId, log)} has deleted the state of the removed service ${name}`);
      engine.order(Operations.deleted, { service: name });
    });
  }
}

import type { Timer } from 'chorale/sdk/engine';
import type { Service } from '../configuration/types.js';
import { stopTimeMsOf } from '../node/calls.js';
import type { Presence } from '../node/types.js';
import type { Dependencies } from './dependencies.js';

const RECHECK_MS = 10_000;
/** An agent that keeps to its timeout ends within this further time. */
const MARGIN_MS = 1000;

export interface EligibilityDependencies extends Dependencies {
  /** A part of a service runs here after all. */
  found(): void;
}

/** The services that this node does not hold, and whose agents cannot tell that they are stopped. It takes none of them. */
export class Eligibility {
  /** By service. */
  readonly reasons = new Map<string, string>();
  /** The definitions whose stop has been tried, and whether it has succeeded. */
  private readonly tried = new WeakMap<Service, boolean>();
  private readonly busy = new Set<string>();
  private readonly timer: Timer;

  constructor(private readonly dependencies: EligibilityDependencies) {
    this.timer = dependencies.clock.timer(() => {
      for (const name of this.reasons.keys()) this.recheck(name);
      if (this.reasons.size > 0) this.timer.start(RECHECK_MS);
    });
  }

  /** The service is excluded, and one of its agents is running. That may take any time. */
  isBusy(name: string): boolean {
    return this.busy.has(name) && this.reasons.has(name);
  }

  excludeUnclear(name: string): void {
    const failure = this.dependencies.runner.probeFailureOf(name);
    this.exclude(name, `its agents cannot tell whether it runs${failure === undefined ? '' : `: ${failure}`}`);
  }

  private exclude(name: string, reason: string): void {
    if (!this.reasons.has(name))
      this.dependencies.log.log('warning', `This node cannot run ${name}, because ${reason}`);
    this.reasons.set(name, reason);
    if (!this.timer.running) this.timer.start(RECHECK_MS);
  }

  admit(name: string): void {
    if (this.reasons.delete(name)) this.dependencies.log.log('notice', `This node can run ${name} again`);
  }

  /** Stops a service as a precaution. `done` is called once, at the latest after the stop's timeouts. */
  clean(service: Service, presence: Presence | undefined, done?: () => void): void {
    const { runner, clock, changed } = this.dependencies;
    const { name } = service;
    const overdue = clock.timer(() => {
      this.exclude(name, 'its state is unclear, and its stop does not end');
      done?.();
      changed();
    });
    overdue.start(stopTimeMsOf(service.root) + MARGIN_MS);
    this.busy.add(name);
    runner.stop(service, (outcome) => {
      this.busy.delete(name);
      this.tried.set(service, outcome.ok);
      // Many scripts that report a dead program fail to stop it.
      if (!outcome.ok && presence !== 'dead')
        this.exclude(name, `its state is unclear, and its stop fails: ${outcome.reason}`);
      else if (presence === 'unclear') this.excludeUnclear(name);
      else this.admit(name);
      if (overdue.running) done?.();
      overdue.stop();
      changed();
    });
  }

  private recheck(name: string): void {
    const { runner, configurations, cluster, nodeId, found, changed } = this.dependencies;
    const service = name in cluster().state.services ? configurations.definitionOf(name) : undefined;
    const mayRecheck = (): boolean => {
      const record = cluster().state.services[name];
      return record !== undefined && !(nodeId in record.tasks) && !cluster().has(record, 'frozen');
    };
    if (this.busy.has(name)) return;
    if (service === undefined) return void this.reasons.delete(name);
    if (!mayRecheck()) return;
    this.busy.add(name);
    runner.probe(service, (presence) => {
      this.busy.delete(name);
      if (!mayRecheck()) return;
      const isUnclear = presence === 'unclear' || presence === 'dependent';
      if (isUnclear && !this.tried.has(service)) return this.clean(service, presence);
      runner.release(name);
      if (presence === 'stopped' || presence === 'dead' || (presence === 'dependent' && this.tried.get(service)))
        this.admit(name);
      else if (!isUnclear) found();
      changed();
    });
  }
}

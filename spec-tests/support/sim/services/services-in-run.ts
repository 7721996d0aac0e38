import type { Capabilities } from '../../../../core/host/contract/capabilities.js';
import type { Plugin } from '../../../../core/host/contract/plugin.js';
import type { Property } from '../checker/violation.js';
import type { RingParameters } from '../../../../core/totem/srp/parameters.js';
import { PlanFileError } from '../plan-file.js';
import type { ServiceTraffic } from '../plan.js';
import type { Recorder } from '../recorder.js';
import type { Scheduler } from '../../../../core/sdk/testing/scheduler.js';
import type { ServiceLife, ServiceLog, ServiceRun, ServiceUsers, SimService } from './service-load.js';

/** The services that a plan names, and their clients on all nodes. */
export class ServicesInRun {
  private readonly running = new Map<string, { service: SimService; run: ServiceRun }>();
  /** The clients of the node's current process, by plan entry. */
  private readonly users: (ServiceUsers | undefined)[];
  /** The process of each entry's node. */
  private readonly processes: number[];
  private ended: ReadonlySet<number> | undefined;

  /** Throws a PlanFileError if the plan names a service that is not known. */
  constructor(
    private readonly traffic: readonly ServiceTraffic[],
    known: readonly SimService[],
    private readonly recorder: Recorder,
    private readonly scheduler: Scheduler,
    nodeIds: readonly number[],
    parameters: RingParameters,
  ) {
    this.users = traffic.map(() => undefined);
    this.processes = traffic.map(() => -1);
    const log = this.makeLog();
    for (const { service: name } of traffic) {
      if (this.running.has(name)) continue;
      const service = known.find((one) => one.name === name);
      if (service === undefined) {
        const names = known.map((one) => one.name).join(', ');
        throw new PlanFileError(
          `the plan has clients of "${name}", which the simulator does not know (it knows ${names})`,
        );
      }
      this.running.set(name, { service, run: service.begin(log, nodeIds, parameters) });
    }
  }

  get properties(): Property[] {
    return [...this.running.values()].flatMap(({ run }) => run.properties);
  }

  plugins(nodeId: number, nodeIds: readonly number[]): Plugin[] {
    return [...this.running.values()].flatMap(({ service }) => service.plugins(nodeId, nodeIds));
  }

  capabilities(): Capabilities {
    return Object.assign(
      {},
      ...[...this.running.values()].map(({ service }) => service.capabilities?.()),
    ) as Capabilities;
  }

  /** Creates the clients of a node that has started. */
  begin(position: number, life: ServiceLife): void {
    for (const [i, traffic] of this.traffic.entries()) {
      if (traffic.node !== position) continue;
      const { run } = this.running.get(traffic.service)!;
      this.users[i] = run.users({ ...life, random: life.random.split(`entry ${i}`) }, traffic);
      this.processes[i] = life.process.index;
    }
  }

  act(entry: number): void {
    this.users[entry]?.act();
  }

  /** Whether a live client has a pending call. */
  get waiting(): boolean {
    return this.users.some((users, i) => users !== undefined && users.pending > 0 && this.isAlive(this.processes[i]!));
  }

  /** Whether a live client needs an event loop iteration before virtual time advances. */
  get inTurns(): boolean {
    return this.users.some((users, i) => users?.inTurns === true && this.isAlive(this.processes[i]!));
  }

  /** Ends the run, and records which processes survived. */
  end(): void {
    this.ended = new Set(this.recorder.processes.map(({ index }) => index).filter((index) => this.isAlive(index)));
    for (const { run } of this.running.values()) run.end?.();
  }

  private isAlive(process: number): boolean {
    return this.ended?.has(process) ?? this.recorder.isRunning(process);
  }

  private makeLog(): ServiceLog {
    const { recorder, scheduler } = this;
    return {
      get now() {
        return scheduler.now;
      },
      ringName: (ringId) => recorder.ringName(ringId),
      saw: (process, text) => recorder.saw(process, text),
      quorumReported: (process, quorate) => recorder.quorum(process, quorate),
      isAlive: (process) => this.isAlive(process),
      problem: (property, text) => recorder.problem(property, text),
    };
  }
}

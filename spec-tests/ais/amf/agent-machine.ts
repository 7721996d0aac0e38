import type { Processes } from 'chorale/sdk';
import type { SimulatedCluster, SimulatedProcess, SimulatedProcesses } from 'chorale/testing';
import { AmfMachine } from './machine.js';

type User = Parameters<SimulatedProcesses['capability']>[0];

/** A machine with resources that, like addresses, stay active until their agent stops them. */
export class AgentMachine {
  /** By the parameter `name`. */
  readonly active = new Set<string>();
  /** `start a` */
  readonly calls: string[] = [];
  /** An exit code instead of the action's effect. With 0, the action reports success wrongly. */
  fault: (action: string) => number | 'hang' | undefined = () => undefined;
  delayMs: (action: string) => number = () => 20;
  /** False: they were killed with the daemon. */
  hasGuards = true;
  /** A start leaves its work to a detached process, which completes it even if the agent is killed. */
  detachesStart = false;
  activated: (name: string) => void = () => undefined;
  readonly capabilities;
  private readonly machine: AmfMachine;
  private readonly due = new Map<() => void, number>();

  constructor(
    nodeId: number,
    private readonly cluster: () => SimulatedCluster,
    configuration: string,
  ) {
    this.machine = new AmfMachine(nodeId, cluster, configuration);
    this.capabilities = { ...this.machine.capabilities, processes: (user: User) => this.processesOf(user) };
  }

  /** The file that the next daemon reads. */
  set configuration(text: string) {
    this.machine.configuration = text;
  }

  get runningStart(): SimulatedProcess | undefined {
    return this.machine.processes.running.find(({ command }) => command.arguments![0] === 'start');
  }

  powerOff(): void {
    this.daemonDied();
    this.due.clear();
    this.active.clear();
  }

  /** Completes the actions whose time has come. The machine outlives its daemon, and so cannot use that one's clock. */
  advance(): void {
    for (const [complete, at] of this.due) {
      if (at > this.cluster().now) continue;
      this.due.delete(complete);
      complete();
    }
  }

  /** The daemon has died: its programs are killed, and its guards stop their resources. */
  daemonDied(): void {
    for (const process of this.machine.processes.running) {
      process.running = false;
      if (process.command.holdsInput && this.hasGuards) this.act('stop', process, () => true);
    }
    for (const process of this.machine.processes.started.splice(0)) process.killTree();
  }

  private processesOf(user: User): Processes {
    const processes = this.machine.processes.capability(user);
    return {
      ...processes,
      start: (command, listener) => {
        const running = processes.start(command, listener);
        const process = this.machine.processes.started.at(-1)!;
        if (command.holdsInput) queueMicrotask(() => process.print('ready\n'));
        else this.act(command.arguments![0]!, process, () => process.running);
        return running;
      },
    };
  }

  private act(action: string, process: SimulatedProcess, isAlive: () => boolean): void {
    const name = process.command.environment!['OCF_RESKEY_name']!;
    this.calls.push(`${action} ${name}`);
    const fault = this.fault(action);
    const at = this.cluster().now + this.delayMs(action);
    // A start that fails, hangs or is killed may have had its effect.
    if (action === 'start' && fault !== 5) {
      const worker = process.detach();
      const activate = (): void => {
        if (!worker.running) return;
        this.active.add(name);
        this.activated(name);
      };
      if (this.detachesStart) this.due.set(activate, at);
      else activate();
    }
    if (fault === 'hang') return;
    const complete = (): void => {
      if (!isAlive()) return;
      if (action === 'stop' && fault === undefined) this.active.delete(name);
      process.exit(fault ?? (action === 'monitor' && !this.active.has(name) ? 7 : 0));
    };
    this.due.set(complete, at);
  }
}

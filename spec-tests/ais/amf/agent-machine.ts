import type { Processes } from 'chorale/sdk';
import type { SimulatedCluster, SimulatedProcess, SimulatedProcesses } from 'chorale/testing';
import type { ProgramState } from '../../../core/base/processes.js';
import { AmfMachine } from './machine.js';

type User = Parameters<SimulatedProcesses['capability']>[0];

const METADATA = `<resource-agent><actions>
<action name="start" timeout="60s"/><action name="stop" timeout="1m"/><action name="monitor" timeout="5"/>
</actions></resource-agent>`;

/** A machine with resources that, like addresses, stay active until their agent stops them. */
export class AgentMachine {
  /** By the parameter `name`. */
  readonly active = new Set<string>();
  /** `start a` */
  readonly calls: string[] = [];
  /** An exit code instead of the action's effect. With 0, the action reports success wrongly. */
  fault: (action: string, name: string) => number | 'hang' | undefined = () => undefined;
  delayMs: (action: string) => number = () => 20;
  /** False: they were killed with the daemon. */
  hasGuards = true;
  /** A start leaves its work to a detached process, which completes it even if the agent is killed. */
  detachesStart = false;
  activated: (name: string) => void = () => undefined;
  began: (action: string, name: string) => void = () => undefined;
  /** A check finds only what was started under the same OCF_RESOURCE_INSTANCE, as with a pid file of that name. */
  knowsInstances = false;
  /** The output of `ip -brief address show`. */
  links: () => string = () => '';
  /** Reports a new state of the program that the latest start has left. */
  report: (state: ProgramState) => void = () => undefined;
  /** By resource: the instance that has started it last. */
  private readonly instances = new Map<string, string | undefined>();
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

  /** The starts and stops that have got a signal. */
  get killedActions(): string[] {
    const killed = this.machine.processes.started.filter(({ signals }) => signals.length > 0);
    return killed.flatMap(({ command }) => command.arguments!.filter((word, at) => at === 0 && /^st/.test(word)));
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
      follow: (_program, changed) => {
        let isFollowed = true;
        this.report = (state) => void (isFollowed && user.run('a program', () => changed(state)));
        return { stop: () => void (isFollowed = false) };
      },
      start: (command, listener) => {
        const running = processes.start(command, listener);
        const process = this.machine.processes.started.at(-1)!;
        if (command.holdsInput) queueMicrotask(() => process.print('ready\n'));
        else if (command.program === 'ip') queueMicrotask(() => (process.print(this.links()), process.exit(0)));
        else if (command.arguments![0] === 'meta-data')
          queueMicrotask(() => (process.print(METADATA), process.exit(0)));
        else this.act(command.arguments![0]!, process, () => process.running);
        return running;
      },
    };
  }

  private act(action: string, process: SimulatedProcess, isAlive: () => boolean): void {
    const name = process.command.environment!['OCF_RESKEY_name']!;
    const instance = process.command.environment!['OCF_RESOURCE_INSTANCE'];
    this.calls.push(`${action} ${name}`);
    this.began(action, name);
    if (action === 'start') this.instances.set(name, instance);
    const fault = this.fault(action, name);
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
      const isFound = this.active.has(name) && (!this.knowsInstances || this.instances.get(name) === instance);
      process.exit(fault ?? (action === 'monitor' && !isFound ? 7 : 0));
    };
    this.due.set(complete, at);
  }
}

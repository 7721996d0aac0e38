import type { CapabilityUser, Processes } from 'chorale/sdk';
import type { SimulatedProcess } from 'chorale/testing';
import type { ProgramState } from '../../../core/base/processes.js';
import { AmfPrograms } from './programs.js';

const METADATA = `<resource-agent><actions>
<action name="start" timeout="60s"/><action name="stop" timeout="1m"/><action name="monitor" timeout="5"/>
</actions></resource-agent>`;

/** A machine's agents. Their resources, like addresses, stay active until an agent stops them. */
export class AgentMachine extends AmfPrograms {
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

  get runningStart(): SimulatedProcess | undefined {
    return this.machine.processes.find(({ command }) => command.arguments![0] === 'start');
  }

  /** The starts and stops that have got a signal from a running daemon. */
  get killedActions(): string[] {
    const killed = this.started.filter(({ signals }) => signals.length > 0);
    return killed.flatMap(({ command }) => command.arguments!.filter((word, at) => at === 0 && /^st/.test(word)));
  }

  /** Call it when the daemon has ended. */
  powerOff(): void {
    this.machine.losePower();
    this.active.clear();
  }

  protected withFaults(processes: Processes, user: CapabilityUser): Processes {
    user.onEnd(() => {
      this.started.length = 0;
      if (!this.hasGuards) for (const one of this.machine.processes) if (one.command.holdsInput) one.signal('SIGKILL');
    });
    return {
      ...processes,
      follow: (_program, changed) => {
        let isFollowed = true;
        this.report = (state) => void (isFollowed && user.run('a program', () => changed(state)));
        return { stop: () => void (isFollowed = false) };
      },
    };
  }

  protected run(process: SimulatedProcess): void {
    const { program, arguments: [action] = [] } = process.command;
    if (program !== 'ip' && action !== 'meta-data') return this.act(action!, process);
    process.print(program === 'ip' ? this.links() : METADATA);
    process.exit(0);
  }

  private act(action: string, process: SimulatedProcess): void {
    const name = process.command.environment!['OCF_RESKEY_name']!;
    const instance = process.command.environment!['OCF_RESOURCE_INSTANCE'];
    this.calls.push(`${action} ${name}`);
    this.began(action, name);
    if (action === 'start') this.instances.set(name, instance);
    const fault = this.fault(action, name);
    const delayMs = this.delayMs(action);
    // A start that fails, hangs or is killed may have had its effect.
    if (action === 'start' && fault !== 5) {
      const worker = process.detach();
      const activate = (): void => {
        if (!worker.running) return;
        this.active.add(name);
        this.activated(name);
      };
      if (this.detachesStart) this.machine.after(delayMs, activate);
      else activate();
    }
    if (fault === 'hang') return;
    const complete = (): void => {
      if (!process.running) return;
      if (action === 'stop' && fault === undefined) this.active.delete(name);
      const isFound = this.active.has(name) && (!this.knowsInstances || this.instances.get(name) === instance);
      process.exit(fault ?? (action === 'monitor' && !isFound ? 7 : 0));
    };
    this.machine.after(delayMs, complete);
  }
}

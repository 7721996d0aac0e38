import type { CapabilityUser, Processes } from 'chorale/sdk';
import { SimulatedProcesses } from 'chorale/testing';
import type { SimulatedProcess } from 'chorale/testing';
import type { Host } from './host.js';
import type { World } from './world.js';

const AGENT_MS = 700;
const SESSION_MS = 2000;
const FAILED = 1;
const STATUS_OFF = 2;
const COMMON_ACTIONS = '<action name="off"/><action name="status"/><action name="monitor"/>';
const POWER_ACTIONS = '<action name="on"/><action name="reboot"/>';
const FABRIC_ACTIONS = '<action name="on" automatic="1"/>';

/** The power switch or the fabric switch, with its agent. */
export class FenceDevice {
  constructor(private readonly world: World) {}

  /** A host that is cut off reaches no device, and its management controller is cut off with it. */
  works(from: Host, target: Host | undefined): boolean {
    return !from.isCut && !target?.hasBrokenDevice && (this.isFabric || !target?.isCut);
  }

  /** The capability of a host's fence service. */
  processes(host: Host, user: CapabilityUser): Processes {
    const processes = new SimulatedProcesses();
    const inner = processes.capability(user);
    const { runs } = host;
    const after = (delayMs: number, act: () => void): void => host.after(delayMs, () => host.runs === runs && act());
    return {
      ...inner,
      start: (command, listener) => {
        inner.start(command, listener);
        const agent = processes.started.at(-1)!;
        const lines = command.input!.split('\n').map((line) => line.split('=') as [string, string]);
        const { action, port } = Object.fromEntries(lines);
        const target = this.world.hosts.find(({ id }) => `${id}` === port);
        // The device closes the session of an agent whose host hangs.
        const expiresAt = this.world.now + SESSION_MS;
        const finish = (): void => {
          if (agent.running && !isKilled)
            agent.exit(this.world.now > expiresAt ? FAILED : this.act(action, host, target));
        };
        let isKilled = false;
        if (action === 'metadata') after(1, () => this.describe(agent));
        else after(AGENT_MS, finish);
        return {
          signal: (name) => {
            isKilled = true;
            // A real process reports its end after the call has returned.
            after(0, () => agent.signal(name));
          },
        };
      },
    };
  }

  private get isFabric(): boolean {
    return this.world.setting.method === 'fabric';
  }

  private describe(agent: SimulatedProcess): void {
    const actions = COMMON_ACTIONS + (this.isFabric ? FABRIC_ACTIONS : POWER_ACTIONS);
    agent.print(`<resource-agent><actions>${actions}</actions></resource-agent>`);
    agent.exit(0);
  }

  /** Returns the agent's exit code. */
  private act(action: string, from: Host, target: Host | undefined): number {
    const { world, isFabric } = this;
    if (!this.works(from, target)) return FAILED;
    if (action === 'monitor') return 0;
    if (target === undefined) return FAILED;
    if (action === 'status') return (isFabric ? target.isPortOpen : target.hasPower) ? 0 : STATUS_OFF;
    world.note(`n${from.id} sends "${action}" for n${target.id}`);
    if (action === 'on') {
      target.isPortOpen = true;
      world.observer.unfenced(target);
      return 0;
    }
    world.observer.fencing(target, from);
    if (isFabric) target.isPortOpen = false;
    else if (action === 'reboot') target.reset();
    else target.powerOff();
    return 0;
  }
}

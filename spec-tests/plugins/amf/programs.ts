import type { Capabilities, CapabilityUser, Processes } from 'chorale/sdk';
import type { SimulatedCluster, SimulatedProcess } from 'chorale/testing';
import type { SimMachine } from '../../../core/sdk/testing/machine/machine.js';
import { bootMachine, machineOf } from '../../support/sim/machines.js';

/** An amf.json and its programs, on a node's simulated machine. */
export abstract class AmfPrograms {
  /** In the order of their starts. */
  readonly started: SimulatedProcess[] = [];
  private isInstalled = false;

  /** @param cluster is first called when the node starts */
  constructor(
    protected readonly nodeId: number,
    protected readonly cluster: () => SimulatedCluster,
    private text: string,
  ) {}

  get machine(): SimMachine {
    return machineOf(this.cluster(), this.nodeId);
  }

  get configuration(): string {
    return this.text;
  }

  set configuration(text: string) {
    this.text = text;
    if (this.isInstalled) this.machine.writeFile('amf.json', text);
  }

  /** Returns the capabilities of a daemon that starts. */
  boot(): Capabilities {
    const capabilities = bootMachine(this.cluster(), this.nodeId);
    this.isInstalled = true;
    this.machine.writeFile('amf.json', this.text);
    this.machine.otherPrograms = (process) => {
      this.started.push(process);
      this.run(process);
    };
    return { ...capabilities, processes: (user) => this.withFaults(capabilities.processes(user), user) };
  }

  protected abstract run(process: SimulatedProcess): void;

  protected abstract withFaults(processes: Processes, user: CapabilityUser): Processes;
}

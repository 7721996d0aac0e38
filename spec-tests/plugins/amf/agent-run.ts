import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { FencedAgents, fileOf } from './fenced-agents.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const ONE_COPY = 'amf: a resource starts only after its last copy is stopped or fenced';
const ORDERLY = 'amf: an orderly stop waits for the running start';
const END = 'amf: a resource runs whenever a node can run it';
const ROUNDS = 3;

/** AMF with fencing and a resource that outlasts its daemon, under stops that fail, restarts and edited files. */
class AgentRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly lab: FencedAgents;
  private readonly random: Random;
  private readonly commands: boolean;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'agents');
    this.commands = seed % 5 === 0;
    this.lab = new FencedAgents(fileOf('r0', { commands: this.commands }), seed);
    this.cluster = this.lab.world.cluster;
  }

  protected async go(): Promise<void> {
    const { lab, random } = this;
    await this.repair();
    for (let round = 1; round <= ROUNDS && this.violations.length === 0; round++) {
      const owner = this.nodeIds.find((id) => lab.machine(id).active.size > 0)!;
      const machine = lab.machine(owner);
      // Nothing can refute a command that reports success wrongly.
      const stop = random.pick([1, 1, 'hang', this.commands ? 1 : 0, undefined] as const);
      machine.fault = (action) => (action === 'stop' ? stop : undefined);
      machine.hasGuards = random.chance(0.5);
      const fault = await this.fault(owner, round);
      await lab.run(random.pick([1000, 7000]));
      if (random.chance(0.3) && lab.world.up.has(owner)) {
        if (random.chance(0.5)) lab.kill(owner);
        else await lab.shutDown(owner);
        await this.expectCopy('after the owner has gone', owner);
      }
      await this.repair();
      if (lab.overlaps.length > 0) this.violate(ONE_COPY, `${fault}, stop gives ${stop}: ${lab.overlaps[0]}`);
    }
  }

  private async fault(owner: number, round: number): Promise<string> {
    const { lab, random, commands } = this;
    const kind = random.pick(['restart', 'restart', 'restart of all', 'shutdown', 'slow start', 'partition'] as const);
    if (kind === 'partition') this.part([owner]);
    else if (kind === 'shutdown') await lab.shutDown(owner);
    else if (kind === 'slow start') await this.interruptStart(owner);
    else {
      const file = fileOf(`r${round}`, { commands, application: random.pick(['app', 'renamed']) });
      for (const id of kind === 'restart' ? [owner] : this.nodeIds) {
        lab.machine(id).configuration = file;
        lab.kill(id);
      }
      await lab.run(random.pick([50, 2500]));
      lab.startAll();
    }
    return kind;
  }

  private async interruptStart(owner: number): Promise<void> {
    if (this.commands) return;
    const { lab } = this;
    const machine = lab.machine(owner);
    machine.fault = () => undefined;
    machine.detachesStart = true;
    machine.delayMs = (action) => (action === 'start' ? 1500 : 20);
    machine.active.clear();
    await lab.run(3000, () => machine.runningStart !== undefined);
    const start = machine.runningStart;
    if (this.random.chance(0.3)) return lab.kill(owner);
    await lab.shutDown(owner);
    if (start?.signals.length) this.violate(ORDERLY, `node ${owner} has killed it`);
  }

  private async repair(): Promise<void> {
    const { lab } = this;
    for (const machine of lab.machines.values()) machine.fault = () => undefined;
    this.cluster.partition(this.nodeIds);
    // A fencing that has begun may still switch a node off.
    do {
      lab.startAll();
      await lab.run(8000);
    } while (lab.world.up.size < this.nodeIds.length);
    await this.expectCopy('after the repair');
  }

  private async expectCopy(when: string, except?: number): Promise<void> {
    const { lab } = this;
    const runs = (): boolean => this.nodeIds.some((id) => id !== except && lab.machine(id).active.size > 0);
    await lab.run(90_000, runs);
    if (!runs()) this.violate(END, when);
  }
}

export function runAgents(seed: number): Promise<ServiceRunResult> {
  return new AgentRun(seed).play(END);
}

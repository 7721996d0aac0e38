import type { Plugin } from 'chorale/sdk';
import amfPlugin from '../../../plugins/amf/index.js';
import { FenceCluster, type FenceClusterOptions } from '../fence/cluster.js';
import { FaultyRecords } from '../../support/sim/faulty-records.js';
import { QUICK_RING } from '../../system/sim/cluster-run.js';
import { AgentMachine } from './agent-machine.js';

const STEP_MS = 50;

/** `resource` identifies what the component activates, as an address does. With `commands` it has no agent. */
export function fileOf(resource: string, { application = 'app', commands = false } = {}): string {
  const settings = commands
    ? { instantiate: '/a start', terminate: '/a stop', cleanup: '/a stop', environment: { OCF_RESKEY_name: resource } }
    : { agent: 'ocf:test:Address', parameters: { name: resource }, monitorInterval: 1000 };
  const components = { a: { ...settings, commandTimeout: 2000 } };
  return JSON.stringify({
    startupTimeout: 1000,
    applications: { [application]: { nodes: ['1', '2', '3'], components } },
  });
}

/** Three nodes with AMF and the fence service, which leaves a restarted daemon the time to rejoin. */
export class FencedAgents {
  readonly world: FenceCluster;
  readonly machines = new Map<number, AgentMachine>();
  /** Each activation that happened while another resource, or the same one elsewhere, was active. */
  readonly overlaps: string[] = [];
  /** The plugin that the next daemon of a node loads. */
  otherPlugins: Plugin[] = [];

  constructor(file = fileOf('a'), seed = 1, options: FenceClusterOptions = {}) {
    this.world = new FenceCluster({
      seed,
      parameters: QUICK_RING,
      daemon: { post_fail_delay: '4', post_join_delay: '6' },
      ...options,
      plugins: (id) => [...(options.plugins?.(id) ?? []), amfPlugin, ...this.otherPlugins],
      capabilities: (id) => this.machine(id).boot(),
    });
    this.world.switched = ({ target }) => this.powerOff(target);
    for (const id of this.world.ids) {
      this.world.cluster.disk(id).records = new FaultyRecords();
      const machine = new AgentMachine(id, () => this.world.cluster, file);
      machine.activated = () => void (this.active.length > 1 && this.overlaps.push(this.active.join(' and ')));
      this.machines.set(id, machine);
    }
  }

  /** `a on 1` */
  get active(): string[] {
    return [...this.machines].flatMap(([id, { active }]) => [...active].map((name) => `${name} on ${id}`));
  }

  machine(id: number): AgentMachine {
    return this.machines.get(id)!;
  }

  startAll(): void {
    this.world.start(...this.world.ids.filter((id) => !this.world.up.has(id)));
  }

  kill(id: number): void {
    this.world.killDaemon(id);
  }

  powerOff(id: number): void {
    this.world.powerOff(id);
    this.machine(id).active.clear();
  }

  /** As the daemon does, it gives up on an engine that does not finish. */
  async shutDown(id: number): Promise<void> {
    const { cluster, up } = this.world;
    let isPrepared = false;
    void cluster
      .node(id)
      .host.prepareStop()
      .then(() => (isPrepared = true));
    await this.run(11_000, () => isPrepared);
    if (!up.has(id)) return;
    await cluster.leave(id);
    this.kill(id);
  }

  async run(milliseconds: number, isDone = (): boolean => false): Promise<void> {
    for (let left = milliseconds; left > 0 && !isDone(); left -= STEP_MS) await this.world.cluster.run(STEP_MS);
  }
}

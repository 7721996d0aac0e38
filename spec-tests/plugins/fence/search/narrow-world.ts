import type { Capabilities, Plugin } from 'chorale/sdk';
import { maintenancePlugin } from '../../../../core/services/maintenance/index.js';
import { quorumPlugin } from '../../../../core/services/quorum/index.js';
import cmanPlugin from '../../../../plugins/cman/index.js';
import { StubDaemon } from '../../cman/cluster.js';
import { votequorumPlugins } from '../../../core/replication/durable/journal-cluster.js';
import { leasedHelperOf, machineOf } from '../../../support/sim/machines.js';
import { documentOf, quorumKeysOf, ringParametersOf, votesOf } from './configuration.js';
import { type Setting, nodesOf } from './history.js';
import { Host } from './host.js';
import { IdlePolls } from './idle-polls.js';
import { QuickCluster } from './quick-cluster.js';
import { type Software, softwareOf } from './software.js';
import { type Log, World } from './world.js';

/** A world whose nodes run only quorum, fencing and a manager. It is several times faster than whole daemons, and can run releases. */
export async function narrowWorld(setting: Setting, log?: Log): Promise<World> {
  const [current, released] = [await softwareOf(), await softwareOf(setting.released?.commit)];
  const polls = new IdlePolls(() => cluster.now);
  const record: Log = (line) => {
    polls.wake();
    log?.(line);
  };
  const cluster: QuickCluster = new QuickCluster({
    nodes: nodesOf(setting),
    seed: setting.seed,
    parameters: ringParametersOf(setting),
    plugins: (id) => world.host(id).plugins(polls),
    capabilities: (id) => world.host(id).capabilities(),
    log: record,
  });
  const world = new World(
    setting,
    cluster,
    record,
    (owner, id) => new NarrowHost(owner, id, setting.released?.nodes.includes(id) ? released : current, current),
  );
  return world;
}

class NarrowHost extends Host {
  private readonly cman: StubDaemon;

  constructor(
    world: World,
    id: number,
    private software: Software,
    private readonly current: Software,
  ) {
    super(world, id, machineOf(world.cluster, id));
    this.cman = new StubDaemon(id, {
      'cluster.document': JSON.stringify(documentOf(world.setting)),
    });
  }

  override get hasRelease(): boolean {
    return this.software.isReleased;
  }

  override upgrade(): void {
    this.software = this.current;
  }

  plugins(polls: IdlePolls): Plugin[] {
    const { id, software } = this;
    const { setting, cluster } = this.world;
    const provider =
      setting.rule === 'disk' || setting.rule === 'cman_pair'
        ? [this.cman.control, quorumPlugin(true), cmanPlugin]
        : votequorumPlugins(id, quorumKeysOf(setting), votesOf(setting));
    const manager =
      setting.manager === 'amf' ? software.amf : software.rgmanager((clock) => this.resource.agents(clock));
    return [
      ...provider,
      maintenancePlugin(() => cluster.node(id).host),
      polls.applyTo(software.fence),
      ...(this.hasManager ? [polls.applyTo(manager)] : []),
    ];
  }

  capabilities(): Capabilities {
    // Only fence agents end with the lease. The end of the manager's programs would stop the work, and so hide a missing fencing.
    const helper = leasedHelperOf(this.world.cluster, this.id);
    const capabilities = this.resource.boot();
    return {
      ...capabilities,
      configuration: () => this.cman.configuration,
      processes: (user) => (user.service === 'fence' ? helper.capability(user) : capabilities['processes']!(user)),
    };
  }

  protected startDaemon(): void {
    this.world.cluster.start(this.id);
    this.daemonStarted();
  }
}

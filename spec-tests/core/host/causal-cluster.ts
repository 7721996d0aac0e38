import { openCmap, type CmapClient } from '../../../core/services/cmap/client/index.js';
import { openCpg, type CpgClient } from '../../../core/services/cpg/client/index.js';
import { EvsClient } from '../../../core/services/evs/client/client.js';
import { connect, type Cluster } from '../../../core/features/coordination/client/index.js';
import type { Plugin } from '../../../core/host/contract/plugin.js';
import type { ServiceEngine } from '../../../core/host/contract/service-engine.js';
import type { Replica } from '../../../core/replication/durable/replica.js';
import { Tunnel } from '../../../core/features/satellites/engine/tunnel.js';
import { B_01_01, defineService } from '../../../core/sdk/index.js';
import { evsPlugin } from '../../../core/services/evs/index.js';
import type { SimulatedCluster, SimulatedClusterOptions } from '../../../core/sdk/testing/cluster.js';
import { SimulatedProgram } from '../../../core/sdk/testing/program.js';
import type { VirtualStreams } from '../../../core/sdk/testing/virtual-streams.js';
import counterPlugin, { CounterClient } from '../../../examples/counter/index.js';
import ckptPlugin, { CkptLibrary, CreationFlags, OpenFlags, type CkptCheckpoint } from '../../../plugins/ckpt/index.js';
import { JournalClient } from '../replication/durable/journal-cluster.js';
import { JOURNAL, JournalEngine, journalPlugin } from '../replication/durable/journal.js';
import { Satellites, TIMES } from '../features/satellites/cluster.js';
import { PORT, hostOf } from '../features/satellites/world.js';
import { EngineConnection } from '../../support/engine-connection.js';
import { QUICK_RING } from '../../system/sim/cluster-run.js';
import { UnleasedCluster } from '../../support/sim/unleased-cluster.js';

export const SATELLITE = 1001;

export const register = defineService({
  name: 'register',
  changes: {
    set({ state }, value: string) {
      state.set('value', value);
      state.set('sources', { ...(state.get('sources') as object), [value.split(' ')[0]!]: value });
    },
  },
  reads: {
    get: ({ state }) => state.get('value') as string | undefined,
    unused: ({ state }) => state.get('unused') as string | undefined,
    /** The last value with each first word. */
    bySource: ({ state }) => Object.values((state.get('sources') ?? {}) as Record<string, string>),
  },
});

/** The journal's usual id is that of the satellites' service. */
function journalWith(applied: (text: string) => void): Plugin {
  const service = { ...JOURNAL, id: 51 };
  return { ...journalPlugin({}), service, create: (context) => new JournalEngine(context, { ...service, applied }) };
}

/** One program's connections. A satellite has no `cluster.` keys and no plugins. */
export interface Program {
  readonly node: number;
  readonly client: Cluster;
  readonly cpg: CpgClient;
  readonly cmap?: CmapClient;
  readonly journal?: JournalClient;
}

/** A program's clients of `MEMORY_PLUGINS`: EVS, an SA Forum service and a user's plugin. */
export interface MemoryClients {
  readonly evs: EvsClient;
  /** It has a section `ckpt.NODE` for each program. */
  readonly checkpoint: CkptCheckpoint;
  readonly counter: CounterClient;
}

export const MEMORY_PLUGINS: readonly Plugin[] = [evsPlugin(), ckptPlugin, counterPlugin];
const CHECKPOINT = {
  creationFlags: CreationFlags.WR_ALL_REPLICAS,
  checkpointSize: 1000,
  retentionDuration: 0n,
  maxSections: 10,
  maxSectionSize: 100,
  maxSectionIdSize: 32,
};

/** Nodes with the core services, a durable plugin and a defined service, which each have their own log, and perhaps a satellite. */
export class CausalCluster extends Satellites {
  readonly cluster: SimulatedCluster;
  protected readonly streams: VirtualStreams;

  constructor(
    options: Omit<SimulatedClusterOptions, 'plugins'> & Partial<SimulatedClusterOptions>,
    hasSatellite = false,
    applied?: (node: number, text: string) => void,
    Simulated = UnleasedCluster,
  ) {
    super(options.nodes, options.seed ?? 1, TIMES);
    this.cluster = new Simulated({
      ...options,
      parameters: QUICK_RING,
      plugins: (node) => [
        ...(options.plugins?.(node) ?? []),
        register,
        journalWith((text) => applied?.(node, text)),
        ...(hasSatellite ? this.pluginsOf(node, () => this.cluster.node(node).clients).slice(-1) : []),
      ],
      ...(hasSatellite && { capabilities: (node: number) => this.capabilitiesOf(node) }),
    });
    this.streams = this.cluster.streams;
  }

  replica(node: number, service = 'coordination'): Replica<unknown> {
    return this.cluster.node(node).host.service(service)!.durability as Replica<unknown>;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.cluster.program(1).clock.timer(resolve).start(ms));
  }

  async programOn(node: number): Promise<Program> {
    if (node === SATELLITE) return this.programOnSatellite();
    const program = this.cluster.program(node);
    const journal = new JournalClient(await program.connect(JOURNAL.name));
    return {
      node,
      client: await connect(program),
      cpg: await openCpg(program),
      cmap: await openCmap(program),
      journal,
    };
  }

  async memoryClientsOn(node: number): Promise<MemoryClients> {
    const program = this.cluster.program(node);
    const evs = new EvsClient(await program.connect('evs'), { clock: program.clock });
    await evs.join('group');
    const handle = await new CkptLibrary(program).initialize({}, B_01_01);
    const flags = OpenFlags.CREATE | OpenFlags.READ | OpenFlags.WRITE;
    const checkpoint = await handle.checkpointOpen('checkpoint', CHECKPOINT, flags, 30_000_000_000n);
    await checkpoint.sectionCreate({ sectionId: `ckpt.${node}` }, 'none');
    return { evs, checkpoint, counter: new CounterClient(await program.connect('counter')) };
  }

  private async programOnSatellite(): Promise<Program> {
    const tunnel = new Tunnel();
    const made = this.satellite(SATELLITE, { tunnel, parents: () => [{ host: hostOf(2), port: PORT }] });
    tunnel.send = (entry) => made.satellite.tunnel(entry);
    await this.sleep(1000);
    const service = tunnel.services.find(({ name }) => name === 'coordination')!;
    const ids = Array.from({ length: 16 }, (_, id) => id);
    const engine: ServiceEngine = {
      name: service.name,
      id: 0,
      priority: 0,
      version: 0,
      messages: [],
      unanswered: new Set(ids),
      requests: ids.map((id) => (client, request) => service.request(id, client, request)),
      clientConnected: (client) => service.clientConnected(client),
    };
    const { clock, entropy } = this.cluster.program(2);
    const open = (): EngineConnection => new EngineConnection(engine, made.cpg.requestRoom!, { id: 1, pid: 1 });
    return { node: SATELLITE, client: await connect(new SimulatedProgram(open, clock, entropy)), cpg: made.program() };
  }
}

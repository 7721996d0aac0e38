import {
  definePlugin,
  type ConfigurationView,
  type NodeControl,
  type Plugin,
  type ReloadOrder,
  type ServiceEngine,
} from 'chorale/sdk';
import {
  SimulatedProcesses,
  type SimulatedCluster,
  type SimulatedClusterOptions,
  type SimulatedConnection,
} from 'chorale/testing';
import { quorumPlugin, type QuorumEngine } from '../../../core/services/quorum/index.js';
import cman, { CmanClient, CmanError } from '../../../plugins/cman/index.js';
import { packet, PacketReader, type Packet } from '../../../plugins/cman/libcman/packet.js';
import { machineOf } from '../../support/sim/machines.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';

type Keys = Record<string, string | number>;
type Plugins = readonly Plugin[] | ((nodeId: number) => readonly Plugin[]);

/** Takes the place of the daemon's cfg service and cmap, so that a test can give cman any keys, and make a reload fail or hang. */
export class StubDaemon {
  /** Why it had to end. */
  readonly ended: string[] = [];
  /** What the file says now; a reload takes it over. */
  written: Keys;
  isReadable = true;
  /** Reading takes for ever. */
  isSilent = false;
  /** Runs the end of a reload, which a test may delay. */
  finishReload = (finish: () => void): void => finish();
  private order: ReloadOrder | undefined;

  constructor(
    private readonly nodeId: number,
    public keys: Keys,
    private readonly handOver = (): Promise<void> => Promise.resolve(),
  ) {
    this.written = keys;
  }

  /** The parts of the node that cman reaches for. */
  readonly control = definePlugin({
    name: 'cfg',
    version: '1.0.0',
    sdk: 1,
    service: { id: 1, name: 'cfg' },
    create: (): ServiceEngine & NodeControl => ({
      id: 1,
      name: 'cfg',
      priority: 1,
      version: 1,
      messages: [],
      leave: (reason) => void this.handOver().then(() => this.ended.push(`left: ${reason}`)),
      end: (reason) => void this.ended.push(reason),
      readConfiguration: (done) => {
        const { written, isReadable, isSilent } = this;
        const use = (used: () => void): void =>
          this.finishReload(() => {
            this.keys = written;
            used();
          });
        const next = { get: (key: string) => written[key], keys: (prefix: string) => keysOf(written, prefix), use };
        if (!isSilent) queueMicrotask(() => done(isReadable ? next : 'there is a typing mistake'));
      },
      takeReloads: (order) => (this.order = order),
    }),
  });

  /** As when somebody else than cman asks for it. Resolves to what went wrong. */
  reload(): Promise<string | undefined> {
    return new Promise((resolve) => this.order!(resolve));
  }

  readonly configuration: ConfigurationView = {
    get: (key) => (key === `runtime.members.${this.nodeId}.ip` ? `r(0) ip(10.0.0.${this.nodeId}) ` : this.keys[key]),
    keys: (prefix) => keysOf(this.keys, prefix),
    follow: () => undefined,
  };
}

function keysOf(keys: Keys, prefix: string): string[] {
  return Object.keys(keys).filter((key) => key.startsWith(prefix));
}

/** A program with the original's library: bytes on a socket. */
export class OldProgram {
  private readonly reader = new PacketReader(1 << 20);

  constructor(readonly connection: SimulatedConnection) {}

  send(command: number, body?: Uint8Array): void {
    this.connection.write(packet(command, body));
  }

  /** What came since the last call. */
  get received(): Packet[] {
    return this.connection.received.splice(0).flatMap((bytes) => [...this.reader.read(bytes)]);
  }
}

/** Simulated nodes with cman. */
export class CmanCluster {
  readonly daemons = new Map<number, StubDaemon>();
  readonly simulated: SimulatedCluster;
  readonly warnings: string[] = [];
  readonly log: string[] = [];
  /** By node: the programs that it has started. */
  readonly processes = new Map<number, SimulatedProcesses>();

  /** `keys`: of cmap; missing ones name the cluster `alpha`, with one vote for each node. */
  constructor(
    nodes: readonly number[],
    keys: Keys = {},
    options: Pick<SimulatedClusterOptions, 'seed' | 'parameters'> = {},
    plugins: Plugins = [],
  ) {
    const configured = Object.fromEntries(
      nodes.flatMap((id, i) => [
        [`nodelist.node.${i}.nodeid`, id],
        [`nodelist.node.${i}.name`, `n${id}`],
      ]),
    );
    for (const id of nodes) {
      const all = { 'totem.cluster_name': 'alpha', 'totem.config_version': 1, ...configured, ...keys };
      this.processes.set(id, new SimulatedProcesses());
      this.daemons.set(id, new StubDaemon(id, all, () => this.simulated.node(id).host.prepareStop()));
    }
    this.simulated = new MinimalCluster({
      ...options,
      nodes,
      log: (line) => {
        this.log.push(line);
        if (line.includes('warning')) this.warnings.push(line);
      },
      plugins: (id) => [
        this.daemons.get(id)!.control,
        quorumPlugin(true),
        cman,
        ...(typeof plugins === 'function' ? plugins(id) : plugins),
      ],
      capabilities: (id) => {
        const { sockets, machine } = machineOf(this.simulated, id).capabilities();
        const configuration = (): ConfigurationView => this.daemons.get(id)!.configuration;
        return { sockets: sockets!, machine: machine!, processes: this.processes.get(id)!.capability, configuration };
      },
    });
  }

  static async formed(nodes: readonly number[], keys?: Keys, plugins?: Plugins): Promise<CmanCluster> {
    const cluster = new CmanCluster(nodes, keys, {}, plugins);
    cluster.simulated.start();
    await cluster.simulated.formed(...nodes);
    return cluster;
  }

  client(nodeId: number): CmanClient {
    return new CmanClient(this.simulated.node(nodeId).connect('cman'));
  }

  program(nodeId: number, socket: 'cman_client' | 'cman_admin' = 'cman_client'): OldProgram {
    return new OldProgram(machineOf(this.simulated, nodeId).sockets.connect(`/var/run/${socket}`));
  }

  quorumOf(nodeId: number): QuorumEngine {
    return this.simulated.node(nodeId).host.service('quorum')!.engine as QuorumEngine;
  }

  /** As the quorum service tells everybody. */
  isQuorate(nodeId: number): boolean {
    return this.quorumOf(nodeId).quorate;
  }

  settled<T>(work: Promise<T>): Promise<T> {
    return this.simulated.settled(work);
  }

  /** The status of a request that is refused; 0 of one that is not. */
  status(work: Promise<unknown>): Promise<number> {
    const outcome = work.then(
      () => 0,
      (error: unknown) => {
        if (error instanceof CmanError) return error.status;
        throw error;
      },
    );
    return this.settled(outcome);
  }
}

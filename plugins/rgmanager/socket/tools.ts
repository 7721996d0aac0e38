import type { ClusterPorts, PluginContext, Timer } from 'chorale/sdk/engine';
import type { Manager } from '../types.js';
import type { ManagerUses } from '../uses.js';
import { ToolServer } from './server.js';

/** The cman port that tells other programs that rgmanager runs on a node. */
const PORT = 177;
const RUN_DIRECTORY = '/var/run';
/** cman may start after this service, or restart. */
const POLL_MS = 1000;

/** Stands in for the original rgmanager towards its tools and towards cman. */
export class OriginalTools {
  private readonly poll: Timer;
  private held: { readonly cman: ClusterPorts; readonly release: () => void } | undefined;

  constructor(
    private readonly context: PluginContext,
    private readonly uses: Pick<ManagerUses, 'clusterPorts' | 'machineState' | 'sockets'>,
    private readonly manager: Manager,
  ) {
    this.poll = context.clock.timer(() => this.holdPort());
  }

  start(): void {
    const { context, uses } = this;
    const path = `${context.settings['run_dir'] ?? RUN_DIRECTORY}/cluster/rgmanager.sk`;
    const node = { log: context.log, userId: uses.machineState.userId() };
    new ToolServer(uses.sockets, path, this.manager, node);
    this.holdPort();
  }

  stop(): void {
    this.poll.stop();
    if (this.held?.cman === this.cman) this.held?.release();
    this.held = undefined;
  }

  /**
   * The nodes on which the original rgmanager runs, and may run the same services. Undefined: cman has yet to find out, so ask again.
   * `hasManager` says whether a node runs this service.
   */
  originalNodes(hasManager: (nodeId: number) => boolean): number[] | undefined {
    const { cman } = this;
    if (cman === undefined) return [];
    this.holdPort();
    const others = cman.listenersOf(PORT)?.filter((nodeId) => !hasManager(nodeId));
    return others && (this.held === undefined ? [this.context.nodeId, ...others] : others);
  }

  private get cman(): ClusterPorts | undefined {
    return this.uses.clusterPorts();
  }

  private holdPort(): void {
    const { cman } = this;
    this.poll.start(POLL_MS, POLL_MS / 2);
    if (cman === this.held?.cman) return;
    // cman leaves only after the services have been handed over.
    const release = cman?.holdPort(PORT, () => true);
    this.held = cman && release && { cman, release };
  }
}

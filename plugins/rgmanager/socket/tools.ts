import type { ClusterPorts, Machine, PluginContext, Sockets, Timer } from 'chorale/sdk/engine';
import type { Manager } from '../types.js';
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

  /** `runsServices`: whether any service has resources on this node. */
  constructor(
    private readonly context: PluginContext,
    private readonly manager: Manager,
  ) {
    this.poll = context.clock.timer(() => this.holdPort());
  }

  start(): void {
    const { context } = this;
    const path = `${context.settings['run_dir'] ?? RUN_DIRECTORY}/cluster/rgmanager.sk`;
    const node = { log: context.log, userId: context.capability<Machine>('machine').userId() };
    new ToolServer(context.capability<Sockets>('sockets'), path, this.manager, node);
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
    return this.context.service?.<ClusterPorts>('cman');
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

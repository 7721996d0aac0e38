import { isThirdPartyId } from '../../../base/service-table.js';
import type { Turns } from '../../../base/turns.js';
import type { CapabilityUser } from '../../../host/contract/capabilities.js';
import type { ServiceEngine } from '../../../host/contract/service-engine.js';
import { DEFINITION } from '../../../client/protocol/sessions.js';
import type { EnginePort, ReplicationMode } from '../../../replication/mode.js';
import type { ReplicaObserver } from '../../../replication/observer.js';
import { ObservedCopy } from './copy.js';
import { ServiceHistory } from './history.js';

/** A few dozen entries lead to a compaction, so that a restart in an ordinary test loads a snapshot. A plugin's test may have only two. */
const OWN_SNAPSHOT_AFTER_BYTES = 2048;
const PLUGIN_SNAPSHOT_AFTER_BYTES = 1;
/** See `ServiceHistory`. A plugin's test is short, and Chorale's own services also run in the tests of all others. */
const PLUGIN_COST_PER_ENTRY = 64 * 1024;
const OWN_COST_PER_ENTRY = 512;

/**
 * Checks every replicated state of a simulated ring: its copies are equal after each entry, and a snapshot changes nothing. The checks
 * send no message and take no virtual time. README.md describes them.
 */
export class CopyChecks {
  /** For a process that runs deliberate bugs, each of which another checker has to find. */
  static areAllMuted = false;
  /** For a test that changes one node's state on purpose. */
  isMuted = CopyChecks.areAllMuted;
  /** A test that compacts the logs itself turns this off before it starts its nodes. */
  compactsEarly = true;
  /** By the service's name and version. */
  private readonly histories = new Map<string, ServiceHistory<unknown>>();
  private readonly copies = new Set<Pick<ObservedCopy<unknown>, 'checkUnchanged'>>();

  constructor(private readonly report: (problem: string) => void) {}

  /**
   * @param rank the node's position in the cluster
   * @param versionOf gives the version of the service's plugin, once that is loaded
   */
  observerOf(nodeId: number, rank: number, user: CapabilityUser, versionOf: () => string): ReplicaObserver {
    let copy: Pick<ObservedCopy<unknown>, 'output' | 'checkUnchanged'> | undefined;
    const logLimits: { snapshotAfterBytes?: number } = {};
    return {
      logLimits,
      output: (owner, kind, codec, body) => copy?.output(owner, kind, codec, body),
      observe: <S>(engine: ServiceEngine, port: EnginePort<S>, turns: Turns, mode: () => ReplicationMode) => {
        const isPlugin = (): boolean => isThirdPartyId(port.id) && !(DEFINITION in engine);
        if (this.compactsEarly)
          logLimits.snapshotAfterBytes = isPlugin() ? PLUGIN_SNAPSHOT_AFTER_BYTES : OWN_SNAPSHOT_AFTER_BYTES;
        const history = (): ServiceHistory<S> =>
          this.historyOf(`${port.name} ${versionOf()} ${port.generation}`, isPlugin());
        const report = (problem: string): void => {
          if (!this.isMuted) this.report(`service ${port.name}: ${problem}`);
        };
        const observed = new ObservedCopy({ nodeId, rank, engine, port, turns, mode, isPlugin, history, report });
        this.copies.add((copy = observed));
        user.onEnd(() => this.copies.delete(observed));
        return observed.port;
      },
    };
  }

  /** Finds a change by a timer or a callback that no entry has followed yet. */
  checkUnchanged(): void {
    for (const copy of this.copies) copy.checkUnchanged();
  }

  /** For a test that makes the same change to all copies, outside any entry. */
  whileMuted(change: () => void): void {
    const { isMuted } = this;
    this.isMuted = true;
    change();
    this.checkUnchanged();
    this.isMuted = isMuted;
  }

  private historyOf<S>(code: string, isPlugin: boolean): ServiceHistory<S> {
    if (!this.histories.has(code))
      this.histories.set(code, new ServiceHistory(isPlugin ? PLUGIN_COST_PER_ENTRY : OWN_COST_PER_ENTRY));
    return this.histories.get(code) as ServiceHistory<S>;
  }
}

import type { FenceState, Fencing } from 'chorale/sdk/engine';
import type { ChoraleNode } from '../../../../core/daemon/node/node.js';
import { MISSED_CHANGES } from '../../../../core/host/contract/roles.js';
import type { QuorumEngine } from '../../../../core/services/quorum/engine.js';
import type { FenceStatus } from '../../../../plugins/fence/status.js';

/** One run of a node's daemon. It shows only what an operator can read in the status. */
export class Daemon {
  isStopping = false;
  /** The operator has asked for its fencing. */
  isRequested = false;
  /** Its last question about its own port has failed. */
  lacksPortStatus = false;
  /** The operator has acknowledged a victim on its ring since the last answer about its own port. */
  mayPresumeOpenPort = false;
  /** The hosts whose acknowledgement it has accepted, until the next attempt against them. */
  readonly acknowledged = new Set<number>();

  constructor(readonly node: ChoraleNode) {}

  /** False once it has unloaded its services to leave. */
  get isQuorate(): boolean {
    return (this.node.host.service('quorum')?.engine as QuorumEngine | undefined)?.quorate === true;
  }

  get mayStartWork(): boolean {
    return this.fencing?.mayStartWork ?? true;
  }

  /** The absent nodes that it fences only on request. */
  get awaitedPeers(): number[] {
    const { nodes = [] } = (this.fencing as unknown as { readonly status: FenceStatus } | undefined)?.status ?? {};
    return nodes.filter(({ victim }) => victim?.awaitsPeer).map(({ nodeId }) => nodeId);
  }

  /** `chorale accept-loss rgmanager`, which is refused unless the status asks for it. */
  acceptLoss(): void {
    this.node.host.engine(MISSED_CHANGES)?.acceptMissedChanges();
  }

  /** `chorale accept-loss amf_store`, under the same condition. Only whole daemons have that store. */
  acceptLossOfApplications(): void {
    this.node.host.service('amf_store')?.durability?.acceptLoss(() => undefined);
  }

  /** Without the fence service, the operator sees only who is absent. */
  stateOf(nodeId: number): FenceState {
    return this.fencing?.stateOf(nodeId) ?? (this.node.members.includes(nodeId) ? 'member' : 'victim');
  }

  private get fencing(): Fencing | undefined {
    return this.node.host.service('fence')?.engine as Fencing | undefined;
  }
}

import { u32At } from '../../base/bytes.js';
import { OperationField, operationOf } from '../engine-wire.js';
import type { Hello } from '../messages.proto.js';
import type { EnginePort } from '../mode.js';
import { ownerId, type OwnerId } from '../owner.js';
import type { TransferResult } from '../state-transfer.js';

/**
 * The local clients that may rely on a lock which has passed on. The invariant: this node multicasts no write of such a client, and
 * disconnects it at the first attempt. The other members take no part in that.
 */
export class StaleClients<S> {
  /** Why each client is stale. An entry outlasts its client, whose operations may still have to be retransmitted. */
  private readonly causes = new Map<OwnerId, string>();
  /** The clients at the time when this node stopped serving. A later one has seen nothing of the old state. */
  private lastServed: OwnerId[] = [];
  /** It is kept across interrupted transfers, because the others' next hellos may name a later ring that included this node. */
  private hasMissedRing = false;
  private readonly leftOutCause: string;

  constructor(
    private readonly nodeId: number,
    private readonly engine: Pick<EnginePort<S>, 'run' | 'clients' | 'state' | 'rejoinRules'>,
  ) {
    this.leftOutCause = `the cluster has served without node ${nodeId}`;
  }

  serviceClosed(): void {
    this.lastServed = [...this.engine.clients.byOwner.keys()];
  }

  /** Call it only while no operation waits for its retransmission. */
  forgetDisconnected(): void {
    for (const owner of this.causes.keys()) if (!this.engine.clients.byOwner.has(owner)) this.causes.delete(owner);
  }

  /** @param servedSeq the last ring on which this node's state has served */
  helloArrived({ history, quorateSeq, quorateMembers }: Hello, servedSeq: number): void {
    const ring = history === undefined ? { seq: quorateSeq, members: quorateMembers } : history.served;
    if (ring !== undefined && ring.seq > servedSeq && !ring.members.includes(this.nodeId)) this.hasMissedRing = true;
  }

  /** Returns whether the others have served without this node. */
  transferEnded({ own, branches }: TransferResult<S>): boolean {
    // With `two_node` both sides serve, and the preferred one keeps its locks.
    const wasLeftOut = this.hasMissedRing && !(own === 0 && branches[0]!.quorate);
    this.hasMissedRing = false;
    // An engine without such rules disconnects all clients that have used it.
    if (wasLeftOut && this.engine.rejoinRules() !== undefined)
      for (const owner of this.lastServed) this.causes.set(owner, this.leftOutCause);
    return wasLeftOut;
  }

  lockLost(pid: number, satellite = 0): void {
    for (const [owner, client] of this.engine.clients.byOwner)
      if (client.pid === pid && (client.satellite ?? 0) === satellite)
        this.causes.set(owner, 'this process has lost a lock');
  }

  /** Disconnects the client and returns true, if its new request must not be multicast. */
  refusesRequest(owner: OwnerId, header: Uint8Array, request: Uint8Array): boolean {
    const cause = this.causes.get(owner);
    if (cause === undefined) return false;
    const rule = this.readRuleOf(header);
    if (rule === true || rule?.(this.engine.state(), request) === true) return false;
    this.disconnect(owner, cause);
    return true;
  }

  /** The same for an operation that all members have skipped. The state may be about to change, so no rule can consult it. */
  refusesRetransmission(message: Uint8Array, wasLeftOut: boolean): boolean {
    const connection = u32At(message, OperationField.CONNECTION);
    const owner = ownerId(this.nodeId, this.engine.run, connection);
    const cause = wasLeftOut ? this.leftOutCause : this.causes.get(owner);
    // Connection 0 is the engine itself.
    if (cause === undefined || connection === 0 || this.readRuleOf(message) === true) return false;
    this.disconnect(owner, cause);
    return true;
  }

  private readRuleOf(header: Uint8Array) {
    const rules = this.engine.rejoinRules();
    return rules?.reads?.get(operationOf(header)) ?? rules?.harmless.get(operationOf(header));
  }

  private disconnect(owner: OwnerId, cause: string): void {
    this.engine.clients.end([owner], `${cause}, so a handle from before that may not write`);
  }
}

import { CsErrorCode } from '../../base/errors.js';
import type { Ballot } from '../../base/leases.js';
import type { Logger } from '../../base/logger.js';
import type { QuorumReport, QuorumSeat } from '../../base/quorum-report.js';
import type { MessageView } from '../../base/message-view.js';
import type { Client, RequestHandler } from '../../host/contract/client-handling.js';
import type { ServiceEngine } from '../../host/contract/service-engine.js';
import type { SyncParticipant } from '../../host/sync/participant.js';
import type { MessageReceiver, RingId } from '../../base/ring.js';
import { Refusals, requestHandlers } from '../handlers.js';
import { event, response, Track } from '../../client/protocol/packet.js';
import { ResponseId } from './protocol.js';

export interface QuorumDependencies {
  readonly logger: Logger;
  /** Whether a provider decides about quorum. Without one the node is always quorate. */
  readonly provided: boolean;
  /** The node reports on a remote ring, as a satellite does, and gets the membership from its provider. Default: false. */
  readonly isRemote?: boolean;
}

const nowhere: RingId = { representative: 0, seq: 0 };

/** The quorum service (3): reports to clients whether this partition is quorate, as decided by a provider, and its members. */
export class QuorumEngine implements ServiceEngine, SyncParticipant, QuorumSeat {
  readonly name = 'quorum';
  readonly id = 3;
  readonly priority = 1;
  readonly version = 1;
  readonly messages: readonly MessageReceiver[] = [];
  readonly requests: readonly RequestHandler[];
  /** They only report the quorum and the members. */
  readonly grantedRequests = 'all';
  readonly sync?: SyncParticipant;
  private readonly logger: Logger;
  private readonly refusals: Refusals;
  /** The libquorum model of each client that has chosen one; the others have model 0. */
  private readonly models = new Map<Client, 0 | 1>();
  /** Newest first. */
  private trackers: readonly Client[] = [];
  private readonly listeners = new Set<(report: QuorumReport) => void>();
  /** The provider's last report. It has no members before the first. */
  report: QuorumReport;
  /** Whether the last synchronized ring was quorate when it ended: the last report that was not interim. */
  wasQuorate: boolean;

  private syncRing = nowhere;
  private members: readonly number[] = [];
  /** The members known to clients: those of the last synchronized ring, minus the nodes that have left since. */
  private known: readonly number[] = [];
  private joined: readonly number[] = [];
  /** Clients already have this ring's node list, because nodes left and none joined. */
  private listSent = false;

  constructor(private readonly dependencies: QuorumDependencies) {
    if (dependencies.isRemote !== true) this.sync = this;
    this.logger = dependencies.logger;
    this.refusals = new Refusals(this.logger);
    this.report = { quorate: !dependencies.provided, members: [], ringId: nowhere };
    this.wasQuorate = this.report.quorate;
    const kind = (): number => (dependencies.provided ? 1 : 0);
    this.requests = requestHandlers(this.refusals, [
      [16, ResponseId.GET_QUORATE, () => number(ResponseId.GET_QUORATE, Number(this.quorate))],
      [24, ResponseId.TRACK_START, (client, request) => this.trackStart(client, request.u32(16))],
      [16, ResponseId.TRACK_STOP, (client) => this.trackStop(client)],
      [16, ResponseId.GET_TYPE, () => number(ResponseId.GET_TYPE, kind())],
      [24, ResponseId.MODEL_GET_TYPE, (client, request) => this.modelGetType(client, request, kind())],
    ]);
  }

  /** The fallback for a provider that has no ballot or has failed. */
  ballot(): Ballot | undefined {
    if (!this.dependencies.provided) return undefined;
    return { votes: new Map(), needed: 1, obstacle: 'the quorum provider does not support leases' };
  }

  get quorate(): boolean {
    return this.report.quorate;
  }

  /** Without a provider every partition is quorate. */
  get hasProvider(): boolean {
    return this.dependencies.provided;
  }

  /** Returns the function that ends it. */
  onReport(listener: (report: QuorumReport) => void): () => void {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  }

  decide(report: QuorumReport): void {
    if (report.quorate !== this.report.quorate) {
      const text = report.quorate
        ? 'This node is within the primary component and will provide service.'
        : 'This node is within the non-primary component and will NOT provide any services.';
      this.logger.log('notice', text);
    }
    this.report = report;
    if (report.interim !== true) this.wasQuorate = report.quorate;
    this.logList('Members', report.members);
    for (const listener of this.listeners) listener(report);
    for (const client of this.trackers) this.sendQuorum(client);
  }

  clientDisconnected(client: Client): void {
    this.models.delete(client);
    this.trackers = this.trackers.filter((tracker) => tracker !== client);
  }

  /** Departures are reported at once, because synchronization can be interrupted repeatedly. Joins are reported at its end. */
  syncInit(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    const left = this.known.filter((node) => !transitional.includes(node));
    this.syncRing = ringId;
    this.members = members;
    this.known = this.known.filter((node) => !left.includes(node));
    this.joined = members.filter((node) => !this.known.includes(node));
    this.logList('Sync members', members);
    if (this.joined.length > 0) this.logList('Sync joined', this.joined);
    if (left.length > 0) this.logList('Sync left', left);
    this.listSent = left.length > 0 && this.joined.length === 0;
    if (left.length > 0) for (const client of this.trackers) this.sendNodeList(client, this.known, [], left);
  }

  syncProcess(): boolean {
    return true;
  }

  syncActivate(): void {
    this.known = this.members;
    if (this.listSent) return;
    for (const client of this.trackers) this.sendNodeList(client, this.members, this.joined, []);
  }

  syncAbort(): void {
    // Nothing to undo: syncInit starts over.
  }

  dump(): unknown {
    return { ...this.report, provided: this.dependencies.provided, trackers: this.trackers.length };
  }

  private trackStart(client: Client, flags: number): number {
    if ((flags & (Track.CURRENT | Track.CHANGES)) !== 0) {
      this.sendNodeList(client, this.members, [], []);
      this.sendQuorum(client);
    }
    const tracking = this.trackers.includes(client);
    if (!tracking && (flags & (Track.CHANGES | Track.CHANGES_ONLY)) !== 0) this.trackers = [client, ...this.trackers];
    return tracking ? CsErrorCode.ERR_EXIST : CsErrorCode.OK;
  }

  private trackStop(client: Client): number {
    this.trackers = this.trackers.filter((tracker) => tracker !== client);
    return CsErrorCode.OK;
  }

  private modelGetType(client: Client, request: MessageView, kind: number): Uint8Array {
    const model = request.u32(16);
    if (model !== 0 && model !== 1) return response(ResponseId.MODEL_GET_TYPE, CsErrorCode.ERR_INVALID_PARAM, 32).bytes;
    this.models.set(client, model);
    return number(ResponseId.MODEL_GET_TYPE, kind);
  }

  private sendQuorum(client: Client): void {
    const { quorate, members, ringId } = this.report;
    const size = 4 * members.length;
    const message =
      this.models.get(client) === 1
        ? event(ResponseId.V1_QUORUM_EVENT, 56 + size)
            .u32(32, ringId.representative)
            .u64(40, ringId.seq)
            .u32(48, members.length)
            .u32s(52, members)
        : event(ResponseId.V0_QUORUM_EVENT, 48 + size)
            .u64(32, ringId.seq)
            .u32(40, members.length)
            .u32s(44, members);
    client.event([message.u32(24, Number(quorate)).bytes]);
  }

  /** Only clients of model 1 know this event. */
  private sendNodeList(
    client: Client,
    members: readonly number[],
    joined: readonly number[],
    left: readonly number[],
  ): void {
    if (this.models.get(client) !== 1) return;
    const nodes = [...members, ...joined, ...left];
    const message = event(ResponseId.V1_NODE_LIST_EVENT, 64 + 4 * nodes.length)
      .u32(24, this.syncRing.representative)
      .u64(32, this.syncRing.seq)
      .u32(40, members.length)
      .u32(48, joined.length)
      .u32(56, left.length)
      .u32s(60, nodes);
    client.event([message.bytes]);
  }

  private logList(what: string, nodes: readonly number[]): void {
    if (this.logger.enabled('notice')) this.logger.log('notice', `${what}[${nodes.length}]: ${nodes.join(' ')}`);
  }
}

function number(id: number, value: number): Uint8Array {
  return response(id, CsErrorCode.OK, 32).u32(24, value).bytes;
}

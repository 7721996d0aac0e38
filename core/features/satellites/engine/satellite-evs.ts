import type { CsError } from '../../../base/errors.js';
import type { Logger } from '../../../base/logger.js';
import { MessageView } from '../../../base/message-view.js';
import { formatRingId, type Configuration } from '../../../base/ring.js';
import type { ClientService } from '../../../host/clients/client-service.js';
import { refuseUnknownRequest } from '../../../host/contract/refusals.js';
import { checkGrantable } from '../../../host/clients/request-rights.js';
import { RequestPostponed, type Client } from '../../../host/contract/client-handling.js';
import type { ServiceRing } from '../../../host/contract/service-ring.js';
import { EVS_GROUP } from '../../../services/cpg/protocol.js';
import { REQUEST_HEADER } from '../../../client/protocol/packet.js';
import { EvsEngine } from '../../../services/evs/engine.js';
import type { OwnMember, SatelliteCpgEngine } from './cpg-engine.js';
import { CONFIGURATION_SENDER } from './evs-relay.js';

const HEADER = new Uint8Array(REQUEST_HEADER);

/** EVS on a satellite. While it has clients, it is a member of the group that `EvsRelay` connects with the ring's EVS. */
export class SatelliteEvs implements ClientService {
  readonly name = 'evs';
  readonly alwaysOpen = false;
  readonly hasBulk = true;
  readonly hasUnanswered = true;
  readonly requestRoom: ServiceRing;
  private readonly engine: EvsEngine;
  private readonly clients = new Set<Client>();
  private member: OwnMember | undefined;
  /** The ring of the last configuration of each kind, since the join. Requests wait for the first. */
  private readonly rings = new Map<Configuration['kind'], string>();
  private readonly waiting: (() => void)[] = [];

  /** @param checkParent throws while the satellite has no parent */
  constructor(
    private readonly cpg: SatelliteCpgEngine,
    logger: Logger,
    private readonly checkParent: () => void,
  ) {
    this.requestRoom = {
      ...cpg.requestRoom!,
      multicast: (_fn, parts, guarantee) => this.member!.multicast([HEADER, ...parts], guarantee),
    };
    this.engine = new EvsEngine({ ring: this.requestRoom, logger });
  }

  readonly isFlowControlled = (id: number): boolean => this.engine.flowControlled.has(id);
  readonly isUnanswered = (id: number): boolean => this.engine.unanswered.has(id);
  readonly isKept = this.isUnanswered;

  clientConnected(client: Client): void {
    checkGrantable(this.engine, client);
    this.checkParent();
    this.clients.add(client);
    if (this.rings.size > 0) this.engine.clientConnected(client);
    this.member ??= this.cpg.joinOwn(
      EVS_GROUP,
      (sender, data) => this.delivered(sender, data),
      (reason) => this.ended(reason),
    );
  }

  clientDisconnected(client: Client): void {
    this.engine.clientDisconnected(client);
    if (!this.clients.delete(client) || this.clients.size > 0) return;
    this.member!.leave();
    this.member = undefined;
    this.rings.clear();
    this.waiting.length = 0;
  }

  request(id: number, client: Client, request: MessageView): void {
    if (this.rings.size === 0) throw new RequestPostponed({ whenRoom: (resume) => void this.waiting.push(resume) });
    const handle = this.engine.requests[id];
    if (handle === undefined) refuseUnknownRequest(this.engine, id, client, request);
    else handle(client, request);
  }

  private delivered(sender: number, data: Uint8Array): void {
    const { engine, rings } = this;
    if (sender !== CONFIGURATION_SENDER) return engine.deliverLocally(MessageView.over(data), sender);
    const configuration = JSON.parse(new TextDecoder().decode(data)) as Configuration;
    const [isFirst, ring] = [rings.size === 0, formatRingId(configuration.ringId)];
    if (rings.get(configuration.kind) === ring) return;
    rings.set(configuration.kind, ring);
    engine.configurationChanged(configuration);
    if (!isFirst) return;
    // A client gets this configuration with its first join, so the engine must not have known it before.
    for (const client of this.clients) engine.clientConnected(client);
    for (const resume of this.waiting.splice(0)) resume();
  }

  private ended(reason: CsError): void {
    for (const client of [...this.clients]) client.end?.(reason);
  }
}

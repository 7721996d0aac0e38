import type { MessagePort } from 'node:worker_threads';
import { CsErrorCode, messageOf, type CsError } from '../../../../base/errors.js';
import { rethrowViolation } from '../../../../base/invariant.js';
import { notServedError } from '../../../../client/session/errors.js';
import type { SessionBindings } from '../../../../client/session/session-client.js';
import type { AccessConfig } from '../../../../daemon/config/model.js';
import { tokenCredentials } from '../../../../daemon/ipc/authorization.js';
import type { ChoraleNode } from '../../../../daemon/node/node.js';
import { requestMessage } from '../../../../client/protocol/client-message.js';
import type { ServiceConnection } from '../../../../client/protocol/service-connection.js';
import { ClusterError, DEFINITION, SERVICE_BY_NAME } from '../../../../client/protocol/sessions.js';
import { COORDINATION_SERVICE } from '../../protocol/service.js';
import { Link } from './link.js';
import type { CallMessage, CallOutcome, EncodedCall, GatewayMessage, GrantTokens, Grants } from './messages.js';

export interface GatewayHost extends Omit<SessionBindings, 'connect'> {
  readonly node: ChoraleNode;
  readonly isSatellite: boolean;
}

interface Caller {
  readonly section: AccessConfig;
  /** By service. */
  readonly links: Map<string, Link>;
}

/** Passes the HTTP thread's calls to the node, as a client that has the grant of the caller's token. */
export class Gateway {
  /** By token file. */
  private readonly callers = new Map<string, Caller>();
  private grants: Grants = { tokens: [] };
  private port: MessagePort | undefined;

  constructor(private readonly host: GatewayHost) {}

  connect(port: MessagePort): void {
    this.port = port;
    port.postMessage(this.grants satisfies GatewayMessage);
    port.on('message', async ({ id, ...call }: CallMessage) =>
      port.postMessage({ id, ...(await this.outcomeOf(call)) } satisfies GatewayMessage),
    );
    port.unref();
  }

  /** The sessions of an unchanged section go on, also with new tokens. */
  configure(sections: readonly AccessConfig[], tokens: readonly GrantTokens[]): void {
    const { callers } = this;
    for (const [file, { section, links }] of callers) {
      if (sections.some((next) => JSON.stringify(next) === JSON.stringify(section))) continue;
      for (const link of links.values()) link.close();
      callers.delete(file);
    }
    for (const section of sections) {
      const file = section.tokenFile;
      if (file !== undefined && !callers.has(file)) callers.set(file, { section, links: new Map() });
    }
    this.grants = { tokens };
    this.port?.postMessage(this.grants satisfies GatewayMessage);
  }

  close(): void {
    this.port?.close();
    this.configure([], []);
  }

  private async outcomeOf(call: EncodedCall): Promise<CallOutcome> {
    try {
      return { reply: await this.linkOf(call).call(call) };
    } catch (error) {
      rethrowViolation(error);
      return { code: error instanceof ClusterError ? error.code : 'OUTCOME_UNKNOWN', message: messageOf(error) };
    }
  }

  private linkOf({ file, service }: EncodedCall): Link {
    const caller = this.callers.get(file);
    // The hub checks this too, but a link for every name that a caller makes up would fill the memory.
    const isListed = caller?.section.services.includes(service);
    if (caller === undefined || !(isListed || caller.section.coversDeployments)) {
      const remedy = 'add it to "services" in the access section';
      throw new ClusterError('ACCESS_DENIED', `the grant of this token lacks service "${service}": ${remedy}`);
    }
    const { host, hub } = this.host.node;
    if (!isListed && !host.isReserved(service) && !(DEFINITION in (host.service(service)?.plugin ?? {}))) {
      const { doubt } = hub.expected;
      throw doubt === undefined ? notServedError(service) : new ClusterError('UNAVAILABLE', doubt);
    }
    const { section, links } = caller;
    const connect = async () => this.connectTo(service, { ...section, services: [service] });
    if (!links.has(service)) links.set(service, new Link(service, { ...this.host, connect }));
    return links.get(service)!;
  }

  private connectTo(service: string, section: AccessConfig): ServiceConnection {
    const { node, isSatellite } = this.host;
    const credentials = tokenCredentials(section);
    if (service === COORDINATION_SERVICE.name) return node.connect(service, credentials);
    const plugin = node.host.service(service)?.plugin;
    const isOther = plugin ? !(DEFINITION in plugin) : isSatellite && node.hub.serviceNames.includes(service);
    // It would read the requests as some of its own.
    if (isOther)
      throw new ClusterError('NOT_SUPPORTED', `service "${service}" is not from defineService, so HTTP cannot call it`);
    if (isSatellite) {
      const connection = node.connect(SERVICE_BY_NAME, credentials);
      connection.send(requestMessage(0, new TextEncoder().encode(service)));
      return connection;
    }
    try {
      return node.connect(service, credentials);
    } catch (error) {
      // The hub's message names no remedy.
      throw (error as CsError).code === CsErrorCode.ERR_NOT_SUPPORTED ? notServedError(service) : error;
    }
  }
}

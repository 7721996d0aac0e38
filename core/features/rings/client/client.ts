import { setTimeout as sleep } from 'node:timers/promises';
import { requestMessage } from '../../../client/protocol/client-message.js';
import { RingsView } from '../../../client/protocol/control.proto.js';
import { RESPONSE_HEADER } from '../../../client/protocol/packet.js';
import { RingsRequest } from '../protocol/rings.js';
import { ServiceClient, type CallOptions } from '../../../client/service-client.js';

const FOLLOW_MS = 100;

/** A client of the view that a ring node has of all rings. */
export class RingsClient extends ServiceClient<never> {
  protected readonly hints = new Map<number, string>();

  /** The rings, their gateways and round trips, the backlog, and whether this side has the majority. */
  async status(options?: CallOptions): Promise<RingsView> {
    const reply = await this.ask(requestMessage(RingsRequest.STATUS), 'read the status of the rings', options);
    return RingsView.decode(reply.subarray(RESPONSE_HEADER, reply.length - RESPONSE_HEADER));
  }

  /**
   * Yields the current status, and then a new one whenever the rings, their nodes or gateways, the majority or the refused peers have
   * changed. It checks ten times a second, so it may miss a shorter state.
   */
  async *follow(options: CallOptions = {}): AsyncGenerator<RingsView, void> {
    for (let last = ''; ; await sleep(FOLLOW_MS)) {
      options.signal?.throwIfAborted();
      const status = await this.status(options);
      const now = membershipOf(status);
      if (now !== last) yield status;
      last = now;
    }
  }

  protected read(): undefined {
    return undefined;
  }
}

function membershipOf({ role, state, activeGateway, majority, refused, rings }: RingsView): string {
  const members = rings.map((ring) => [ring.name, ring.state, ring.nodes, ring.gateways, ring.quorate]);
  return JSON.stringify([role, state, activeGateway, majority, refused, members]);
}

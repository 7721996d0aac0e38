import type { Socket } from 'node:net';
import type { PeerState } from '../../../base/peer-states.js';
import { probePeer } from '../../../platform/peer-probe.js';
import { BANNER, STATE_REQUEST } from './liveness-connections.js';
import { connectOn } from './marked-sockets.js';
import type { FailureDetectorLink, FailureDetectorOptions } from './options.js';

/** Leaves time for one retransmitted SYN. */
const CONNECT_MS = 1500;
export const ANSWER_MS = 3000;
const MAX_RECEIVED = 64;
/** Of the results on several links, the first in this list counts. Only a refusal outweighs a link on which this node could not ask. */
const PRECEDENCE = ['state', 'empty', 'unknown', 'refused', 'local-error'] as const;

/** Asks a node, on the TCP ports of its failure detector, whether it has a state of a durable service. */
export async function queryState(
  { links, peers }: FailureDetectorOptions,
  nodeId: number,
  service: string,
): Promise<PeerState | 'failed'> {
  const addresses = peers.find((peer) => peer.nodeId === nodeId)?.addresses ?? [];
  const results = await Promise.all(
    addresses.flatMap((address, place) => (address === undefined ? [] : queryLink(links[place]!, address, service))),
  );
  const result = PRECEDENCE.find((one) => results.includes(one));
  if (result === 'local-error') return 'failed';
  return result === 'refused' || result === undefined ? 'down' : result;
}

async function queryLink(link: FailureDetectorLink, address: string, service: string) {
  const probe = await probePeer(connectOn(link, address).unref(), CONNECT_MS);
  return probe.kind === 'listening' ? askListener(probe.socket, service) : probe.kind;
}

function askListener(socket: Socket, service: string): Promise<PeerState> {
  let result: PeerState = 'unknown';
  let received = '';
  // After a pause of this process, timers expire before the socket's events are read.
  const timer = setTimeout(() => setImmediate(() => socket.destroy()), ANSWER_MS).unref();
  socket.on('data', (bytes: Buffer) => {
    received += bytes.toString('latin1', 0, MAX_RECEIVED);
    if (received === BANNER) socket.write(`${STATE_REQUEST}${service}\n`);
    else if (received === `${BANNER}empty\n`) result = 'empty';
    else if (received === `${BANNER}state\n`) result = 'state';
    if (result !== 'unknown' || received.length >= MAX_RECEIVED) socket.destroy();
  });
  return new Promise((resolve) =>
    socket.on('close', () => {
      clearTimeout(timer);
      resolve(result);
    }),
  );
}

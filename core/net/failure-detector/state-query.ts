import type { PeerState } from '../../base/peer-states.js';
import { BANNER, OLD_BANNER, STATE_REQUEST } from './liveness-connections.js';
import { connectOn } from './marked-sockets.js';
import type { FailureDetectorLink, FailureDetectorOptions } from './options.js';

/** Leaves time for one retransmitted SYN. */
const CONNECT_MS = 1500;
export const ANSWER_MS = 3000;
const MAX_RECEIVED = 64;
const LACK_OF_RESOURCES = ['EMFILE', 'ENFILE', 'ENOMEM', 'ENOBUFS'];
/** Of the results on several links, the first in this list counts. */
const PRECEDENCE = ['state', 'empty', 'unknown', 'failed'] as const;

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
  return PRECEDENCE.find((result) => results.includes(result)) ?? 'down';
}

function queryLink(link: FailureDetectorLink, address: string, service: string): Promise<PeerState | 'failed'> {
  const socket = connectOn(link, address);
  let result: PeerState | 'failed' = 'down';
  let received = '';
  // After a pause of this process, timers expire before the socket's events are read.
  const closeAfter = (ms: number, isDue: () => boolean): NodeJS.Timeout =>
    setTimeout(() => setImmediate(() => isDue() && socket.destroy()), ms).unref();
  const timers = [closeAfter(CONNECT_MS, () => socket.connecting)];
  socket.unref();
  socket.on('connect', () => {
    result = 'unknown';
    timers.push(closeAfter(ANSWER_MS, () => true));
  });
  socket.on('data', (bytes: Buffer) => {
    received += bytes.toString('latin1', 0, MAX_RECEIVED);
    if (received === BANNER) socket.write(`${STATE_REQUEST}${service}\n`);
    // The release of the old banner has no durable state.
    else if (received === OLD_BANNER || received === `${BANNER}empty\n`) result = 'empty';
    else if (received === `${BANNER}state\n`) result = 'state';
    if (result !== 'unknown' || received.length >= MAX_RECEIVED) socket.destroy();
  });
  socket.on('error', ({ code = '' }: NodeJS.ErrnoException) => {
    if (LACK_OF_RESOURCES.includes(code)) result = 'failed';
  });
  return new Promise((resolve) =>
    socket.on('close', () => {
      timers.forEach(clearTimeout);
      resolve(result);
    }),
  );
}

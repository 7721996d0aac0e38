import { DEFAULT_RING_PARAMETERS } from '../../totem/srp/parameters.js';
import type { SingleRingOptions } from '../../totem/srp/ring-state.js';
import { SingleRing } from '../../totem/srp/single-ring.js';
import { Totem } from '../../totem/totem.js';
import { DEFAULT_NETMTU } from './node-options.js';
import type { NodeBindings } from './node.js';

/** The ring protocol and its packing layer, not yet started: for a node with services, and for `openRing`. */
export function createTotem(
  { transport, clock, entropy, store, loggerOf, options, witness, leases }: Omit<NodeBindings, 'plugins'>,
  services: Pick<SingleRingOptions, 'ballotOf' | 'servingState' | 'mustRejoinAtOnce'> = {},
): { ring: SingleRing; totem: Totem } {
  const { littleEndian = true } = options;
  const ring = new SingleRing({
    nodeId: options.nodeId,
    transport,
    clock,
    entropy,
    store,
    logger: loggerOf('TOTEM'),
    parameters: options.parameters ?? DEFAULT_RING_PARAMETERS,
    netmtu: options.netmtu ?? DEFAULT_NETMTU,
    nodes: options.peers.map((peer) => peer.nodeId),
    witness,
    leases,
    ...services,
    littleEndian,
    ...(options.firstSeq === undefined ? {} : { firstSeq: options.firstSeq }),
    ...(options.firstTokenSeq === undefined ? {} : { firstTokenSeq: options.firstTokenSeq }),
  });
  return { ring, totem: new Totem(ring, { logger: loggerOf('TOTEM'), littleEndian }) };
}

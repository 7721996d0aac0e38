import { knetDependencies } from '../../../daemon/knet/knet-driver.js';
import type { BackboneLink } from '../backbone/backbone-node.js';
import type { Logger } from '../../../base/logger.js';
import type { KnetOptions } from '../../../totem/knet/options.js';
import { KnetTransport } from '../../../totem/knet/transport.js';
import { TcpFailureDetector } from '../../../totem/net/failure-detector/tcp-failure-detector.js';
import { datagramPool } from '../../../totem/net/frame-pool.js';
import type { Peer } from '../../../totem/net/transport.js';
import { UdpLinkSocket } from '../../../totem/net/udp-link-socket.js';
import { loadNative, type NativeCryptor } from '../../../platform/native.js';

/** Opens the backbone's knet link, and its failure detector. Rejects if the port cannot be bound. */
export async function openBackboneLink(
  options: KnetOptions,
  cryptor: NativeCryptor,
  dscp: number,
  log: Logger,
): Promise<BackboneLink> {
  const link = options.links[0]!;
  const { slotBytes, slots, largeSlots } = datagramPool(options.mtu);
  const arena = new (loadNative().Arena)(slotBytes, slots, largeSlots);
  const socket = await UdpLinkSocket.bind({ ...link, arena, cryptor, dscp, bindAttempts: 3 });
  const transport = new KnetTransport(knetDependencies(arena, log), options, new Map([[link.link, socket]]));
  const links = [{ localAddress: link.localAddress, port: link.port, dscp }];
  const detector = new TcpFailureDetector({ links, peers: [] }, log);
  const setPeers = (gateways: readonly Peer[]): void =>
    detector.configure({ links, peers: gateways.map(({ nodeId, address }) => ({ nodeId, addresses: [address] })) });
  return { transport, witness: Object.assign(detector, { setPeers }) };
}

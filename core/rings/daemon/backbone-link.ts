import type { BackboneLink } from '../backbone/backbone-node.js';
import type { Logger } from '../../base/logger.js';
import type { KnetOptions } from '../../knet/options.js';
import { KnetTransport } from '../../knet/transport.js';
import { TcpFailureDetector } from '../../net/failure-detector/tcp-failure-detector.js';
import { FrameMemory } from '../../net/frame-memory.js';
import { datagramPool } from '../../net/frame-pool.js';
import { SelfLoop } from '../../net/self-loop.js';
import type { Peer } from '../../net/transport.js';
import { UdpLinkSocket } from '../../net/udp-link-socket.js';
import { loadNative } from '../../platform/native.js';
import type { NativeCryptor } from '../../platform/native.js';
import { nodeClock } from '../../platform/node-clock.js';

const NO_COMPRESSION = { compress: () => -1, decompress: () => -1, advice: () => 'the backbone does not compress' };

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
  const frames = new FrameMemory(arena);
  const transport = new KnetTransport(
    {
      frames,
      clock: nodeClock,
      log,
      codec: NO_COMPRESSION,
      makeLoopBack: (handOver) => new SelfLoop(frames, handOver),
    },
    options,
    new Map([[link.link, socket]]),
  );
  const links = [{ localAddress: link.localAddress, port: link.port, dscp }];
  const detector = new TcpFailureDetector({ links, peers: [] }, log);
  const setPeers = (gateways: readonly Peer[]): void =>
    detector.configure({ links, peers: gateways.map(({ nodeId, address }) => ({ nodeId, addresses: [address] })) });
  return { transport, witness: Object.assign(detector, { setPeers }) };
}

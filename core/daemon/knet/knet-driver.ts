import { FrameMemory } from '../../totem/net/frame-memory.js';
import { framePoolOf } from '../../totem/net/frame-pool.js';
import { SelfLoop } from '../../totem/net/self-loop.js';
import { UdpLinkSocket } from '../../totem/net/udp-link-socket.js';
import type { Logger } from '../../base/logger.js';
import type { ClusterConfig } from '../config/model.js';
import { KnetTransport, type KnetDependencies, type MessageCodec } from '../../totem/knet/transport.js';
import { nodeClock } from '../../platform/node-clock.js';
import { loadNative, type FrameBuffers } from '../../platform/native.js';
import type { KeyRing } from '../encryption/key-ring.js';
import type { TransportExtras } from '../node-transport.js';
import { compressionName, knetOptionsOf } from './knet-options.js';

/** Sockets of added links, opened before the reload is committed. */
export type NewSockets = ReadonlyMap<number, UdpLinkSocket>;

/** Configures the knet transport of a running node, with real sockets and its encryption keys. */
export interface KnetDriver {
  readonly transport: KnetTransport;
  /** Opens sockets for the links that `next` adds or gives another address. Rejects like `openKnet`, with nothing changed. */
  prepare(next: ClusterConfig): Promise<NewSockets>;
  reconfigure(next: ClusterConfig, sockets?: NewSockets): void;
}

/** Rejects with an Error that includes the remedy if a port cannot be bound. */
export async function openKnet(
  config: ClusterConfig,
  keys: KeyRing,
  extras: TransportExtras,
  log: Logger,
): Promise<KnetDriver> {
  const native = loadNative();
  const maxMtu = Math.max(...config.totem.links!.map(({ bindAddress }) => native.interfaceOf(bindAddress)?.mtu ?? 0));
  const { slotBytes, slots, largeSlots } = { ...framePoolOf(config.totem, maxMtu), ...extras };
  const arena = new native.Arena(slotBytes, slots, largeSlots);
  const openSockets = async ({ totem }: ClusterConfig, open = config.totem.links!): Promise<NewSockets> => {
    const sockets = new Map<number, UdpLinkSocket>();
    const options = { ...extras, dscp: totem.ipDscp, arena, cryptor: keys.cryptor, joinsFragments: true };
    try {
      for (const { link, bindAddress, mcastPort } of totem.links!) {
        if (open.some((one) => one.link === link && one.bindAddress === bindAddress)) continue;
        sockets.set(link, await UdpLinkSocket.bind({ ...options, link, localAddress: bindAddress, port: mcastPort }));
      }
      return sockets;
    } catch (error) {
      for (const socket of sockets.values()) socket.close();
      throw error;
    }
  };
  const onTick = (): void => {
    const suspects = transport.links.own.flatMap(({ socket }) => (socket as UdpLinkSocket).takeSuspects());
    extras.onSuspects?.(suspects);
  };
  const dependencies = { ...knetDependencies(arena, log), beforeFrames: extras.beforeFrames, onTick };
  const transport = new KnetTransport(
    dependencies,
    knetOptionsOf(config, keys.overhead),
    await openSockets(config, []),
  );
  const reconfigure = (next: ClusterConfig, sockets: NewSockets = new Map()): void => {
    config = next;
    transport.reconfigure(knetOptionsOf(next, keys.overhead), sockets);
  };
  // Another cipher may leave less room in a packet.
  keys.overheadChanged = () => reconfigure(config);
  return { transport, prepare: openSockets, reconfigure };
}

/** The machine's clock and compression, for a transport whose frames are in `arena`. */
export function knetDependencies(arena: FrameBuffers, log: Logger): KnetDependencies {
  const frames = new FrameMemory(arena);
  const native = loadNative();
  const codec: MessageCodec = {
    compress: (method, level, from, length, to, room) => native.compress(arena, method, level, from, length, to, room),
    decompress: (method, from, length, to, room) => native.decompress(arena, method, from, length, to, room),
    advice: (method) =>
      `install the library of ${compressionName(method)}, or set "knet_compression_model: none" on every node`,
  };
  return { frames, clock: nodeClock, log, codec, makeLoopBack: (handOver) => new SelfLoop(frames, handOver) };
}

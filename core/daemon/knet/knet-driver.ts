import { FrameMemory } from '../../net/frame-memory.js';
import { framePoolOf } from '../../net/frame-pool.js';
import type { LinkSocket } from '../../net/link-socket.js';
import { SelfLoop } from '../../net/self-loop.js';
import { UdpLinkSocket } from '../../net/udp-link-socket.js';
import type { Logger } from '../../base/logger.js';
import type { ClusterConfig } from '../../config/model.js';
import { FIRST_FRAMES_MS, KnetTransport } from '../../knet/transport.js';
import { nodeClock } from '../../platform/node-clock.js';
import { loadNative } from '../../platform/native.js';
import type { FrameBuffers, NativeCryptor, SuspectSender } from '../../platform/native.js';
import type { KeyRing } from '../encryption/key-ring.js';
import { compressionName, knetOptionsOf } from './knet-options.js';

/** Options that do not come from the configuration. */
export interface KnetExtras {
  readonly slots?: number;
  readonly largeSlots?: number;
  readonly firstCheck?: number;
  readonly bindAttempts?: number;
  readonly segmentation?: boolean;
  readonly beforeFrames?: () => void;
  readonly onSuspects?: (suspects: readonly SuspectSender[]) => void;
}

/** Sockets of added links, opened before the reload is committed. */
export type NewSockets = ReadonlyMap<number, UdpLinkSocket>;

/** Configures the knet transport of a running node, with real sockets and its encryption keys. */
export class KnetDriver {
  readonly transport: KnetTransport;

  private constructor(
    private config: ClusterConfig,
    private readonly arena: FrameBuffers,
    private readonly keys: KeyRing,
    private readonly extras: KnetExtras,
    log: Logger,
    sockets: NewSockets,
  ) {
    const frames = new FrameMemory(arena);
    const native = loadNative();
    const { beforeFrames, firstCheck = FIRST_FRAMES_MS } = extras;
    this.transport = new KnetTransport(
      {
        frames,
        clock: nodeClock,
        log,
        makeLoopBack: (handOver) => new SelfLoop(frames, handOver),
        codec: {
          compress: (method, level, from, length, to, room) =>
            native.compress(arena, method, level, from, length, to, room),
          decompress: (method, from, length, to, room) => native.decompress(arena, method, from, length, to, room),
          advice: (method) =>
            `install the library of ${compressionName(method)}, or set "knet_compression_model: none" on every node`,
        },
        ...(beforeFrames !== undefined && { beforeFrames }),
        firstFramesMs: firstCheck,
        onTick: () => {
          const suspects = this.transport.links.own.flatMap(({ socket }) => (socket as UdpLinkSocket).takeSuspects());
          extras.onSuspects?.(suspects);
        },
      },
      knetOptionsOf(config, keys.overhead),
      sockets,
    );
    // Another cipher may leave less room in a packet.
    keys.overheadChanged = () => this.reconfigure(this.config);
  }

  /** Rejects with an Error that includes the remedy if a port cannot be bound. */
  static async open(config: ClusterConfig, keys: KeyRing, extras: KnetExtras, log: Logger): Promise<KnetDriver> {
    const native = loadNative();
    const maxMtu = Math.max(...config.totem.links!.map(({ bindAddress }) => native.interfaceOf(bindAddress)?.mtu ?? 0));
    const { slotBytes, slots, largeSlots } = { ...framePoolOf(config.totem, maxMtu), ...extras };
    const arena = new native.Arena(slotBytes, slots, largeSlots);
    const sockets = await openSockets(config, new Set(), arena, keys.cryptor, extras);
    return new KnetDriver(config, arena, keys, extras, log, sockets);
  }

  /** Opens sockets for the links that `next` adds or gives another address. Rejects like `open`, with nothing changed. */
  prepare(next: ClusterConfig): Promise<NewSockets> {
    const kept = this.config.totem.links!.filter(({ link, bindAddress }) =>
      next.totem.links!.some((one) => one.link === link && one.bindAddress === bindAddress),
    );
    const known = new Set(kept.map(({ link }) => link));
    return openSockets(next, known, this.arena, this.keys.cryptor, this.extras);
  }

  reconfigure(next: ClusterConfig, sockets: ReadonlyMap<number, LinkSocket> = new Map()): void {
    this.config = next;
    this.transport.reconfigure(knetOptionsOf(next, this.keys.overhead), sockets);
  }
}

async function openSockets(
  { totem }: ClusterConfig,
  known: ReadonlySet<number>,
  arena: FrameBuffers,
  cryptor: NativeCryptor,
  { bindAttempts, segmentation }: KnetExtras,
): Promise<Map<number, UdpLinkSocket>> {
  const sockets = new Map<number, UdpLinkSocket>();
  try {
    for (const { link, bindAddress, mcastPort } of totem.links!) {
      if (known.has(link)) continue;
      const address = { link, localAddress: bindAddress, port: mcastPort };
      const given = {
        dscp: totem.ipDscp,
        ...(bindAttempts !== undefined && { bindAttempts }),
        ...(segmentation === false && { segmentation }),
      };
      const options = { ...address, ...given, arena, cryptor, joinsFragments: true };
      sockets.set(link, await UdpLinkSocket.bind(options));
    }
    return sockets;
  } catch (error) {
    for (const socket of sockets.values()) socket.close();
    throw error;
  }
}

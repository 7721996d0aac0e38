import type { ClusterConfig } from '../config/model.js';
import { heartbeatOf } from '../config/links.js';
import { RING_RELAY, type KnetOptions } from '../../totem/knet/options.js';
import type { CipherOverhead } from '../../totem/knet/sizes.js';

/** The compression method numbers used in packets. */
const METHODS = { none: 0, zlib: 1, lz4: 2, lz4hc: 3, lzo2: 4, lzma: 5, bzip2: 6, zstd: 7 } as const;
const DEFAULT_THRESHOLD = 100;

/** The knet options of the configured node, given the encryption of its outgoing packets. */
export function knetOptionsOf({ totem, nodes, localNode }: ClusterConfig, overhead: CipherOverhead): KnetOptions {
  const { knetCompressionModel: model, knetCompressionLevel: level, knetCompressionThreshold: threshold } = totem;
  return {
    nodeId: localNode.nodeId,
    linkMode: totem.linkMode,
    links: totem.links!.map((link) => ({
      link: link.link,
      localAddress: link.bindAddress,
      port: link.mcastPort,
      priority: link.priority,
      timing: { ...heartbeatOf(link, totem), pongCount: link.pongCount, precision: link.pingPrecision },
    })),
    peers: nodes.map(({ nodeId, address, addresses = [address] }) => ({ nodeId, addresses })),
    blockUnlistedIps: totem.blockUnlistedIps,
    mtuSearchMs: 1000 * totem.knetPmtudIntervalS,
    mtu: totem.knetMtu,
    overhead,
    ...(totem.relay && { relay: RING_RELAY }),
    compression:
      model === 'none' ? undefined : { method: METHODS[model], level, threshold: threshold || DEFAULT_THRESHOLD },
  };
}

export function compressionName(method: number): string {
  return Object.entries(METHODS).find(([, number]) => number === method)?.[0] ?? `${method}`;
}

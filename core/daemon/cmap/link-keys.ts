import type { ClusterConfig } from '../config/model.js';
import type { LinkStatistics } from '../../totem/knet/status.js';
import type { Handling } from '../../totem/knet/traffic.js';
import { ValueType, type StatisticsMap } from '../../services/cmap/index.js';
import type { NumericType } from '../../services/cmap/protocol.js';
import type { LinkReadings } from '../machine/machine-store.js';

const KINDS = ['data', 'ping', 'pong', 'pmtu'] as const;
const { U8, U32, U64 } = ValueType;

type Read = (link: LinkStatistics) => number;
type Row = readonly [name: string, type: NumericType, read: Read];

/** Packet and byte counters of one direction, per kind and in total. */
function trafficRows(direction: 'tx' | 'rx', of: 'sent' | 'received'): Row[] {
  return (['packets', 'bytes'] as const).flatMap((unit): Row[] => [
    ...KINDS.map((kind): Row => [`${direction}_${kind}_${unit}`, U64, (link) => link[of][kind][unit]]),
    [`${direction}_total_${unit}`, U64, (link) => KINDS.reduce((sum, kind) => sum + link[of][kind][unit], 0)],
  ]);
}

/** Always zero: a send fails only when the socket buffer is full, and that is counted for all links together. */
const ALWAYS_ZERO: readonly Row[] = [
  ...KINDS.flatMap((kind): Row[] => [
    [`tx_${kind}_errors`, U32, () => 0],
    [`tx_${kind}_retries`, U32, () => 0],
  ]),
  ['tx_total_errors', U64, () => 0],
  ['rx_total_retries', U64, () => 0],
];

const COUNTERS: readonly Row[] = [
  ['up_count', U32, ({ upCount }) => upCount],
  ['down_count', U32, ({ downCount }) => downCount],
  ...trafficRows('tx', 'sent'),
  ...trafficRows('rx', 'received'),
];

const STATES: readonly Row[] = [
  ['enabled', U8, () => 1],
  ['connected', U8, ({ isUp }) => Number(isUp)],
  ['mtu', U32, ({ mtu }) => mtu],
  ['latency_min', U32, ({ latency }) => latency.least],
  ['latency_max', U32, ({ latency }) => latency.most],
  ['latency_ave', U32, ({ latency }) => latency.average],
  ['latency_samples', U32, ({ latency }) => latency.samples],
  ...ALWAYS_ZERO,
];

/** Not measured: reading the clock would cost as much as the operation. */
const TIMES = ['tx_compress', 'rx_compress', 'tx_crypt', 'rx_crypt'].flatMap(
  (what): [string, () => number | bigint][] => [
    [`${what}_time_ave`, () => 0],
    [`${what}_time_max`, () => 0],
    [`${what}_time_min`, () => 0xffff_ffff_ffff_ffffn],
  ],
);

const HANDLING: readonly (readonly [string, (handling: Handling) => number | bigint])[] = [
  ['tx_uncompressed_packets', ({ uncompressed }) => uncompressed],
  ['tx_compressed_packets', ({ compressed }) => compressed.packets],
  ['tx_compressed_original_bytes', ({ compressed }) => compressed.whole],
  ['tx_compressed_size_bytes', ({ compressed }) => compressed.carried],
  ['rx_compressed_packets', ({ decompressed }) => decompressed.packets],
  ['rx_compressed_original_bytes', ({ decompressed }) => decompressed.whole],
  ['rx_compressed_size_bytes', ({ decompressed }) => decompressed.carried],
  ['tx_crypt_packets', ({ sealed }) => (sealed.bytes > 0 ? sealed.packets : 0)],
  ['tx_crypt_byte_overhead', ({ sealed }) => sealed.bytes],
  ['rx_crypt_packets', ({ sealed, opened }) => (sealed.bytes > 0 ? opened.packets : 0)],
  ...TIMES,
];

/** The statistics of links: `stats.knet.node<ID>.link<N>.*`. */
export class LinkKeys {
  /** The published keys. A counter has the function that resets it. */
  private keys = new Map<string, (() => void) | undefined>();

  constructor(
    private readonly statistics: StatisticsMap,
    private readonly links: () => LinkReadings,
  ) {}

  /** Publishes the links of this configuration and removes all others. */
  publish({ totem, nodes, localNode }: ClusterConfig): void {
    const stale = this.keys;
    this.keys = new Map();
    const add = (key: string, type: NumericType, read: () => number | bigint, reset?: () => void): void => {
      this.keys.set(key, stale.get(key) ?? reset);
      if (!stale.delete(key)) this.statistics.supplyNumber(key, type, read);
    };
    for (const [name, read] of totem.links ? HANDLING : [])
      add(`stats.knet.handle.${name}`, U64, () => read(this.links().handling));
    for (const { link } of totem.links ?? []) {
      // A node's loopback is published as its first link.
      for (const { nodeId } of nodes.filter(
        (one) => one.nodeId !== localNode.nodeId || link === totem.links![0]!.link,
      )) {
        for (const row of [...STATES, ...COUNTERS]) {
          const [name, type, read] = row;
          let base = 0;
          const value = (): number => {
            const found = this.links().statistics(nodeId, link);
            return found === undefined ? 0 : read(found) - base;
          };
          const reset = COUNTERS.includes(row) ? () => (base += value()) : undefined;
          add(`stats.knet.node${nodeId}.link${link}.${name}`, type, value, reset);
        }
      }
    }
    for (const key of stale.keys()) this.statistics.withdraw(key);
  }

  /** Resets the counters that clients see. */
  clear(): void {
    for (const reset of this.keys.values()) reset?.();
  }
}

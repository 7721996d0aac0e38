import { loadNative } from '../platform/native.js';
import type {
  FrameBuffers,
  NativeAddon,
  NativeDestination,
  NativeSocketOptions,
  NativeUdpEndpoints,
} from '../platform/native.js';
import { bindWithRetry } from './bind.js';
import type { Carrier, SendingSockets } from './carrier.js';
import { headerBytes, type TransportOptions } from './options.js';
import type { Peer } from './transport.js';

/** Room for the windows of large rings (docs/internals/performance-mechanisms.md), if the kernel grants it. It takes memory only when used. */
const RECEIVE_BUFFER = 8 * 1024 * 1024;

/** The differences between `udpu` and `udp`: the sockets and the destinations. */
export interface Addressing {
  /** The destination of a multicast: an index into `destinationsFor`, or ALL_DESTINATIONS. */
  readonly multicastTo: number;
  /** Whether datagrams from unlisted hosts are dropped. */
  readonly peersOnly: boolean;
  /** Opens the sockets; each with `bind`. */
  bindSockets(
    endpoints: NativeUdpEndpoints,
    bind: (options: NativeSocketOptions) => Promise<number>,
  ): Promise<SendingSockets>;
  /** Returns the destinations for these peers, and fills `unicast` with the index of each by node id. */
  destinationsFor(peers: readonly Peer[], unicast: Map<number, number>): NativeDestination[];
  /** The local address is back: repeats the setup that depends on the interface and not on the address. */
  interfaceReturned(endpoints: NativeUdpEndpoints): void;
}

/** Carries frames over UDP sockets. */
export class UdpCarrier implements Carrier {
  readonly endpoints: NativeUdpEndpoints;
  readonly counterNames: readonly string[];
  readonly multicastTo: number;
  /** The receive buffer size of the data socket. */
  receiveBuffer = 0;
  private readonly native: NativeAddon = loadNative();
  /** Index of the interface that the sockets were last set up for; 0 after it was down. */
  private interfaceIndex: number | undefined;

  constructor(
    private readonly options: TransportOptions,
    private readonly addressing: Addressing,
    arena: FrameBuffers,
    arrived: (count: number) => void,
  ) {
    this.counterNames = this.native.counterNames;
    this.multicastTo = addressing.multicastTo;
    this.endpoints = new this.native.UdpEndpoints(arena, arrived);
    if (options.cryptor !== undefined) this.endpoints.setCryptor(options.cryptor);
  }

  async bind(): Promise<SendingSockets> {
    return this.addressing.bindSockets(this.endpoints, (options) => this.bindSocket(options));
  }

  setPeers(peers: readonly Peer[]): ReadonlyMap<number, number> {
    const unicast = new Map<number, number>();
    this.endpoints.setDestinations(this.addressing.destinationsFor(peers, unicast));
    this.endpoints.setSources(
      peers.map((peer) => peer.address),
      this.addressing.peersOnly,
    );
    return unicast;
  }

  isUp(): boolean {
    this.options.onSuspects?.(this.endpoints.takeSuspects());
    const found = this.native.interfaceOf(this.options.localAddress);
    if (found?.up !== true) {
      this.interfaceIndex = 0;
      return false;
    }
    const before = this.interfaceIndex;
    if (before !== undefined && before !== found.index) this.addressing.interfaceReturned(this.endpoints);
    this.interfaceIndex = found.index;
    return true;
  }

  close(): void {
    this.endpoints.close();
  }

  private async bindSocket(options: NativeSocketOptions): Promise<number> {
    const { localAddress, segmentation, netmtu, bindAttempts, dscp = 0 } = this.options;
    const wanted = {
      ...options,
      ...(options.role === 'data' && { receiveBuffer: RECEIVE_BUFFER }),
      typeOfService: dscp << 2,
      scopeOf: localAddress,
      coalesce: options.role === 'data' && segmentation !== false,
      maxSegment: segmentation === false ? 0 : netmtu - headerBytes(localAddress),
    };
    const { socket, receiveBuffer } = await bindWithRetry(this.endpoints, wanted, bindAttempts);
    if (options.role === 'data') this.receiveBuffer = receiveBuffer;
    return socket;
  }
}

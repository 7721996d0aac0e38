import {
  loadNative,
  type FrameBuffers,
  type NativeAddon,
  type NativeSocketOptions,
  type NativeUdpEndpoints,
} from '../../platform/native.js';
import { bindWithRetry } from './bind.js';
import type { Carrier, SendingSockets } from './carrier.js';
import { headerBytes, type TransportOptions } from './options.js';
import type { Peer } from './transport.js';

/** Room for the windows of large rings (core/totem/performance.md), if the kernel grants it. It takes memory only when used. */
const RECEIVE_BUFFER = 8 * 1024 * 1024;

/** Carries frames over UDP sockets. `udpu` and `udp` differ in their sockets and destinations. */
export abstract class UdpCarrier implements Carrier {
  readonly endpoints: NativeUdpEndpoints;
  readonly counterNames = loadNative().counterNames;
  abstract readonly multicastTo: number;
  /** The receive buffer size of the data socket. */
  receiveBuffer = 0;
  private readonly native: NativeAddon = loadNative();
  /** Index of the interface that the sockets were last set up for; 0 after it was down. */
  private interfaceIndex: number | undefined;

  constructor(
    protected readonly options: TransportOptions,
    arena: FrameBuffers,
    arrived: (count: number) => void,
  ) {
    this.endpoints = new this.native.UdpEndpoints(arena, arrived);
  }

  abstract bind(): Promise<SendingSockets>;
  abstract setPeers(peers: readonly Peer[]): ReadonlyMap<number, number>;
  /** The local address is back: repeats the setup that depends on the interface. Bound sockets work again by themselves. */
  protected interfaceReturned?(): void;

  isUp(): boolean {
    this.options.onSuspects?.(this.endpoints.takeSuspects());
    const found = this.native.interfaceOf(this.options.localAddress);
    const [before, isUp] = [this.interfaceIndex, found?.up === true];
    if (isUp && before !== undefined && before !== found!.index) this.interfaceReturned?.();
    this.interfaceIndex = isUp ? found!.index : 0;
    return isUp;
  }

  close(): void {
    this.endpoints.close();
  }

  protected async bindSocket(options: NativeSocketOptions): Promise<number> {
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

import {
  ALL_DESTINATIONS,
  HEAD_BYTES,
  TRANSMIT_FIELDS,
  loadNative,
  type FrameBuffers,
  type NativeAddon,
  type NativeCryptor,
  type NativeUdpEndpoints,
  type SuspectSender,
} from '../../platform/native.js';
import { bindWithRetry } from './bind.js';
import type { LinkAddress, LinkHost, LinkSocket, PacketBatch } from './link-socket.js';
import { LOW_DELAY, SOCKET_PRIORITY } from './options.js';

/** The size that Corosync requests for each direction: a token visit may bring a megabyte in one burst. */
const BUFFER = 8 * 1024 * 1024;
const MAX_SEGMENT_BYTES = 65_507;
/** The MTU is cached, because finding the interface makes the kernel list all interfaces and addresses. */
const MTU_CACHE_MS = 1000;

export interface LinkSocketOptions extends LinkAddress {
  readonly arena: FrameBuffers;
  readonly cryptor: NativeCryptor;
  readonly bindAttempts?: number;
  readonly segmentation?: boolean;
  /** The packets are knet's, and the receiver handles runs of fragments. */
  readonly joinsFragments?: boolean;
  /** Missing or 0: packets are marked as low delay, as Kronosnet's are. */
  readonly dscp?: number;
}

/** The single UDP socket that sends and receives all packets of a link. */
export class UdpLinkSocket implements LinkSocket {
  readonly heads: DataView;
  headAt = 0;
  receiveBuffer = 0;
  private readonly native: NativeAddon = loadNative();
  private readonly endpoints: NativeUdpEndpoints;
  private readonly transmit: Int32Array;
  private readonly maxTransmit: number;
  private readonly batch: Omit<PacketBatch, 'count'> & { count: number };
  private receive: ((batch: PacketBatch) => void) | undefined;
  private queued = 0;
  private mtu = 0;
  private mtuReadAt = -Infinity;
  private closed = false;

  private constructor(private readonly options: LinkSocketOptions) {
    this.endpoints = new this.native.UdpEndpoints(options.arena, (count) => {
      this.batch.count = count;
      this.receive!(this.batch);
    });
    const { frames, lengths, sources, fragmentBytes, transmit, heads } = this.endpoints;
    this.batch = { count: 0, frames, lengths, sources, fragmentBytes };
    this.transmit = transmit;
    this.maxTransmit = transmit.length / TRANSMIT_FIELDS;
    this.heads = new DataView(heads);
    this.endpoints.setCryptor(options.cryptor);
  }

  /** Rejects with an Error that includes the remedy if the port is still in use after all attempts. */
  static async bind(options: LinkSocketOptions): Promise<UdpLinkSocket> {
    const { localAddress, port, segmentation, joinsFragments = false } = options;
    const socket = new UdpLinkSocket(options);
    try {
      const bound = await bindWithRetry(
        socket.endpoints,
        {
          address: localAddress,
          port,
          role: 'data',
          priority: SOCKET_PRIORITY,
          typeOfService: options.dscp ? options.dscp << 2 : LOW_DELAY,
          receiveBuffer: BUFFER,
          sendBuffer: BUFFER,
          scopeOf: localAddress,
          coalesce: segmentation !== false,
          maxSegment: segmentation === false ? 0 : MAX_SEGMENT_BYTES,
          onePort: true,
          joinsFragments,
          freeBind: true,
          probesMtu: true,
          reportsRefusals: true,
        },
        options.bindAttempts,
      );
      socket.receiveBuffer = bound.receiveBuffer;
      return socket;
    } catch (error) {
      socket.close();
      throw error;
    }
  }

  get counters(): Readonly<Record<string, number>> {
    const { counters } = this.endpoints;
    return Object.fromEntries(this.native.counterNames.map((name, place) => [name, counters[place]!]));
  }

  open(receive: (batch: PacketBatch) => void): void {
    this.receive = receive;
    this.endpoints.start();
  }

  setHosts(hosts: readonly LinkHost[]): void {
    this.flush();
    const { port, localAddress } = this.options;
    this.endpoints.setDestinations(hosts.map((host) => ({ ...host, port, scopeOf: localAddress })));
    // Unlisted addresses are accepted too: the packet's contents identify its sender.
    this.endpoints.setSources(
      hosts.map(({ address }) => address),
      false,
    );
  }

  queue(headBytes: number, frame: number, offset: number, length: number, host: number): void {
    const { transmit } = this;
    const at = this.queued++ * TRANSMIT_FIELDS;
    transmit[at] = frame;
    transmit[at + 1] = length;
    transmit[at + 2] = host < 0 ? ALL_DESTINATIONS : host;
    transmit[at + 3] = 0;
    transmit[at + 4] = offset;
    transmit[at + 5] = headBytes;
    if (this.queued === this.maxTransmit) this.flush();
    else this.headAt = this.queued * HEAD_BYTES;
  }

  flush(): void {
    if (this.queued === 0) return;
    if (!this.closed) this.endpoints.flush(this.queued);
    this.queued = this.headAt = 0;
  }

  refusals(host: number): number {
    return this.endpoints.refused[host]!;
  }

  interfaceMtu(): number {
    const now = performance.now();
    if (this.mtu > 0 && now - this.mtuReadAt < MTU_CACHE_MS) return this.mtu;
    const found = this.native.interfaceOf(this.options.localAddress);
    this.mtuReadAt = now;
    return (this.mtu = found?.up === true ? found.mtu : 0);
  }

  expect(members: number): void {
    this.endpoints.expecting[0] = members;
  }

  takeSuspects(): SuspectSender[] {
    return this.endpoints.takeSuspects();
  }

  discardPending(): number {
    return this.closed ? 0 : this.endpoints.discardPending();
  }

  close(): void {
    if (this.closed) return;
    this.flush();
    this.closed = true;
    this.endpoints.close();
  }
}

import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv6 } from 'node:net';
import { withScope } from '../../base/ip-address.js';
import type { ClusterConfig } from '../../daemon/config/model.js';
import type { KeyRing } from '../../daemon/encryption/key-ring.js';
import { KnetPacket, PacketType, writePmtud } from '../../totem/knet/packet.js';
import { encryptedBytes, probeBytes } from '../../totem/knet/sizes.js';
import { canonicalAddress } from '../../totem/net/failure-detector/options.js';
import { PendingProbes, type Probe } from './path.js';

/** The packets that have arrived from one peer. */
export interface Heard {
  /** Packets that are valid with this node's key and transport, and others. */
  readable: number;
  unreadable: number;
  /** With knet: the id that the peer's packets have. */
  nodeId?: number;
}

/** The first two bytes of a Totem frame, in either byte order. */
const TOTEM_MAGIC = [0xc070, 0x70c0];
const PMTUD_SIZE_AT = 7;

/**
 * The ring's UDP port on one link, held in place of a daemon that is stopped: peers answer only to that port. It sends nothing but
 * Kronosnet's MTU probes, which a peer answers without changing its state, and answers no heartbeat. No link comes up, so the ring of
 * the other nodes is not affected.
 */
export class RingPort {
  private readonly heard = new Map<string, Heard>();
  private readonly pending = new PendingProbes();
  private readonly packet = new KnetPacket();

  private constructor(
    private readonly socket: Socket,
    private readonly config: ClusterConfig,
    private readonly keys: KeyRing,
    private readonly own: { readonly link: number; readonly localAddress: string; readonly port: number },
  ) {
    socket.on('error', () => undefined);
    socket.on('message', (bytes, { address }) => this.receive(bytes, address));
  }

  /** Undefined if the port is in use, or cannot be bound. */
  static async open(config: ClusterConfig, keys: KeyRing, own: RingPort['own']): Promise<RingPort | undefined> {
    const socket = createSocket(isIPv6(own.localAddress) ? 'udp6' : 'udp4');
    try {
      await once(socket.bind({ address: own.localAddress, port: own.port, exclusive: true }), 'listening');
    } catch {
      socket.close();
      return undefined;
    }
    return new RingPort(socket, config, keys, own);
  }

  /** Counts this peer's packets from now on. */
  listenTo(address: string): Heard {
    const heard = { readable: 0, unreadable: 0 };
    this.heard.set(canonicalAddress(address), heard);
    return heard;
  }

  /** With knet. */
  probeOf(address: string): Probe {
    const { config, keys, own } = this;
    return (ipBytes, timeoutMs) =>
      this.pending.ask((number) => {
        const bytes = new Uint8Array(probeBytes(ipBytes, isIPv6(address) ? 6 : 4, keys.overhead));
        // The peer echoes the size without using it.
        writePmtud(new DataView(bytes.buffer), 0, { host: config.localNode.nodeId, link: own.link, size: number });
        this.send(this.isEncrypted ? keys.cryptor.encrypt(bytes) : bytes, address);
      }, timeoutMs);
  }

  /** The size of the IP packet that a probe of about this size is: block ciphers round it down. */
  exactSize(ipBytes: number, address: string): number {
    const [family, headerBytes] = isIPv6(address) ? ([6, 48] as const) : ([4, 28] as const);
    const { overhead } = this.keys;
    return headerBytes + encryptedBytes(probeBytes(ipBytes, family, overhead), overhead);
  }

  close(): void {
    this.socket.close();
  }

  private get isEncrypted(): boolean {
    return this.config.totem.keySource !== undefined;
  }

  private send(bytes: Uint8Array, address: string): void {
    this.socket.send(bytes, this.own.port, withScope(address, this.own.localAddress), () => undefined);
  }

  private receive(ciphertext: Buffer, address: string): void {
    const heard = this.heard.get(canonicalAddress(address));
    if (heard === undefined || ciphertext.length === 0) return;
    // Chorale's own ciphers begin a cipher session with a challenge, which proves the key too.
    const reply = (answer: Uint8Array): void => {
      heard.readable++;
      this.send(answer, address);
    };
    const bytes = this.isEncrypted ? this.keys.cryptor.decrypt(ciphertext, reply) : ciphertext;
    if (bytes !== null && this.read(new DataView(bytes.buffer, bytes.byteOffset, bytes.length), heard))
      heard.readable++;
    else heard.unreadable++;
  }

  private read(view: DataView, heard: Heard): boolean {
    if (this.config.totem.transport !== 'knet') return view.byteLength > 2 && TOTEM_MAGIC.includes(view.getUint16(0));
    if (!this.packet.read(view, 0, view.byteLength)) return false;
    heard.nodeId = this.packet.host;
    if (this.packet.type === PacketType.PMTUD_REPLY) this.pending.answered(view.getUint16(PMTUD_SIZE_AT));
    return true;
  }
}

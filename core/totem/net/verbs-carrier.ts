import { randomBytes } from 'node:crypto';
import { attempt, messageOf } from '../../base/errors.js';
import { silentLogger, type Logger } from '../../base/logger.js';
import { ALL_DESTINATIONS, loadNative, type FrameBuffers, type NativeAddon } from '../../platform/native.js';
import {
  DEVICE_EVENT,
  QUEUES_FAILED,
  type NativeVerbsDevice,
  type NativeVerbsEndpoints,
  type NativeVerbsPort,
} from '../../platform/native-verbs.js';
import { nodeClock } from '../../platform/node-clock.js';
import type { Carrier, SendingSockets } from './carrier.js';
import { FrameMemory } from './frame-memory.js';
import type { TransportOptions } from './options.js';
import type { Peer } from './transport.js';
import { UdpLinkSocket } from './udp-link-socket.js';
import { VerbsNeighbours } from './verbs-neighbours.js';

/** The minimum interval between queue re-creations, so that a recurring failure does not use all of the CPU. */
const RENEWAL_MS = 100;
/** Must match the native code. */
const MAX_RECEIVES = 4096;

/**
 * Carries frames over an RDMA device: one queue pair for datagrams, and one UDP socket over which the nodes exchange their queue pair
 * addresses. All failures of the device, the port or the queues are repaired in `isUp`, which device events trigger at once.
 */
export class VerbsCarrier implements Carrier {
  readonly endpoints: NativeVerbsEndpoints;
  readonly counterNames: readonly string[];
  readonly multicastTo = ALL_DESTINATIONS;
  readonly receiveBuffer: number;
  private readonly native: NativeAddon = loadNative();
  private readonly log: Logger;
  private socket: UdpLinkSocket | undefined;
  private neighbours: VerbsNeighbours | undefined;
  private device: NativeVerbsDevice | undefined;
  /** The port that the queues were created for; undefined if they must be re-created. */
  private port: NativeVerbsPort | undefined;
  private renewedAt = -RENEWAL_MS;
  private renewal: NodeJS.Timeout | undefined;

  constructor(
    private readonly options: TransportOptions,
    private readonly arena: FrameBuffers,
    arrived: (count: number) => void,
    private readonly recheck: () => void,
  ) {
    this.log = options.log ?? silentLogger;
    this.counterNames = this.native.verbsCounterNames;
    this.endpoints = new this.native.VerbsEndpoints(arena, (count) => {
      if (count === QUEUES_FAILED) this.happened(DEVICE_EVENT.failed);
      else arrived(count);
    });
    this.receiveBuffer = Math.min(arena.slots >> 2, MAX_RECEIVES) * arena.slotBytes;
  }

  async bind(): Promise<SendingSockets> {
    const { localAddress, port, nodeId, bindAttempts, cryptor = new this.native.Cryptor() } = this.options;
    const { arena, log } = this;
    const frames = new FrameMemory(arena);
    const attempts = bindAttempts === undefined ? {} : { bindAttempts };
    const socket = await UdpLinkSocket.bind({ link: 0, localAddress, port, arena, cryptor, ...attempts });
    this.socket = socket;
    const reach: NativeVerbsEndpoints['reach'] = (...given) => this.endpoints.reach(...given);
    this.neighbours = new VerbsNeighbours({ nodeId, socket, frames, clock: nodeClock, log, reach });
    this.openDevice();
    return { multicast: 0, unicast: 0 };
  }

  setPeers(peers: readonly Peer[]): ReadonlyMap<number, number> {
    const numbers = this.neighbours!.setPeers(peers);
    this.endpoints.setPeers([...numbers.values()]);
    return numbers;
  }

  /** Longer frames are fragmented. */
  get packetMost(): number {
    return Math.min(this.port?.mtu ?? Infinity, this.arena.slotBytes);
  }

  isUp(): boolean {
    this.options.onSuspects?.(this.socket!.takeSuspects());
    // The loss of a device was logged already, and every check tries to reopen it.
    if (this.device === undefined) attempt(() => this.openDevice());
    const port = this.device?.port();
    if (port?.isUp !== true) {
      this.port = undefined;
      return false;
    }
    if ((this.port === undefined || !isSamePort(port, this.port)) && !this.renewQueues(port)) return false;
    return this.native.interfaceOf(this.options.localAddress)?.up === true;
  }

  close(): void {
    clearTimeout(this.renewal);
    this.neighbours?.close();
    this.endpoints.close();
    this.device?.close();
    this.device = undefined;
  }

  /** Throws an Error that names what is missing. */
  private openDevice(): void {
    const device = new this.native.VerbsDevice(this.options.localAddress, (event) => this.happened(event));
    try {
      const port = device.port();
      if (port === null) throw new Error(`The RDMA device ${device.name} has lost ${this.options.localAddress}.`);
      this.attach(device, port);
      const kind = port.isEthernet ? 'RoCE' : 'InfiniBand';
      this.log.log('info', `the ring uses RDMA device ${device.name}: ${kind}, packets of ${port.mtu} bytes`);
    } catch (error) {
      device.close();
      throw error;
    }
    this.device = device;
  }

  private attach(device: NativeVerbsDevice, port: NativeVerbsPort): void {
    // The top bit of a Q_Key is reserved.
    const qkey = randomBytes(4).readUInt32BE() >>> 1;
    const queuePair = this.endpoints.attach(device, qkey);
    this.port = port;
    const { gid, lid, isEthernet } = port;
    const place = { gid, lid, queuePair, qkey, packet: this.packetMost };
    this.neighbours!.announce({ incarnation: randomBytes(8).readBigUInt64BE() | 1n, isEthernet, place });
  }

  /** Returns false if the device has failed. The new queues may be created only after a delay. */
  private renewQueues(port: NativeVerbsPort): boolean {
    const wait = this.renewedAt + RENEWAL_MS - performance.now();
    if (wait > 0) {
      this.renewal ??= setTimeout(() => {
        this.renewal = undefined;
        this.recheck();
      }, wait);
      return true;
    }
    this.renewedAt = performance.now();
    this.endpoints.detach();
    try {
      this.attach(this.device!, port);
      return true;
    } catch (error) {
      this.deviceFailed(messageOf(error));
      return false;
    }
  }

  private happened(event: number): void {
    if (event === DEVICE_EVENT.gone) this.deviceFailed('it was removed, or has stopped');
    if (event === DEVICE_EVENT.failed) this.port = undefined;
    this.recheck();
  }

  private deviceFailed(why: string): void {
    const { device } = this;
    if (device === undefined) return;
    this.device = this.port = undefined;
    this.neighbours!.announce(undefined);
    this.endpoints.detach();
    device.close();
    const next =
      'this node is isolated until the device returns, and then rejoins by itself ("rdma link" lists devices)';
    this.log.log('error', `RDMA device ${device.name} is down: ${why}; ${next}`);
  }
}

function isSamePort(a: NativeVerbsPort, b: NativeVerbsPort): boolean {
  return a.mtu === b.mtu && a.lid === b.lid && a.gidIndex === b.gidIndex && Buffer.compare(a.gid, b.gid) === 0;
}

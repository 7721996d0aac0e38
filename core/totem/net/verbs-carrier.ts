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
/**
 * A port may be down for this long before the ring is told, and is checked at the second interval meanwhile. A bond moves the address
 * some 100 ms after its port has failed, and raises no event on the device.
 */
const FAILOVER_MS = 1000;
const FAILOVER_CHECK_MS = 20;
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
  private mtu = Infinity;
  private renewedAt = -RENEWAL_MS;
  private nextCheck: NodeJS.Timeout | undefined;
  /** The time at which a working port was found to be down; Infinity while it works. */
  private downAt = -Infinity;
  private lastPartitionWarning: string | undefined;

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
    this.use(this.findDevice());
    return { multicast: 0, unicast: 0 };
  }

  setPeers(peers: readonly Peer[]): ReadonlyMap<number, number> {
    const numbers = this.neighbours!.setPeers(peers);
    this.endpoints.setPeers([...numbers.values()]);
    return numbers;
  }

  /** Longer frames are fragmented. */
  get packetMost(): number {
    return Math.min(this.mtu, this.arena.slotBytes);
  }

  isUp(): boolean {
    this.options.onSuspects?.(this.socket!.takeSuspects());
    if (this.hasQueues()) {
      this.downAt = Infinity;
      return this.native.interfaceOf(this.options.localAddress)?.up === true;
    }
    this.downAt = Math.min(this.downAt, performance.now());
    const mayFailOver = performance.now() < this.downAt + FAILOVER_MS;
    if (mayFailOver) this.checkIn(FAILOVER_CHECK_MS);
    return mayFailOver;
  }

  close(): void {
    clearTimeout(this.nextCheck);
    this.neighbours?.close();
    this.endpoints.close();
    this.device?.close();
    this.device = undefined;
  }

  /** Follows the address to its device, port and partition. Returns false if it has none that works. */
  private hasQueues(): boolean {
    let port = this.device?.port();
    if (!port) {
      // The old device stays open until another has the address, because it reports the address's return at once.
      attempt(() => this.use(this.findDevice()));
      port = this.device?.port();
    }
    if (port) this.checkPartition(port);
    if (port?.isUp === true) return (this.port !== undefined && isSamePort(port, this.port)) || this.renewQueues(port);
    this.dropQueues();
    return false;
  }

  /** Throws an Error that names what is missing. */
  private findDevice(): NativeVerbsDevice {
    return new this.native.VerbsDevice(this.options.localAddress, (event) => this.happened(event));
  }

  /** Throws like `findDevice`. The old device is closed first, because both would lock the frame memory. */
  private use(device: NativeVerbsDevice): void {
    this.closeDevice();
    this.device = device;
    try {
      const port = device.port();
      if (port === null) throw new Error(`The RDMA device ${device.name} has lost ${this.options.localAddress}.`);
      this.attach(device, port);
      const kind = port.isEthernet ? 'RoCE' : `InfiniBand, partition ${pkeyOf(port)}`;
      this.log.log('info', `the ring uses RDMA device ${device.name}: ${kind}, packets of ${port.mtu} bytes`);
    } catch (error) {
      this.closeDevice();
      throw error;
    }
  }

  private checkPartition(port: NativeVerbsPort): void {
    const problems = {
      none: 'is not a member, so this node is isolated',
      limited: 'is a limited member, so this node reaches only full members',
      full: undefined,
    };
    const problem = problems[port.membership];
    const text =
      problem &&
      `${this.options.localAddress} is in InfiniBand partition ${pkeyOf(port)}, of which port ${port.number} of ${this.device!.name} ` +
        `${problem}: make the port a full member in the subnet manager`;
    if (text !== undefined && text !== this.lastPartitionWarning) this.log.log('warning', text);
    this.lastPartitionWarning = text;
  }

  private attach(device: NativeVerbsDevice, port: NativeVerbsPort): void {
    // The top bit of a Q_Key is reserved.
    const qkey = randomBytes(4).readUInt32BE() >>> 1;
    const queuePair = this.endpoints.attach(device, qkey);
    this.port = port;
    this.mtu = port.mtu;
    const { gid, lid, isEthernet } = port;
    const place = { gid, lid, queuePair, qkey, packet: this.packetMost };
    this.neighbours!.announce({ incarnation: randomBytes(8).readBigUInt64BE() | 1n, isEthernet, place });
  }

  /** Returns false if the device has failed. The new queues may be created only after a delay. */
  private renewQueues(port: NativeVerbsPort): boolean {
    const wait = this.renewedAt + RENEWAL_MS - performance.now();
    this.dropQueues();
    if (wait > 0) {
      this.checkIn(wait);
      return true;
    }
    this.renewedAt = performance.now();
    try {
      this.attach(this.device!, port);
      return true;
    } catch (error) {
      this.deviceFailed(messageOf(error));
      return false;
    }
  }

  private checkIn(ms: number): void {
    clearTimeout(this.nextCheck);
    this.nextCheck = setTimeout(this.recheck, ms);
  }

  /** Queues keep their index in the P_Key table, where another partition may be now. So none outlives its port's state. */
  private dropQueues(): void {
    this.port = undefined;
    this.neighbours!.announce(undefined);
    this.endpoints.detach();
  }

  private closeDevice(): void {
    this.dropQueues();
    this.device?.close();
    this.device = undefined;
  }

  private happened(event: number): void {
    if (event === DEVICE_EVENT.gone) this.deviceFailed('it was removed, or has stopped');
    if (event === DEVICE_EVENT.failed) this.port = undefined;
    this.recheck();
  }

  private deviceFailed(why: string): void {
    const { device } = this;
    if (device === undefined) return;
    this.closeDevice();
    const next =
      'this node is isolated until a working device has its address, and then rejoins by itself ("rdma link" lists devices)';
    this.log.log('error', `RDMA device ${device.name} is down: ${why}; ${next}`);
  }
}

function isSamePort(a: NativeVerbsPort, b: NativeVerbsPort): boolean {
  const fields = ['number', 'mtu', 'lid', 'gidIndex', 'partition', 'pkeyIndex'] as const;
  return fields.every((field) => a[field] === b[field]) && Buffer.compare(a.gid, b.gid) === 0;
}

/** As in the name of an interface such as `ib0.8001`. */
function pkeyOf({ partition }: NativeVerbsPort): string {
  return `0x${(partition | 0x8000).toString(16)}`;
}

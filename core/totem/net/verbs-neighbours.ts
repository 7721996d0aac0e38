import type { Clock, Timer } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import { withName } from '../../base/node-list.js';
import { MAX_VERBS_PEERS, type VerbsPlace } from '../../platform/native-verbs.js';
import type { FrameMemory } from './frame-memory.js';
import type { LinkSocket, PacketBatch } from './link-socket.js';
import type { Peer } from './transport.js';
import { HANDSHAKE_BYTES, readHandshake, writeHandshake, type Handshake } from './verbs-handshake.js';

/** The delay before an unanswered handshake is repeated. It doubles each time, up to the maximum. */
const FIRST_RETRY_MS = 20;
const MAX_RETRY_MS = 1000;

/** The address of this node's queues, without the peer number, which differs for each neighbour. */
export interface OwnPlace {
  readonly incarnation: bigint;
  readonly isEthernet: boolean;
  readonly place: Omit<VerbsPlace, 'number'>;
}

interface Neighbour {
  readonly nodeId: number;
  readonly address: string;
  /** The peer number by which this node knows it. */
  readonly number: number;
  /** Its last incarnation; 0n if none was received. */
  incarnation: bigint;
  /** It has acknowledged this node's current incarnation. */
  knowsUs: boolean;
  wasWarned: boolean;
}

interface Dependencies {
  readonly nodeId: number;
  readonly socket: LinkSocket;
  readonly frames: FrameMemory;
  readonly clock: Clock;
  readonly log: Logger;
  /** Called for each handshake from a neighbour. */
  reach(number: number, place: VerbsPlace, isNewIncarnation: boolean): void;
}

/**
 * Discovers the other nodes' RDMA queues. Each node sends handshakes to the others' configured addresses until they answer, and again
 * when its own queues are re-created. Once all nodes know each other, nothing is sent.
 */
export class VerbsNeighbours {
  private readonly timer: Timer;
  private own: OwnPlace | undefined;
  private neighbours: readonly Neighbour[] = [];
  private lastNumber = 0;
  private waitMs = FIRST_RETRY_MS;

  constructor(private readonly dependencies: Dependencies) {
    this.timer = dependencies.clock.timer(() => this.repeatHandshakes());
    dependencies.socket.open((batch) => this.receive(batch));
  }

  /** Returns the peer numbers by node id. */
  setPeers(peers: readonly Peer[]): ReadonlyMap<number, number> {
    const before = new Map(this.neighbours.map((one) => [`${one.nodeId} ${one.address}`, one]));
    const taken = new Set(this.neighbours.map(({ number }) => number));
    this.neighbours = peers.map(
      ({ nodeId, address }) =>
        before.get(`${nodeId} ${address}`) ?? {
          nodeId,
          address,
          number: this.freeNumber(taken),
          incarnation: 0n,
          knowsUs: false,
          wasWarned: false,
        },
    );
    this.dependencies.socket.setHosts(this.neighbours.map(({ address }) => ({ address, inAll: false })));
    this.restartHandshakes();
    return new Map(this.neighbours.map(({ nodeId, number }) => [nodeId, number]));
  }

  /** Announces new queues; undefined if there are none. */
  announce(own: OwnPlace | undefined): void {
    this.own = own;
    for (const neighbour of this.neighbours) neighbour.knowsUs = false;
    this.restartHandshakes();
  }

  close(): void {
    this.timer.stop();
    this.dependencies.socket.close();
  }

  /** A freed number is not reused soon, because its former owner may still use it. */
  private freeNumber(taken: Set<number>): number {
    do this.lastNumber = (this.lastNumber + 1) % MAX_VERBS_PEERS;
    while (taken.has(this.lastNumber));
    taken.add(this.lastNumber);
    return this.lastNumber;
  }

  private restartHandshakes(): void {
    this.waitMs = FIRST_RETRY_MS;
    this.repeatHandshakes();
  }

  private repeatHandshakes(): void {
    this.timer.stop();
    const pending = this.neighbours.filter(({ knowsUs }) => !knowsUs);
    if (this.own === undefined || pending.length === 0) return;
    for (const neighbour of pending) this.sendHandshake(neighbour);
    this.dependencies.socket.flush();
    this.timer.start(this.waitMs);
    this.waitMs = Math.min(2 * this.waitMs, MAX_RETRY_MS);
  }

  private sendHandshake(neighbour: Neighbour): void {
    const { own } = this;
    const { nodeId, frames, socket } = this.dependencies;
    // If no frame is free, the retry timer repeats the handshake.
    const frame = own === undefined ? -1 : frames.allocate(HANDSHAKE_BYTES);
    if (own === undefined || frame < 0) return;
    const place = { ...own.place, number: neighbour.number };
    const handshake = { ...own, nodeId, acknowledged: neighbour.incarnation, place };
    writeHandshake(handshake, new DataView(frames.bytes.buffer, frames.offsetOf(frame), HANDSHAKE_BYTES));
    socket.queue(0, frame, 0, HANDSHAKE_BYTES, this.neighbours.indexOf(neighbour));
    socket.flush();
    frames.release(frame);
  }

  private receive(batch: PacketBatch): void {
    const { frames } = this.dependencies;
    for (let i = 0; i < batch.count; i++) {
      const frame = batch.frames[i]!;
      const neighbour = this.neighbours[batch.sources[i]!];
      const handshake = readHandshake(new DataView(frames.bytes.buffer, frames.offsetOf(frame), batch.lengths[i]!));
      frames.release(frame);
      if (neighbour !== undefined) this.take(neighbour, handshake);
    }
  }

  private take(neighbour: Neighbour, handshake: Handshake | undefined): void {
    const why = this.problemOf(neighbour, handshake);
    if (handshake === undefined || why !== undefined) {
      if (!neighbour.wasWarned)
        this.dependencies.log.log('warning', `node ${neighbour.nodeId} (${neighbour.address}) ${why}`);
      neighbour.wasWarned = true;
      return;
    }
    const isNew = handshake.incarnation !== neighbour.incarnation;
    neighbour.incarnation = handshake.incarnation;
    neighbour.knowsUs = handshake.acknowledged === this.own?.incarnation;
    neighbour.wasWarned = false;
    this.dependencies.reach(neighbour.number, handshake.place, isNew);
    // The neighbour repeats its handshake until it is answered.
    if (isNew || !neighbour.knowsUs) this.sendHandshake(neighbour);
  }

  private problemOf({ nodeId }: Neighbour, handshake: Handshake | undefined): string | undefined {
    if (handshake === undefined) return 'does not use RDMA: set "transport: iba" on every node';
    if (handshake.nodeId !== nodeId)
      return `identifies itself as node ${withName(handshake.nodeId, this.dependencies.log)}: make the nodelist the same on all nodes`;
    if (this.own !== undefined && handshake.isEthernet !== this.own.isEthernet)
      return `is on ${handshake.isEthernet ? 'Ethernet' : 'InfiniBand'} and this node is not: give both nodes addresses on the same network`;
    return undefined;
  }
}

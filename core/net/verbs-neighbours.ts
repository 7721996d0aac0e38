import type { Clock, Timer } from '../base/clock.js';
import type { Logger } from '../base/logger.js';
import type { VerbsPlace } from '../platform/native-verbs.js';
import { VERBS_PEERS_MOST } from '../platform/native-verbs.js';
import type { FrameMemory } from './frame-memory.js';
import type { LinkSocket, PacketBatch } from './link-socket.js';
import type { Peer } from './transport.js';
import { GREETING_BYTES, readGreeting, writeGreeting } from './verbs-greeting.js';
import type { Greeting } from './verbs-greeting.js';

/** The delay before an unanswered handshake is repeated. It doubles each time, up to the maximum. */
const FIRST_MS = 20;
const MOST_MS = 1000;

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

interface Surroundings {
  readonly nodeId: number;
  readonly socket: LinkSocket;
  readonly frames: FrameMemory;
  readonly clock: Clock;
  readonly log: Logger;
  /** Called for each handshake from a neighbour. */
  reach(number: number, place: VerbsPlace): void;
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
  private waitMs = FIRST_MS;

  constructor(private readonly surroundings: Surroundings) {
    this.timer = surroundings.clock.timer(() => this.greetAgain());
    surroundings.socket.open((batch) => this.hear(batch));
  }

  /** Returns the peer numbers by node id. */
  setPeers(peers: readonly Peer[]): ReadonlyMap<number, number> {
    const before = new Map(this.neighbours.map((one) => [`${one.nodeId} ${one.address}`, one]));
    const taken = new Set(this.neighbours.map(({ number }) => number));
    this.neighbours = peers.map(
      ({ nodeId, address }) =>
        before.get(`${nodeId} ${address}`) ?? {
          ...{ nodeId, address, number: this.freeNumber(taken) },
          ...{ incarnation: 0n, knowsUs: false, wasWarned: false },
        },
    );
    this.surroundings.socket.setHosts(this.neighbours.map(({ address }) => ({ address, inAll: false })));
    this.greetAll();
    return new Map(this.neighbours.map(({ nodeId, number }) => [nodeId, number]));
  }

  /** Announces new queues; undefined if there are none. */
  announce(own: OwnPlace | undefined): void {
    this.own = own;
    for (const neighbour of this.neighbours) neighbour.knowsUs = false;
    this.greetAll();
  }

  close(): void {
    this.timer.stop();
    this.surroundings.socket.close();
  }

  /** A freed number is not reused soon, because its former owner may still use it. */
  private freeNumber(taken: Set<number>): number {
    do this.lastNumber = (this.lastNumber + 1) % VERBS_PEERS_MOST;
    while (taken.has(this.lastNumber));
    taken.add(this.lastNumber);
    return this.lastNumber;
  }

  private greetAll(): void {
    this.waitMs = FIRST_MS;
    this.greetAgain();
  }

  private greetAgain(): void {
    this.timer.stop();
    const strangers = this.neighbours.filter(({ knowsUs }) => !knowsUs);
    if (this.own === undefined || strangers.length === 0) return;
    for (const neighbour of strangers) this.greet(neighbour);
    this.surroundings.socket.flush();
    this.timer.start(this.waitMs);
    this.waitMs = Math.min(2 * this.waitMs, MOST_MS);
  }

  private greet(neighbour: Neighbour): void {
    const { own } = this;
    const { nodeId, frames, socket } = this.surroundings;
    // If no frame is free, the retry timer repeats the handshake.
    const frame = own === undefined ? -1 : frames.allocate(GREETING_BYTES);
    if (own === undefined || frame < 0) return;
    const place = { ...own.place, number: neighbour.number };
    const greeting = { ...own, nodeId, heard: neighbour.incarnation, place };
    writeGreeting(greeting, new DataView(frames.bytes.buffer, frames.offsetOf(frame), GREETING_BYTES));
    socket.queue(0, frame, 0, GREETING_BYTES, this.neighbours.indexOf(neighbour));
    socket.flush();
    frames.release(frame);
  }

  private hear(batch: PacketBatch): void {
    const { frames } = this.surroundings;
    for (let i = 0; i < batch.count; i++) {
      const frame = batch.frames[i]!;
      const neighbour = this.neighbours[batch.sources[i]!];
      const greeting = readGreeting(new DataView(frames.bytes.buffer, frames.offsetOf(frame), batch.lengths[i]!));
      frames.release(frame);
      if (neighbour !== undefined) this.take(neighbour, greeting);
    }
  }

  private take(neighbour: Neighbour, greeting: Greeting | undefined): void {
    const why = this.doubtOf(neighbour, greeting);
    if (greeting === undefined || why !== undefined) {
      if (!neighbour.wasWarned)
        this.surroundings.log.log('warning', `node ${neighbour.nodeId} (${neighbour.address}) ${why}`);
      neighbour.wasWarned = true;
      return;
    }
    const isNew = greeting.incarnation !== neighbour.incarnation;
    neighbour.incarnation = greeting.incarnation;
    neighbour.knowsUs = greeting.heard === this.own?.incarnation;
    neighbour.wasWarned = false;
    this.surroundings.reach(neighbour.number, greeting.place);
    // The neighbour repeats its handshake until it is answered.
    if (isNew || !neighbour.knowsUs) this.greet(neighbour);
  }

  private doubtOf({ nodeId }: Neighbour, greeting: Greeting | undefined): string | undefined {
    if (greeting === undefined) return 'does not speak RDMA here: set "transport: iba" on every node';
    if (greeting.nodeId !== nodeId)
      return `says that it is node ${greeting.nodeId}: give the nodelist the same nodes and addresses everywhere`;
    if (this.own !== undefined && greeting.isEthernet !== this.own.isEthernet)
      return `is on ${greeting.isEthernet ? 'Ethernet' : 'InfiniBand'} and this node is not: give both addresses of one network`;
    return undefined;
  }
}

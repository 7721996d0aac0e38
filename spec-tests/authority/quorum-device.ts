import type { RingId } from '../../core/base/ring.js';
import { VotequorumClient } from '../../core/client/votequorum/client.js';
import type { SimulatedCluster } from '../../core/sim/cluster.js';

/** `quorum.device.timeout`, scaled like the simulated ring's timeouts. The heartbeat and the poll interval follow from it. */
export const DEVICE_TIMEOUT_MS = 3000;
const HEARTBEAT_MS = 0.8 * DEVICE_TIMEOUT_MS;
const STEP_MS = 50;
const RECONNECT_MS = 300;

interface Ring {
  readonly ringId: RingId;
  readonly members: readonly number[];
}

/** corosync-qdevice on one node. */
interface Client {
  ring: Ring | undefined;
  quorate: boolean;
  session: Session | undefined;
  connectsAt: number;
  /** Undefined while it waits for the server, and does not poll. */
  vote: boolean | undefined;
  polledAt: number;
  poll(): void;
}

/** A connection, as corosync-qnetd sees it. */
interface Session {
  ring: Ring;
  heartbeatAt: number;
  answer: boolean | undefined;
  /** With `lms`, a question that cannot be answered yet is repeated by a timer of its own. */
  asksAt: number;
}

/**
 * A model of corosync-qnetd and its clients. The server remembers nothing of a client that it has dropped, the two ends of a connection
 * notice its loss at different times, and with `lms` and `wait_for_all` a client reconnects without ever withdrawing its vote.
 */
export class QuorumDevice {
  /** The nodes that cannot reach the server. */
  readonly unreachable = new Set<number>();
  private readonly clients = new Map<number, Client>();
  private readonly sessions = new Map<number, Session>();

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly nodeCount: number,
    private readonly algorithm: 'ffsplit' | 'lms',
    private readonly waitsForAll: boolean,
  ) {
    const timer = cluster.program(1).clock.timer(() => {
      timer.start(STEP_MS);
      for (const [node, client] of this.clients) this.stepClient(node, client);
      this.stepServer();
    });
    timer.start(STEP_MS);
  }

  /** Starts the node's client, or restarts it. */
  async start(node: number): Promise<void> {
    const program = this.cluster.program(node);
    this.stop(node);
    const votequorum = new VotequorumClient(await program.connect('votequorum'), { clock: program.clock });
    const device = await votequorum.registerQdevice('Qdevice');
    const client: Client = {
      ...{ ring: undefined, quorate: false, session: undefined, connectsAt: 0, vote: undefined, polledAt: 0 },
      poll: () => {
        client.polledAt = this.cluster.now;
        if (client.vote !== undefined) device.poll(client.ring!.ringId, client.vote).catch(() => undefined);
      },
    };
    this.clients.set(node, client);
    for await (const event of await votequorum.track()) {
      if (this.clients.get(node) !== client) return program.kill();
      if (event.kind === 'quorum') client.quorate = event.quorate;
      if (event.kind !== 'nodes') continue;
      client.ring = event;
      if (client.session !== undefined) client.vote = undefined;
      else if (client.vote !== undefined) cast(client, false);
    }
  }

  stop(node: number): void {
    this.clients.delete(node);
    if (!this.unreachable.has(node)) this.sessions.delete(node);
  }

  private stepClient(node: number, client: Client): void {
    const { now } = this.cluster;
    const { session, ring } = client;
    const keepsVote = this.algorithm === 'lms' && this.waitsForAll && client.quorate;
    const isReachable = !this.unreachable.has(node);
    if (ring === undefined) return;
    if (now >= client.polledAt + DEVICE_TIMEOUT_MS / 2) client.poll();
    if (session === undefined) {
      if (!isReachable || now < client.connectsAt || this.sessions.has(node)) return;
      this.sessions.set(node, (client.session = { ring, heartbeatAt: now, answer: undefined, asksAt: now }));
    } else if (isReachable && this.sessions.get(node) === session) {
      if (now >= session.heartbeatAt + HEARTBEAT_MS) session.heartbeatAt = now;
      if (session.ring !== ring) Object.assign(session, { ring, answer: undefined, asksAt: now });
    } else if (isReachable || (!keepsVote && now >= session.heartbeatAt + 2 * HEARTBEAT_MS)) {
      client.session = undefined;
      client.connectsAt = now + RECONNECT_MS;
      if (!keepsVote) cast(client, false);
    }
  }

  private stepServer(): void {
    const { sessions, cluster } = this;
    for (const [node, { heartbeatAt }] of sessions)
      if (cluster.now >= heartbeatAt + 1.5 * HEARTBEAT_MS) sessions.delete(node);
    const rings = [...sessions.values()].map(({ ring }) => ring);
    const isStable = rings.every((ring) =>
      ring.members.every((node) => isSame(sessions.get(node)?.ring ?? ring, ring)),
    );
    const [best] = rings.sort((a, b) => b.members.length - a.members.length || a.members[0]! - b.members[0]!);
    if (this.algorithm === 'lms') {
      for (const [node, session] of sessions) {
        if (session.answer !== undefined || cluster.now < session.asksAt) continue;
        session.asksAt = cluster.now + HEARTBEAT_MS / 4;
        if (isStable) this.answer(node, isSame(session.ring, best!));
      }
    } else if (isStable) {
      const winners = best !== undefined && 2 * best.members.length >= this.nodeCount ? best.members : [];
      const losers = [...sessions.keys()].filter((node) => !winners.includes(node));
      if (losers.map((node) => this.answer(node, false)).includes(false)) return;
      for (const node of winners) if (sessions.has(node)) this.answer(node, true);
    }
  }

  /** Returns whether the client has the answer. */
  private answer(node: number, vote: boolean): boolean {
    const session = this.sessions.get(node)!;
    const client = this.clients.get(node);
    if (session.answer === vote) return true;
    if (this.unreachable.has(node) || client?.session !== session) return false;
    cast(client, (session.answer = vote));
    return true;
  }
}

function cast(client: Client, vote: boolean): void {
  client.vote = vote;
  client.poll();
}

function isSame({ ringId: a }: Ring, { ringId: b }: Ring): boolean {
  return a.seq === b.seq && a.representative === b.representative;
}

import type { RingId } from '../../../../core/base/ring.js';
import { VotequorumClient } from '../../../../core/services/votequorum/client/client.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';

/** `quorum.device.timeout`, scaled like the simulated ring's timeouts. The heartbeat and the poll interval follow from it. */
export const DEVICE_TIMEOUT_MS = 3000;
const HEARTBEAT_MS = 0.8 * DEVICE_TIMEOUT_MS;
const STEP_MS = 50;
const RECONNECT_MS = 300;
/** systemd restarts a client that has failed. */
const RESTART_MS = 1000;

interface Ring {
  readonly ringId: RingId;
  readonly members: readonly number[];
}

/** corosync-qdevice on one node. */
interface Client {
  ring: Ring | undefined;
  quorate: boolean;
  /** With `lms`, each notice of quorum is a new question to the server. */
  hasQuestion?: boolean;
  session: Session | undefined;
  connectsAt: number;
  /** Undefined while it waits for the server, and does not poll. */
  vote: boolean | undefined;
  polledAt: number;
  /** It runs its heuristics after a ring change, and tells the server of the ring only then. */
  pausedUntil: number;
  poll(): void;
}

/** A connection, as corosync-qnetd sees it. */
interface Session {
  ring: Ring;
  heartbeatAt: number;
  answer: boolean | undefined;
  /** With `lms`, a question that cannot be answered yet is repeated by a timer of its own. */
  asksAt: number;
  /** With `lms`: the last decision. A client without one is new, and is refused while another ring has the vote. */
  result?: 'granted' | 'refused' | 'wait';
}

/**
 * A model of corosync-qnetd and its clients. The server remembers nothing of a client that it has dropped, the two ends of a connection
 * notice its loss at different times, and with `lms` and `wait_for_all` a client reconnects without ever withdrawing its vote.
 * A client confirms an answer for an earlier ring and ignores it. With `ffsplit` it exits unless each node, and the device, has one vote.
 *
 * The ring with more connected clients wins. At a tie, `ffsplit` keeps the active side, and otherwise the lowest node decides.
 */
export class QuorumDevice {
  /** The nodes that cannot reach the server. */
  readonly unreachable = new Set<number>();
  /** By node: the duration of its heuristics. */
  readonly heuristicsMs = new Map<number, number>();
  /** Why clients have exited. */
  readonly exits: string[] = [];
  private readonly clients = new Map<number, Client>();
  private readonly sessions = new Map<number, Session>();
  /** With `ffsplit`: the members of the ring that was chosen last. */
  private active: readonly number[] = [];

  constructor(
    private readonly cluster: SimulatedCluster,
    /** The length of the nodelist. */
    public nodeCount: number,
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
      ring: undefined,
      quorate: false,
      session: undefined,
      vote: undefined,
      polledAt: 0,
      connectsAt: this.cluster.now,
      pausedUntil: 0,
      poll: () => {
        client.polledAt = this.cluster.now;
        if (client.vote !== undefined) device.poll(client.ring!.ringId, client.vote).catch(() => undefined);
      },
    };
    this.clients.set(node, client);
    const exitsForVotes = async (): Promise<boolean> => {
      const problem = await this.checkVotes(node, votequorum);
      if (problem === undefined) return false;
      this.exits.push(`corosync-qdevice exits on node ${node}: ${problem}`);
      this.stop(node);
      await device.unregister();
      await new Promise<void>((resolve) => program.clock.timer(resolve).start(RESTART_MS));
      program.kill();
      if (!this.clients.has(node)) await this.start(node);
      return true;
    };
    if (await exitsForVotes()) return;
    let listed = this.nodelist(node);
    for await (const event of await votequorum.track()) {
      if (this.clients.get(node) !== client) return program.kill();
      if (event.kind === 'quorum')
        Object.assign(client, { quorate: event.quorate, hasQuestion: this.algorithm === 'lms' });
      if (event.kind !== 'nodes') {
        const isReconfigured = event.kind !== 'quorum' || listed !== this.nodelist(node);
        listed = this.nodelist(node);
        if (isReconfigured && (await exitsForVotes())) return;
        continue;
      }
      client.ring = event;
      client.pausedUntil = this.cluster.now + (this.heuristicsMs.get(node) ?? 0);
      if (client.session !== undefined) client.vote = undefined;
      else if (client.vote !== undefined) cast(client, false);
    }
  }

  stop(node: number): void {
    this.clients.delete(node);
    if (!this.unreachable.has(node)) this.sessions.delete(node);
  }

  membersSeenBy(node: number): readonly number[] | undefined {
    return this.clients.get(node)?.ring?.members;
  }

  private nodelist(node: number): ReadonlyMap<number, number> {
    return this.cluster.node(node).host.service('votequorum')!.engine.quorumRules!().votes;
  }

  /** Nodes that votequorum has never seen are not checked. */
  private async checkVotes(node: number, votequorum: VotequorumClient): Promise<string | undefined> {
    if (this.algorithm !== 'ffsplit') return undefined;
    for (const listed of this.nodelist(node).keys()) {
      const info = await votequorum.info(listed).catch(() => undefined);
      if (info === undefined) continue;
      if (info.votes !== 1) return `node ${listed} has ${info.votes} votes`;
      if (info.qdevice && info.qdevice.votes !== 1) return `the device has ${info.qdevice.votes} votes`;
    }
    return undefined;
  }

  private stepClient(node: number, client: Client): void {
    const { now } = this.cluster;
    const { session, ring } = client;
    const keepsVote = this.algorithm === 'lms' && this.waitsForAll && client.quorate;
    const isReachable = !this.unreachable.has(node);
    if (ring === undefined) return;
    if (now >= client.polledAt + DEVICE_TIMEOUT_MS / 2) client.poll();
    if (session === undefined) {
      // An attempt to connect that times out ends like a lost connection.
      const hasTimedOut = !isReachable && now >= client.connectsAt + HEARTBEAT_MS;
      if (hasTimedOut && client.vote === undefined && !keepsVote) cast(client, false);
      if (!isReachable || now < client.connectsAt || this.sessions.has(node)) return;
      this.sessions.set(node, (client.session = { ring, heartbeatAt: now, answer: undefined, asksAt: now }));
    } else if (isReachable && this.sessions.get(node) === session) {
      if (now >= session.heartbeatAt + HEARTBEAT_MS) session.heartbeatAt = now;
      if ((session.ring === ring && !client.hasQuestion) || now < client.pausedUntil) return;
      client.hasQuestion = false;
      Object.assign(session, { ring, answer: undefined, asksAt: now });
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
    if (this.algorithm === 'ffsplit') this.decideFfsplit();
    else for (const [node, session] of sessions) this.decideLms(node, session);
  }

  /** Decides for all clients at once, and grants the vote only after the losers have confirmed its loss. */
  private decideFfsplit(): void {
    const { sessions, nodeCount } = this;
    const rings = [...sessions.values()].map(({ ring }) => ring);
    if (rings.some((ring) => ring.members.some((node) => !isSame(sessions.get(node)?.ring ?? ring, ring)))) return;
    const candidates = [...sessions].filter(([, { ring }]) => 2 * ring.members.length >= nodeCount);
    const [best] = candidates.sort(
      ([nodeA, { ring: a }], [nodeB, { ring: b }]) =>
        this.clientsOn(b) - this.clientsOn(a) ||
        Number(this.active.includes(nodeB)) - Number(this.active.includes(nodeA)) ||
        a.members[0]! - b.members[0]!,
    );
    const winners = (this.active = best?.[1].ring.members ?? []);
    const losers = [...sessions.keys()].filter((node) => !winners.includes(node));
    if (losers.map((node) => this.answer(node, false)).includes(false)) return;
    for (const node of winners) if (sessions.has(node)) this.answer(node, true);
  }

  /** Answers one client's question. The server never takes a vote back unasked. */
  private decideLms(node: number, session: Session): void {
    const { now } = this.cluster;
    if (session.answer !== undefined || now < session.asksAt) return;
    session.asksAt = now + HEARTBEAT_MS / 4;
    const all = [...this.sessions];
    const rivals = all.filter(([, { ring }]) => !isSame(ring, session.ring));
    if (rivals.some(([other, { ring }]) => session.ring.members.includes(other) || ring.members.includes(node))) {
      session.result = 'wait';
    } else if (session.result === undefined && rivals.some(([, { result }]) => result === 'granted')) {
      this.answer(node, false);
    } else {
      const [best] = all.sort(
        ([nodeA, a], [nodeB, b]) => this.clientsOn(b.ring) - this.clientsOn(a.ring) || nodeA - nodeB,
      );
      session.result = isSame(session.ring, best![1].ring) ? 'granted' : 'refused';
      this.answer(node, session.result === 'granted');
    }
  }

  private clientsOn(ring: Ring): number {
    return [...this.sessions.values()].filter((session) => isSame(session.ring, ring)).length;
  }

  /** Returns whether the client has the answer. */
  private answer(node: number, vote: boolean): boolean {
    const session = this.sessions.get(node)!;
    const client = this.clients.get(node);
    if (session.answer === vote) return true;
    if (this.unreachable.has(node) || client?.session !== session) return false;
    session.answer = vote;
    if (session.ring === client.ring) cast(client, vote);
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

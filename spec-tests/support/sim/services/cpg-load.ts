import { CsError } from '../../../../core/base/errors.js';
import { MessageView } from '../../../../core/base/message-view.js';
import { cpgPlugin } from '../../../../core/services/cpg/index.js';
import { CpgClient, type CpgEvent } from '../../../../core/services/cpg/client/client.js';
import type { ServiceTraffic } from '../plan.js';
import { decodeProbeMessage, encodeProbeMessage } from '../probe-message.js';
import { CpgLog, memberName, membersText, sessionName, type Segment, type GroupSession } from './cpg-log.js';
import { cpgProperties } from './cpg-properties.js';
import type { ServiceLife, ServiceLog, ServiceUsers, SimService } from './service-load.js';

const GROUPS = 3;
const BURST = 10;
const PROBLEM = 'cpg: clients are served';

/** Closed process groups: clients join, leave, send and disconnect. */
export const cpgService: SimService = {
  name: 'cpg',
  plugins: () => [cpgPlugin()],
  begin: (log) => {
    const cpg = new CpgLog();
    return {
      users: (life, traffic) => new CpgUsers(life, traffic, log, cpg),
      properties: cpgProperties(cpg, log),
    };
  },
};

class CpgUsers implements ServiceUsers {
  private readonly clients: (Member | undefined)[];

  constructor(
    private readonly life: ServiceLife,
    private readonly traffic: ServiceTraffic,
    private readonly log: ServiceLog,
    private readonly cpg: CpgLog,
  ) {
    this.clients = Array.from({ length: traffic.clients }, () => undefined);
  }

  get pending(): number {
    return this.clients.reduce((sum, client) => sum + (client?.pending ?? 0), 0);
  }

  act(): void {
    const { random } = this.life;
    const slot = random.below(this.clients.length);
    const client = this.clients[slot];
    if (client === undefined || client.ended) this.clients[slot] = this.connect();
    else client.act();
  }

  /** Returns undefined while the service accepts no clients. */
  private connect(): Member | undefined {
    const { node, clock } = this.life;
    try {
      const connection = node.connect('cpg');
      const pid = ++this.cpg.lastPid;
      const client = new CpgClient(connection, { pid, clock, ringAtJoin: true });
      return new Member(client, pid, this.life, this.traffic, this.log, this.cpg);
    } catch (error) {
      if (error instanceof CsError) return undefined;
      throw error;
    }
  }
}

/** A client that is in a group most of the time. */
class Member {
  pending = 0;
  /** The client or the service has closed the connection. */
  ended = false;
  private session: GroupSession | undefined;
  private ring = '';
  private busy = false;

  constructor(
    private readonly client: CpgClient,
    private readonly pid: number,
    private readonly life: ServiceLife,
    private readonly traffic: ServiceTraffic,
    private readonly log: ServiceLog,
    private readonly cpg: CpgLog,
  ) {
    client.listen((event) => this.happened(event));
    this.join();
  }

  act(): void {
    if (this.busy) return;
    if (this.session === undefined) return;
    switch (this.life.random.weighted({ send: 70, burst: 10, leave: 10, close: 10 })) {
      case 'send':
        this.send();
        return;
      case 'burst':
        for (let i = 0; i < BURST; i++) this.send();
        return;
      case 'leave':
        this.leave(this.session);
        return;
      default:
        this.session.over = true;
        this.ended = true;
        this.client.close();
    }
  }

  private join(): void {
    const group = `group ${this.life.random.below(GROUPS)}`;
    this.busy = true;
    this.session = {
      process: this.life.process,
      pid: this.pid,
      group,
      segments: [],
      members: '',
      over: false,
    };
    this.follow(this.client.join(group), 'join', () => (this.busy = false));
  }

  /** A connection joins only once; the next join uses a new one. */
  private leave(session: GroupSession): void {
    this.busy = true;
    session.over = true;
    this.follow(this.client.leave(), 'leave', () => {
      this.busy = false;
      this.session = undefined;
      this.checkLeave(session);
      this.ended = true;
      this.client.close();
    });
  }

  /** Messages sent before a leave must be delivered before it. */
  private checkLeave(session: GroupSession): void {
    const seen = new Set(session.segments.flatMap((segment) => segment.seen.map(({ message }) => message)));
    const lost = this.cpg.messages.find((sent) => sent.session === session && sent.accepted && !seen.has(sent.index));
    if (lost !== undefined) this.problem(`left before its own message ${lost.index} was delivered`);
  }

  private send(): void {
    const { random } = this.life;
    const { leastBytes, mostBytes, safe } = this.traffic;
    const bytes = random.between(leastBytes, mostBytes);
    const index = this.cpg.messages.length;
    const message = { index, at: this.log.now, session: this.session!, accepted: false, bytes };
    this.cpg.messages.push(message);
    const content = new Uint8Array(bytes);
    encodeProbeMessage(content, index, this.pid);
    this.follow(this.client.multicast(content, { safe: random.chance(safe) }), 'multicast', () => {
      message.accepted = true;
    });
  }

  /** Tracks a call. An error while the node and the connection are alive is a violation. */
  private follow(work: Promise<unknown>, what: string, done: () => void): void {
    const { waiting } = this.cpg;
    const entry = { session: this.session!, what, at: this.log.now };
    this.pending++;
    waiting.add(entry);
    const settled = (): void => {
      this.pending--;
      waiting.delete(entry);
    };
    work.then(
      () => {
        settled();
        done();
      },
      (error: Error) => {
        settled();
        if (this.ended || !this.log.isAlive(this.life.process.index)) return;
        this.ended = true;
        if (this.session !== undefined) this.session.over = true;
        if (this.life.node.state !== 'left') this.problem(`cannot ${what}: ${error.message}`);
      },
    );
  }

  private happened(event: CpgEvent): void {
    const { log, life } = this;
    if (event.kind === 'ring') {
      this.ringChanged(log.ringName(event.ringId));
      return;
    }
    const { session } = this;
    if (session === undefined) {
      this.problem(`has a ${event.kind} event in no group`);
      return;
    }
    if (event.kind === 'membership') {
      const members = membersText(event.members);
      if (session.segments.length === 0) this.begin(session, event.joined.map(memberName));
      session.members = members;
      const reasons = (changes: typeof event.joined): string =>
        changes.map((change) => `${memberName(change)} (${change.reason})`).join(' ');
      const text = `members ${members}; joined: ${reasons(event.joined)}; left: ${reasons(event.left)}`;
      this.see(session, text, -1);
      return;
    }
    const found = decodeProbeMessage(MessageView.over(event.data), 0);
    const sent = found && this.cpg.messages[found.message];
    if (found === undefined || sent === undefined || found.damage !== undefined) {
      this.problem(`received a message that was never sent: ${found?.damage ?? `${event.data.length} bytes`}`);
      return;
    }
    const sender = memberName(event.sender);
    if (sender !== memberName({ nodeId: sent.session.process.nodeId, pid: sent.session.pid })) {
      this.problem(`received message ${found.message} of ${sessionName(sent.session)} as from ${sender}`);
    }
    if (sent.session.group !== session.group) {
      this.problem(`received message ${found.message}, which was sent to ${sent.session.group}`);
    }
    if (session.segments.length === 0) {
      this.problem(`received message ${found.message} before its own join`);
      return;
    }
    this.see(session, `message ${found.message}`, found.message);
    log.saw(life.process.index, `${this.pid} ${found.message}`);
  }

  /** A member's first event must be its own join. */
  private begin(session: GroupSession, joined: readonly string[]): void {
    const own = memberName({ nodeId: this.life.process.nodeId, pid: this.pid });
    if (!joined.includes(own)) this.problem(`was first notified of ${joined.join(' ')} instead of its own join`);
    this.cpg.sessions.push(session);
    session.segments.push({ ring: this.ring, joined: true, seen: [], next: undefined });
  }

  private see(session: GroupSession, text: string, message: number): void {
    session.segments.at(-1)!.seen.push({ at: this.log.now, text, message });
    if (message < 0) this.log.saw(this.life.process.index, `${this.pid} ${text}`);
  }

  /** The ring current at the join is reported after the join, like a ring change. */
  private ringChanged(ring: string): void {
    if (ring === this.ring) return;
    const before = this.ring;
    this.ring = ring;
    const segments = this.session?.segments;
    const last = segments?.at(-1);
    if (segments === undefined || last === undefined) return;
    const isFirst = before === '';
    if (isFirst) segments[segments.length - 1] = { ...last, ring } satisfies Segment;
    else {
      last.next = ring;
      segments.push({ ring, joined: false, seen: [], next: undefined });
    }
  }

  private problem(text: string): void {
    const name =
      this.session === undefined ? `client ${this.life.process.nodeId}/${this.pid}` : sessionName(this.session);
    this.log.problem(PROBLEM, `${name} ${text}`);
  }
}

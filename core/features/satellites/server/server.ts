import { sameBytes } from '../../../base/bytes.js';
import type { Cipher } from '../../../base/cipher.js';
import type { Clock, Timer } from '../../../base/clock.js';
import { CsErrorCode } from '../../../base/errors.js';
import { MalformedMessage, type MessageView } from '../../../base/message-view.js';
import { isAmong } from '../../../base/node-ids.js';
import type { StreamAddress, StreamListener, Streams, StreamServer } from '../../../base/streams.js';
import type { Writer } from '../../../base/writer.js';
import {
  EntryType,
  EntryWriter,
  MOVING_MS,
  MoveReason,
  UNIT_HEAD,
  entriesOf,
  type Entry,
  type KeyChange,
} from '../link/entries.js';
import { Answer, Wish, isTaken, type Hello, type ParentInfo, type Welcome } from '../link/handshake.js';
import { leastLoaded } from '../link/parent-choice.js';
import { TUNNEL_WINDOW, readTunnel, weightOf, writeTunnel, type TunnelEntry } from '../link/tunnel-entries.js';
import { beginOf, isNowhere } from '../../../replication/order-log/place.js';
import { Batches } from './batches.js';
import { Feed } from './feed.js';
import { Acceptor } from './acceptor.js';
import { mustWaitFor } from './id-holders.js';
import { LinkBacklogs } from './link-backlogs.js';
import { OrderFeed } from './order-feed.js';
import {
  isNewer,
  type ClusterStatus,
  type Holder,
  type LinkName,
  type LinkTimes,
  type ServerOrder,
  type ServerReport,
  type ServerRules,
} from './messages.js';
import { Unit, timeKeys, writeMove } from './news.js';
import { indexed } from './order-reader.js';
import type { SatelliteLink } from './satellite-link.js';

/** Retry interval when the address cannot be bound. */
const LISTEN_RETRY_MS = 5000;
/** Minimum time between two rounds of updates. Changes in between are sent together. */
const ROUND_MS = 2;
const MAX_MISSED_BEATS = 3;
/** Bytes of the total order that are retained for slow or reconnecting satellites. */
const DEFAULT_TAIL = 64 << 20;
/** Rotation interval of the feed key. */
const REKEY_MS = 3_600_000;
/** Satellites that fail over are accepted up to this multiple of the limit. */
const FAILOVER_FACTOR = 1.2;
/** A parent refuses new satellites when it exceeds the mean load both by this factor and by this count. */
const OVERLOAD_FACTOR = 1.2;
const MIN_OVERLOAD_COUNT = 10;
/** Unanswered queries per satellite. */
const MAX_QUESTIONS = 4;

export interface ServerOptions {
  readonly clock: Clock;
  readonly cipher: Cipher;
  readonly streams: Streams;
  /** The parent's node id. */
  readonly nodeId: number;
  readonly listen: StreamAddress;
  readonly rules: ServerRules;
  readonly report: (report: ServerReport) => void;
  /** Called when the server has closed, along with all its links. */
  readonly closed?: () => void;
}

/**
 * The parent's end of the links: admits satellites, sends them updates and detects their failure. It learns about the ring only
 * through `order`, so it can run on its own thread.
 */
export class SatelliteServer {
  readonly links = new Map<number, SatelliteLink>();
  private readonly acceptor: Acceptor;
  private readonly feed: Feed;
  private readonly groups: OrderFeed;
  private readonly backlogs: LinkBacklogs;
  private readonly keys = new Map<string, KeyChange>();
  /** The newest known run of each satellite that has moved to another parent. */
  private readonly newest = new Map<number, number>();
  private readonly holders = new Map<number, Holder>();
  private rules: ServerRules;
  private status: ClusterStatus | undefined;
  /** An inquorate state that is withheld until satellites have had time to find a quorate parent. */
  private held: ClusterStatus | undefined;
  private parents: readonly ParentInfo[] = [];
  private times: LinkTimes = { tokenMs: 1000, beatMs: 1000, leaseMs: 3000, goneMs: 4500 };
  private servesUntil = -Infinity;
  private changed = new Map<string, KeyChange>();
  private isStatusPending = false;
  /** Earliest start of the next round. */
  private roundFrom = -Infinity;
  private server: StreamServer | undefined;
  private leaving = false;
  private readonly round: Timer;
  private readonly heartbeatTimer: Timer;
  private readonly moving: Timer;
  private readonly rekey: Timer;
  private keyChangedAt = -Infinity;
  private readonly listenTimer: Timer;

  constructor(private readonly options: ServerOptions) {
    const { clock, cipher } = options;
    this.rules = options.rules;
    this.feed = new Feed(cipher, () => new Unit(this.status!));
    const { tail = DEFAULT_TAIL } = options.rules;
    this.groups = new OrderFeed(tail, this.feed);
    this.backlogs = new LinkBacklogs(clock, tail, (nodeId, level) =>
      options.report({ kind: 'backlog', nodeId, level }),
    );
    this.acceptor = new Acceptor({
      clock,
      cipher,
      rules: () => this.rules,
      answer: (nodeId, hello, address) => this.welcome(nodeId, hello, address),
      begun: (link, frame) => this.begun(link, frame),
      warn: (text) => this.log('warning', text),
    });
    this.round = clock.timer(() => this.sendRound());
    this.heartbeatTimer = clock.timer(() => this.checkHeartbeats());
    this.moving = clock.timer(() => this.movingOver());
    this.rekey = clock.timer(() => this.changeKey());
    this.listenTimer = clock.timer(() => this.listen());
  }

  /** Starts the server. The engine answers the `ready` report with the current state. */
  open(): void {
    this.options.report({ kind: 'ready' });
    this.heartbeatTimer.start(this.times.beatMs);
    this.rekey.start(REKEY_MS);
    this.listen();
  }

  close(): void {
    for (const timer of [this.round, this.heartbeatTimer, this.moving, this.rekey, this.listenTimer]) timer.stop();
    this.server?.close();
    for (const { stream } of this.links.values()) stream.close();
    this.links.clear();
    this.backlogs.stop();
    this.options.closed?.();
  }

  /** The new rules also apply to satellites that are already linked. */
  setRules(rules: ServerRules): void {
    this.rules = rules;
    for (const link of [...this.links.values()]) {
      const why = this.revocationOf(link);
      if (why !== undefined) this.end(link, why);
    }
    // Satellites that are refused now, connected or not, may know the old key.
    this.changeKey();
  }

  order(order: ServerOrder): void {
    switch (order.kind) {
      case 'pulse':
        this.servesUntil = order.serves ? this.options.clock.now() + this.times.tokenMs / 2 : -Infinity;
        return;
      case 'status':
        return this.statusChanged(order.status);
      case 'keys':
        return this.keysChanged(order.news, order.isFull);
      case 'times':
        // Satellites need time to adopt a shorter interval.
        if (order.times.beatMs < this.times.beatMs) this.heartbeatTimer.start(MAX_MISSED_BEATS * order.times.beatMs);
        this.times = order.times;
        return this.keysChanged(timeKeys(order.times), false);
      case 'parents':
        this.parents = order.parents;
        return;
      case 'ordered':
        this.groups.log.add(indexed(order.chunk));
        this.startRound();
        return;
      case 'passed':
        return this.groups.log.passed(order.place);
      case 'taken':
        return this.send(this.find(order.link), EntryType.TAKEN, (body) => body.u32(order.number).u32(order.opening));
      case 'refused':
        return this.send(this.find(order.link), EntryType.REFUSED, (body) =>
          body.u32(order.number).put(encoder.encode(order.why)),
        );
      case 'givenUp':
        return this.send(this.find(order.link), EntryType.GIVEN_UP, () => undefined);
      case 'attached': {
        const link = this.find(order.link);
        if (link !== undefined) link.attached = true;
        return;
      }
      case 'displaced': {
        const link = this.find(order.link);
        if (link !== undefined) link.leaseFrom = this.options.clock.now() + this.times.goneMs;
        return;
      }
      case 'holder':
        this.holders.set(order.nodeId, order.holder);
        return;
      case 'move':
        for (const { satellite, to } of order.moves) {
          const address = this.parents.find(({ nodeId }) => nodeId === to)?.address;
          this.send(this.links.get(satellite), EntryType.MOVE, (body) =>
            writeMove(body, MoveReason.ASKED, to, address),
          );
        }
        return;
      case 'superseded':
        return this.superseded(order.nodeId, order.by);
      case 'forgotten':
        this.newest.delete(order.nodeId);
        this.holders.delete(order.nodeId);
        return;
      case 'answer':
        return this.answerQuestion(order);
      case 'tunnel':
        return this.sendToProgram(order.link, order.entry);
      case 'leave':
        if (this.leaving) return;
        this.leaving = true;
        this.server?.close();
        this.move(MoveReason.LEAVING);
        this.moving.start(this.links.size > 0 ? MOVING_MS : 0);
    }
  }

  private listen(): void {
    const { streams, listen } = this.options;
    this.server = streams.listen(
      listen,
      (stream) => this.acceptor.taken(stream),
      (why) => {
        this.log('error', `satellites cannot connect to ${listen.host} port ${listen.port}: ${why}; retrying`);
        this.server?.close();
        this.listenTimer.start(LISTEN_RETRY_MS);
      },
    );
  }

  private isAllowed(nodeId: number): boolean {
    const { nodeIds, refused } = this.rules;
    return isAmong(nodeIds, nodeId) && !isAmong(refused, nodeId);
  }

  private revocationOf({ id, master }: SatelliteLink): string | undefined {
    if (!this.isAllowed(id.nodeId)) return 'it is refused now';
    const hasKey = [this.rules.master, this.rules.secondMaster].some((key) => key && sameBytes(key, master));
    return hasKey ? undefined : 'its master key is no longer configured';
  }

  private welcome(nodeId: number, hello: Hello, address: string): Welcome {
    const { parents } = this;
    const { nodeId: parent } = this.options;
    const answer = this.decide(nodeId, hello, address);
    // The ring counts a satellite up to a second later. Those that start meanwhile must not all choose the same parent.
    if (isTaken(answer) && isNowhere(hello.place)) {
      const chosen = leastLoaded(parents, parent);
      this.parents = parents.map((one) => (one === chosen ? { ...one, satellites: one.satellites + 1 } : one));
    }
    return { answer, parent, parents };
  }

  private decide(nodeId: number, hello: Hello, address: string): Answer {
    const { run, link, wish, place, resumes } = hello;
    const here = this.links.get(nodeId);
    const newestRun = Math.max(here?.id.run ?? 0, this.newest.get(nodeId) ?? 0);
    if (!this.isAllowed(nodeId)) return Answer.REFUSED;
    const holder = here ? { run: here.id.run, address: here.stream.address, attached: true } : this.holders.get(nodeId);
    if (holder !== undefined && mustWaitFor(holder, hello, address)) {
      if (holder.attached) this.options.report({ kind: 'conflict', nodeId, address, holder: holder.address });
      return Answer.IN_USE;
    }
    if (run < newestRun || (here !== undefined && !isNewer({ run, link }, here.id))) return Answer.IN_USE;
    if (this.status === undefined || this.leaving) return Answer.NOT_QUORATE;
    if (wish !== Wish.ANY && !this.serves) return Answer.NOT_QUORATE;
    if (resumes && this.groups.log.place === undefined) return Answer.NOT_QUORATE;
    if (resumes && this.groups.log.find(place, nodeId) === undefined) return Answer.UNKNOWN_PLACE;
    const room = this.rules.limit * (isNowhere(place) ? 1 : FAILOVER_FACTOR);
    if (here === undefined && this.links.size >= room) return Answer.FULL;
    if (wish !== Wish.ANY && isNowhere(place) && this.isOverloaded) return Answer.FULL;
    return resumes ? Answer.RESUMED : Answer.FRESH;
  }

  /** Other parents have so many fewer satellites that a new one should go there. */
  private get isOverloaded(): boolean {
    const { parents } = this;
    const mean = parents.reduce((sum, { satellites }) => sum + satellites, 0) / Math.max(1, parents.length);
    return this.links.size > Math.max(OVERLOAD_FACTOR * mean, mean + MIN_OVERLOAD_COUNT);
  }

  /** A recent pulse reported the ring as operational and quorate. */
  private get serves(): boolean {
    return this.options.clock.now() < this.servesUntil;
  }

  private begun(link: SatelliteLink, frame: MessageView): StreamListener {
    const { id, name, stream, queue } = link;
    // The older of two links is obsolete, and its end need not be reported.
    const before = this.links.get(id.nodeId);
    // A reload may have changed the rules since the HELLO.
    if (this.revocationOf(link) !== undefined || (before !== undefined && isNewer(before.id, id))) {
      stream.close();
      return { received: () => undefined, ended: () => undefined };
    }
    if (before !== undefined) this.forget(before);
    this.links.set(id.nodeId, link);
    link.receivedAt = this.options.clock.now();
    // A restored snapshot breaks all links but keeps the feed's key, whose next nonces have been used already.
    if (link.receivedAt - this.keyChangedAt >= this.times.beatMs) this.changeKey();
    this.options.report({ kind: 'attach', link: id, name, address: stream.address, resumes: link.resumes });
    this.sendSnapshot(link);
    this.read(link, frame);
    const read = (): void => {
      while (this.links.get(id.nodeId) === link) {
        const next = link.reader.next();
        if (next === undefined) return;
        if (typeof next === 'string') return this.end(link, next);
        this.read(link, next);
      }
    };
    read();
    return {
      received: (bytes) => {
        queue.push(bytes);
        read();
      },
      drained: () => {
        if (this.links.get(id.nodeId) !== link) return;
        this.reportSent(link);
        if (!this.feed.readers.has(link)) this.sendSnapshot(link);
        this.sendOrdered(link);
      },
      ended: (why) => this.end(link, why),
    };
  }

  /** Sends a full snapshot. Later changes arrive through the feed. */
  private sendSnapshot(link: SatelliteLink): void {
    // Pending updates go out first, because the snapshot already contains them.
    this.sendUpdates();
    const unit = new Unit(this.status!).cluster().keys(this.keys.values(), true);
    this.feed.admit(link, unit);
  }

  private sendOrdered(link: SatelliteLink, batches?: Batches): void {
    if (this.groups.send(link, batches)) return this.backlogs.check(link);
    this.end(
      link,
      'the group messages that it needs are not available here: it reads too slowly, or sent messages in another partition',
    );
  }

  private read(link: SatelliteLink, frame: MessageView): void {
    link.receivedAt = this.options.clock.now();
    try {
      for (const entry of entriesOf(frame, 0)) this.take(link, entry);
    } catch (error) {
      if (!(error instanceof MalformedMessage)) throw error;
      this.end(link, `it sent a malformed message: ${error.message}`);
    }
  }

  private take(link: SatelliteLink, { type, fn, body }: Entry): void {
    if (type === EntryType.BEAT) {
      const renews = link.attached && this.serves && link.receivedAt >= link.leaseFrom;
      const clock = body.subarray(UNIT_HEAD, 8);
      this.reply(link, 0, renews ? CsErrorCode.OK : CsErrorCode.ERR_TRY_AGAIN, clock);
      if (link.stream.unsent === 0) this.groups.sendPlace(link);
    } else if (type === EntryType.SEND) {
      const [number, opening, isSafe] = [body.u32(0), body.u32(4), body.u32(8) !== 0];
      const message = body.copy(12, body.length - 12);
      this.options.report({ kind: 'send', link: link.id, number, opening, fn, isSafe, body: message });
    } else if (type === EntryType.TUNNEL_UP) {
      this.options.report({ kind: 'tunnel', link: link.id, entry: readTunnel(body) });
    } else if (type === EntryType.FOLLOW) {
      if (!this.groups.follow(link, body)) this.end(link, 'the group messages that it missed are no longer available');
    } else if (type === EntryType.ASK) {
      const call = body.u32(0);
      if (link.questions >= MAX_QUESTIONS) return this.reply(link, call, CsErrorCode.ERR_TRY_AGAIN, NOTHING);
      link.questions++;
      const rest = body.copy(5, body.length - 5);
      this.options.report({ kind: 'ask', link: link.id, call, question: body.u8(4), body: rest });
    } else if (type === EntryType.BYE) {
      this.end(link, 'it leaves the cluster', true);
    }
    // Unknown entry types come from a newer satellite and are ignored.
  }

  private reply(link: SatelliteLink, call: number, error: number, data: Uint8Array): void {
    this.send(link, EntryType.ANSWER, (body) => body.u32(call).u32(error).put(data));
  }

  /** Sends to a program that uses a service of this node. */
  private sendToProgram(id: LinkName, entry: TunnelEntry): void {
    const link = this.find(id);
    if (link === undefined) return;
    // Earlier group messages may be waiting for the next round.
    if (link.order?.isAtEnd === false) {
      this.sendUpdates();
      this.groups.send(link);
    }
    this.send(link, EntryType.TUNNEL_DOWN, (body) => writeTunnel(body, entry));
    link.tunnelWeight += weightOf(entry);
    this.reportSent(link);
  }

  /** Opens the engine's window again, unless the link is full. */
  private reportSent(link: SatelliteLink): void {
    if (link.tunnelWeight < TUNNEL_WINDOW / 4 || link.stream.unsent > TUNNEL_WINDOW / 2) return;
    const weight = link.tunnelWeight;
    link.tunnelWeight = 0;
    this.options.report({ kind: 'tunnelSent', link: link.id, weight });
  }

  private answerQuestion({ link: id, call, error, data }: ServerOrder & { readonly kind: 'answer' }): void {
    const link = this.find(id);
    if (link === undefined) return;
    link.questions--;
    this.reply(link, call, error, data);
  }

  /** Sends an entry to one satellite, if it is still linked. */
  private send(link: SatelliteLink | undefined, type: EntryType, write: (body: Writer) => void): void {
    if (this.status !== undefined) link?.sendBody(new EntryWriter(beginOf(this.status.ringId)).add(type, write).bytes);
  }

  private find({ nodeId, run, link: number }: LinkName): SatelliteLink | undefined {
    const link = this.links.get(nodeId);
    return link?.id.run === run && link.id.link === number ? link : undefined;
  }

  private superseded(nodeId: number, by: Omit<LinkName, 'nodeId'>): void {
    this.newest.set(nodeId, by.run);
    const link = this.links.get(nodeId);
    if (link !== undefined && isNewer(by, link.id)) this.forget(link);
  }

  private statusChanged(status: ClusterStatus): void {
    if (!status.quorum.quorate) this.servesUntil = -Infinity;
    const loses = this.status?.quorum.quorate === true && !status.quorum.quorate;
    if (loses && this.links.size > 0) {
      this.groups.isHeld = true;
      if (this.held === undefined) {
        this.move(MoveReason.QUORUM_LOST);
        this.moving.start(MOVING_MS);
      }
      this.held = status;
      return;
    }
    this.held = undefined;
    this.groups.isHeld = false;
    this.status = status;
    this.isStatusPending = true;
    this.startRound();
    this.options.report({ kind: 'settled', ringId: status.ringId });
  }

  private movingOver(): void {
    if (this.leaving) return this.close();
    const { held } = this;
    if (held === undefined) return;
    this.held = undefined;
    this.groups.isHeld = false;
    this.status = held;
    this.isStatusPending = true;
    this.sendUpdates();
    this.sendGroups();
    this.options.report({ kind: 'settled', ringId: held.ringId });
  }

  private move(reason: MoveReason): void {
    if (this.status !== undefined) this.feed.send(new Unit(this.status).move(reason));
  }

  private keysChanged(news: readonly KeyChange[], isFull: boolean): void {
    if (isFull) {
      const now = new Set(news.map(({ key }) => key));
      const gone = [...this.keys.values()].filter(({ key }) => !now.has(key) && !key.startsWith('satellites.'));
      news = [...gone.map(({ key, type }) => ({ key, type })), ...news];
    }
    for (const one of news) {
      if (one.value === undefined) this.keys.delete(one.key);
      else this.keys.set(one.key, one);
      this.changed.set(one.key, one);
    }
    this.startRound();
  }

  /** Changes that follow soon after a round are sent together. */
  private startRound(): void {
    if (this.round.running) return;
    this.round.start(Math.max(0, this.roundFrom - this.options.clock.now()));
  }

  /** Uses at most half a CPU, however many satellites there are: the pause after a round is at least as long as the round. */
  private sendRound(): void {
    const { clock } = this.options;
    const began = clock.now();
    this.sendUpdates();
    this.sendGroups();
    const ended = clock.now();
    this.roundFrom = ended + Math.max(ROUND_MS, ended - began);
  }

  private sendGroups(): void {
    const batches = new Batches(this.feed);
    for (const link of [...this.links.values()]) this.sendOrdered(link, batches);
  }

  private sendUpdates(): void {
    if (this.status === undefined) return;
    const unit = new Unit(this.status);
    if (this.isStatusPending) unit.cluster();
    unit.keys(this.changed.values());
    this.isStatusPending = false;
    this.changed = new Map();
    if (!unit.isEmpty) this.feed.send(unit);
  }

  private changeKey(): void {
    this.rekey.start(REKEY_MS);
    this.keyChangedAt = this.options.clock.now();
    this.feed.rekey();
  }

  private checkHeartbeats(): void {
    const { beatMs } = this.times;
    this.heartbeatTimer.start(beatMs);
    const now = this.options.clock.now();
    for (const link of [...this.links.values()]) {
      const silentMs = now - link.receivedAt;
      if (silentMs > MAX_MISSED_BEATS * beatMs) this.end(link, `it has been silent for ${Math.round(silentMs)} ms`);
    }
  }

  /** Closes a link and reports that to the cluster. */
  private end(link: SatelliteLink, why: string, graceful = false): void {
    const { id, receivedAt, name } = link;
    if (this.links.get(id.nodeId) !== link) return;
    this.forget(link);
    // A restarted daemon need not wait until the ring has ordered this loss.
    const holder = this.holders.get(id.nodeId);
    if (holder?.run === id.run) this.holders.set(id.nodeId, { ...holder, attached: false });
    const silentMs = Math.max(0, this.options.clock.now() - receivedAt);
    this.options.report({ kind: 'detach', link: id, silentMs, graceful });
    this.log('info', `satellite ${id.nodeId} (${name}) disconnected from this node: ${why}`);
    if (this.leaving && this.links.size === 0) this.close();
  }

  private forget(link: SatelliteLink): void {
    this.links.delete(link.id.nodeId);
    this.backlogs.forget(link);
    this.feed.readers.delete(link);
    link.stream.close();
  }

  private log(severity: 'info' | 'warning' | 'error', text: string): void {
    this.options.report({ kind: 'log', severity, text });
  }
}

const NOTHING = new Uint8Array(0);
const encoder = new TextEncoder();

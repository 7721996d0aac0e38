import { BELOW_WRAP, nextNumber } from '../../../base/counters.js';
import type { Timer } from '../../../base/clock.js';
import type { Entropy } from '../../../base/entropy.js';
import { CsErrorCode } from '../../../base/errors.js';
import type { Logger } from '../../../base/logger.js';
import type { RingId } from '../../../base/ring.js';
import { isPowerOfTwo } from '../../../base/log-limits.js';
import { withName } from '../../../base/node-list.js';
import type { StreamAddress } from '../../../base/streams.js';
import { TOO_OLD, UPGRADE_REMEDY, isOldParent } from '../../../migrations/nodes/recognition.js';
import {
  EntryType,
  EntryWriter,
  KEYS_FULL,
  MOVING_MS,
  MoveReason,
  numbersFrom,
  readKeys,
  readQuorum,
  writePlace,
  type Entry,
  type KeyChange,
  type QuorumState,
} from '../link/entries.js';
import { Answer, Wish, type ParentInfo, type Welcome } from '../link/handshake.js';
import { leastLoaded } from '../link/parent-choice.js';
import { writeName } from '../link/group-entries.js';
import { readTunnel, writeTunnel, type TunnelEntry } from '../link/tunnel-entries.js';
import { NOWHERE, type Place } from '../../../replication/order-log/place.js';
import { Lease } from './lease.js';
import { ParentLink, type LinkOwner, type LinkDependencies, type ReceivedUnit } from './parent-link.js';
import type { Outgoing } from './outgoing.js';
import { Search, type Refusal } from './search.js';

/** Initial and maximum backoff between failed search rounds. */
const INITIAL_BACKOFF_MS = 200;
const MAX_BACKOFF_MS = 5000;
/** Interval at which a satellite of an inquorate parent searches for a quorate one. */
const BETTER_MS = 10_000;
/** The same interval while the parent waits for its satellites to move. */
const HURRY_MS = 250;
/** After this many rounds in which no parent could resume from the satellite's position, the satellite restarts its groups. */
const UNKNOWN_ROUNDS = 3;
/** Maximum time to wait for BYE to be sent. */
const BYE_TIMEOUT_MS = 500;
/** A parent whose release is too old is tried again after this time, because its handshake does not show an upgrade. */
const TOO_OLD_MS = 30_000;

export type SatelliteState = 'seeking' | 'live' | 'moving' | 'leaving';

export interface LinkStatus {
  readonly state: SatelliteState;
  /** Node id of the current or last parent, or 0 if there has been none. */
  readonly parent: number;
  readonly address: string;
}

/** Receives the cluster's state and events from the link. */
export interface SatelliteListener {
  /** The ring's members and quorum state. `quorate` also accounts for the lease, so programs may rely on it. */
  cluster(ringId: RingId, members: readonly number[], word: QuorumState, quorate: boolean): void;
  /** Changed keys. With `isFull`, the complete set of keys. */
  keys(news: readonly KeyChange[], isFull: boolean): void;
  moved(linkStatus: LinkStatus): void;
}

/** The process groups of the satellite's programs. */
export interface LocalGroups {
  readonly outgoing: Outgoing;
  /** The names of the groups that the satellite is in. */
  readonly groups: readonly Uint8Array[];
  /** Gets the group entries in total order. */
  apply(entry: Entry): void;
  /** False if this parent has delivered other messages of those groups up to the satellite's position. */
  mayResumeAt(parent: number): boolean;
  messageRefused(number: number, why: string): void;
  /** Group history is lost, or the cluster has removed this satellite. Its programs must be disconnected. */
  restart(why: string): void;
}

export interface SatelliteOptions extends LinkDependencies {
  readonly entropy: Entropy;
  readonly log: Logger;
  readonly name: string;
  /** Returns a new incarnation number, higher than all earlier ones. */
  readonly run: () => number;
  /** Seed addresses of ring nodes. A node that answers reports the other parents. */
  readonly parents: () => readonly StreamAddress[];
  /** Try `parents` in the configured order instead of by load. */
  readonly prefers?: () => boolean;
  readonly listener: SatelliteListener;
  /** Omitted if the satellite's programs cannot join groups. */
  readonly cpg?: LocalGroups;
  /** Their connections to the parent's services. */
  readonly tunnel?: { readonly isUsed: boolean; came(entry: TunnelEntry): void; parentLost(): void };
}

type Answered = (error: number, data: Uint8Array) => void;

/** A node outside the ring. It is always either linked to one parent or searching for the next. */
export class Satellite implements LinkOwner {
  private readonly lease: Lease;
  private readonly pause: Timer;
  private readonly better: Timer;
  private readonly byeTimer: Timer;
  private link: ParentLink | undefined;
  private search: Search | undefined;
  private run = 0;
  private hasHadLease = false;
  private links = 0;
  private rounds = 0;
  /** Consecutive rounds in which no parent could resume from the satellite's position. */
  private unknown = 0;
  /** Until this time a better parent may appear at any moment, so searches are repeated quickly. */
  private hurriesUntil = -Infinity;
  private wish: Wish = Wish.QUORATE;
  private others: readonly ParentInfo[] = [];
  /** The addresses of all parents so far. One that was absent at the last handshake may be the only one left after a rolling restart. */
  private readonly everKnown = new Map<number, string>();
  private wanted = 0;
  private place: Place = NOWHERE;
  /** The satellite's position in the total order. */
  private orderedTo: Place = NOWHERE;
  private members: readonly number[] = [];
  private word: QuorumState | undefined;
  linkStatus: LinkStatus = { state: 'seeking', parent: 0, address: '' };
  private calls = BELOW_WRAP;
  /** By parent. */
  private readonly tooOldUntil = new Map<number, number>();
  private readonly questions = new Map<number, Answered>();

  constructor(private readonly options: SatelliteOptions) {
    const { clock } = options;
    this.lease = new Lease(clock, () => this.reportCluster());
    this.pause = clock.timer(() => this.seek());
    this.better = clock.timer(() => this.seekBetter());
    this.byeTimer = clock.timer(() => this.stop());
  }

  /** Whether programs may rely on quorum. */
  get quorate(): boolean {
    return this.word?.quorate === true && this.lease.holds;
  }

  start(): void {
    this.run = this.options.run();
    if (this.options.cpg !== undefined) this.options.cpg.outgoing.run = this.run;
    this.seek();
  }

  /** Queries the parent. Without a parent, the answer is ERR_TRY_AGAIN at once. */
  ask(question: number, what: Uint8Array, answered: Answered): void {
    if (this.link === undefined) return answered(CsErrorCode.ERR_TRY_AGAIN, NOTHING);
    const call = (this.calls = nextNumber(this.calls, this.questions));
    this.questions.set(call, answered);
    this.link.send(new EntryWriter().add(EntryType.ASK, (body) => body.u32(call).u8(question).put(what)));
  }

  /** Sends an entry to a service of the parent. Returns false if there is no parent. */
  tunnel(entry: TunnelEntry): boolean {
    if (this.link === undefined) return false;
    // Group messages wait for the end of the turn, and a later request must not pass them.
    this.options.cpg?.outgoing.give();
    this.link.send(new EntryWriter().add(EntryType.TUNNEL_UP, (body) => writeTunnel(body, entry)));
    return true;
  }

  /** Leaves gracefully, so that the cluster need not wait for a timeout. */
  leave(): void {
    this.search?.stop();
    this.pause.stop();
    this.better.stop();
    if (this.link === undefined) return this.stop();
    this.move('leaving');
    this.link.send(new EntryWriter().add(EntryType.BYE, () => undefined));
    this.byeTimer.start(BYE_TIMEOUT_MS);
  }

  /** Stops without notifying the parent. */
  stop(): void {
    for (const timer of [this.pause, this.better, this.byeTimer]) timer.stop();
    this.lease.stop();
    this.search?.stop();
    this.link?.close();
    this.link = undefined;
    this.failQuestions();
  }

  // LinkOwner

  unit(link: ParentLink, { place, isOrdered, entries }: ReceivedUnit): void {
    if (link !== this.link) return;
    if (isOrdered) {
      this.orderedTo = place;
      for (const entry of entries) this.options.cpg?.apply(entry);
      return;
    }
    const keyEntries = entries.filter(({ type }) => type === EntryType.KEYS);
    const keys = keyEntries.flatMap(({ body }) => [...readKeys(body)]);
    const isFull = keyEntries.some(({ fn }) => fn === KEYS_FULL);
    if (isFull && isOldParent(keys)) return this.refuseParent(link);
    this.place = place;
    let hasNews = false;
    for (const entry of entries) {
      if (entry.type === EntryType.RING) this.members = numbersFrom(entry.body, 0);
      else if (entry.type === EntryType.QUORUM) this.word = readQuorum(entry.body);
      else if (entry.type !== EntryType.KEYS) this.take(entry);
      hasNews ||= entry.type === EntryType.QUORUM || entry.type === EntryType.RING;
    }
    if (keys.length > 0 || isFull) this.onKeys(keys, isFull);
    if (hasNews) this.reportCluster();
  }

  answered(link: ParentLink, sentAt: number, renewed: boolean): void {
    if (link !== this.link || !renewed) return;
    this.hasHadLease = true;
    this.lease.renew(sentAt);
  }

  ended(link: ParentLink, why: string): void {
    if (link !== this.link) return;
    this.parentLost();
    if (this.linkStatus.state === 'leaving') return this.stop();
    this.options.log.log(
      'notice',
      `the link to node ${withName(this.linkStatus.parent, this.options.log)} is lost: ${why}; looking for another parent`,
    );
    this.move('seeking');
    // A running search for a better parent continues as the search for any parent.
    if (this.search === undefined) this.seek();
  }

  // Internals

  /** The keys come first on a link, so programs have seen nothing of this parent. */
  private refuseParent(link: ParentLink): void {
    const { parent } = this.linkStatus;
    this.tooOldUntil.set(parent, this.options.clock.now() + TOO_OLD_MS);
    link.close();
    this.ended(link, `node ${withName(parent, this.options.log)} ${TOO_OLD}: ${UPGRADE_REMEDY}`);
  }

  private parentLost(): void {
    this.link = undefined;
    this.options.cpg?.outgoing.close();
    this.failQuestions();
    this.options.tunnel?.parentLost();
    this.better.stop();
  }

  private take({ type, body }: Entry): void {
    if (type === EntryType.TUNNEL_DOWN) return this.options.tunnel?.came(readTunnel(body));
    if (type === EntryType.MOVE) {
      if (body.u8(0) === MoveReason.ASKED && this.options.tunnel?.isUsed === true) {
        const why = 'programs here use its services, and would lose their connections';
        return this.options.log.log('notice', `ignored a request to move to another parent: ${why}`);
      }
      this.wanted = body.u32(1);
      const address = decoder.decode(body.subarray(6, body.u8(5)));
      if (address !== '' && !this.others.some(({ nodeId }) => nodeId === this.wanted)) {
        this.others = [...this.others, { nodeId: this.wanted, satellites: 0, address }];
      }
      this.hurriesUntil = this.options.clock.now() + MOVING_MS;
      this.seekBetter();
    } else if (type === EntryType.ANSWER) {
      const call = body.u32(0);
      const answered = this.questions.get(call);
      this.questions.delete(call);
      answered?.(body.u32(4), body.copy(8, body.length - 8));
    } else if (type === EntryType.TAKEN) {
      const { link } = this;
      this.options.cpg?.outgoing.open(body.u32(0), body.u32(4), (entries) => link!.send(entries));
    } else if (type === EntryType.REFUSED) {
      this.options.cpg?.messageRefused(body.u32(0), decoder.decode(body.subarray(4, body.length - 4)));
    } else if (type === EntryType.GIVEN_UP) this.restart('the cluster had declared this satellite gone');
    // Unknown entry types come from a newer parent and are ignored.
  }

  private onKeys(keys: readonly KeyChange[], isFull: boolean): void {
    for (const { key, value } of keys) {
      if (value?.length !== 4) continue;
      const number = new DataView(value.buffer, value.byteOffset).getUint32(0, true);
      if (key === 'satellites.lease') this.lease.setDuration(number);
      if (key === 'satellites.beat') this.link?.setBeat(number);
    }
    this.options.listener.keys(keys, isFull);
  }

  private reportCluster(): void {
    const { word, place, members } = this;
    if (word === undefined) return;
    if (word.quorate) this.better.stop();
    else if (!this.better.running && this.link !== undefined) this.better.start(BETTER_MS);
    this.options.listener.cluster(place.ringId, members, word, this.quorate);
  }

  private seek(): void {
    this.begin((refusals) => this.roundFailed(refusals));
  }

  /** Searches for another parent while keeping the current one. */
  private seekBetter(): void {
    if (this.search !== undefined) return;
    this.wish = Wish.QUORATE;
    this.begin((refusals) => {
      if (this.link === undefined) return this.seek();
      const isAsked = this.wanted !== 0;
      this.wanted = 0;
      if (isAsked && this.word?.quorate === true) {
        const why = refusals.map((refusal) => refusal.why).join('; ') || 'it is not known here';
        return this.options.log.log('warning', `cannot move to the requested parent: ${why}`);
      }
      // The current parent is inquorate, and the quorate partition has a different history.
      if (this.word?.quorate === false && this.isForgotten(refusals)) {
        return this.restart('the quorate partition has continued without this satellite');
      }
      const hurries = this.options.clock.now() < this.hurriesUntil || this.unknown > 0;
      this.better.start(hurries ? HURRY_MS : BETTER_MS);
    });
  }

  /** @param chosen the parents to try, instead of all */
  private begin(failed: (refusals: readonly Refusal[]) => void, chosen?: readonly StreamAddress[]): void {
    const { clock, name } = this.options;
    const { run, wish, resumes } = this;
    // With a position, the parents take this daemon for the holder of its id, which another may be that began in the same second.
    const place = resumes ? this.orderedTo : this.hasHadLease ? this.place : NOWHERE;
    this.search?.stop();
    this.search = new Search({
      clock,
      addresses: chosen ?? this.candidates(),
      open: (address, owner) =>
        new ParentLink(this.options, address, { run, link: ++this.links, wish, name, place, resumes }, owner),
      mayResumeAt: (parent) => this.options.cpg?.mayResumeAt(parent) ?? true,
      isTooOld: (parent) => clock.now() < (this.tooOldUntil.get(parent) ?? -Infinity),
      told: ({ parents }: Welcome) => {
        if (parents.length > 0) this.others = parents;
        for (const { nodeId, address } of parents) this.everKnown.set(nodeId, address);
      },
      found: (link) => {
        this.search = undefined;
        const better = chosen === undefined ? this.betterThan(link.welcome!) : undefined;
        if (better === undefined) return this.taken(link);
        link.close();
        // This satellite may reach only the parents of its own file.
        this.begin(failed, [better, link.address]);
      },
      failed: (refusals) => {
        this.search = undefined;
        failed(refusals);
      },
    });
  }

  /** A satellite learns the parents' loads only from its first answer. */
  private betterThan({ parent, parents }: Welcome): StreamAddress | undefined {
    if (this.linkStatus.parent !== 0 || this.options.prefers?.() === true) return undefined;
    const best = leastLoaded(parents, parent);
    return best === undefined || best.nodeId === parent ? undefined : addressOf(best.address);
  }

  private taken(link: ParentLink): void {
    const before = this.link;
    this.link = link;
    link.owner = this;
    this.options.cpg?.outgoing.close();
    link.begin(this.follow());
    before?.close();
    this.failQuestions();
    if (before !== undefined) this.options.tunnel?.parentLost();
    this.rounds = 0;
    this.wanted = 0;
    this.wish = Wish.QUORATE;
    const { host, port } = link.address;
    const { parent } = link.welcome!;
    this.linkStatus = { state: 'live', parent, address: `${host}:${port}` };
    this.options.log.log('notice', `satellite of node ${parent} (${host} port ${port})`);
    this.options.listener.moved(this.linkStatus);
  }

  /** Programs are in groups, or may be soon, so the satellite needs everything after its position. */
  private get resumes(): boolean {
    const { cpg } = this.options;
    return cpg !== undefined && (cpg.groups.length > 0 || !cpg.outgoing.isSettled);
  }

  /** The FOLLOW entry: the satellite's groups and the position to resume from. */
  private follow(): EntryWriter | undefined {
    const groups = this.options.cpg?.groups;
    if (groups === undefined) return undefined;
    if (!this.resumes) this.orderedTo = NOWHERE;
    return new EntryWriter().add(EntryType.FOLLOW, (body) => {
      writePlace(body, this.orderedTo);
      for (const name of groups) writeName(body, name);
    });
  }

  /** Discards the group history and starts a new run. */
  private restart(why: string): void {
    const { cpg, log, run } = this.options;
    log.log('warning', `programs that are in groups are disconnected, as ${why}; they may connect again`);
    cpg?.outgoing.restart();
    cpg?.restart(why);
    this.orderedTo = NOWHERE;
    this.run = run();
    if (cpg !== undefined) cpg.outgoing.run = this.run;
    if (this.link === undefined) return;
    this.link.close();
    this.parentLost();
    this.move('seeking');
    // A running search has used the previous run in its handshakes.
    this.seek();
  }

  /**
   * Whether no serving parent can resume from the satellite's position, after the others had time to answer. A satellite without a
   * parent waits for nodes that are not quorate yet. A satellite with an inquorate parent does not wait for that partition.
   */
  private isForgotten(refusals: readonly Refusal[]): boolean {
    const answers = refusals.map(({ answer }) => answer);
    const mayWait = this.link === undefined && answers.includes(Answer.NOT_QUORATE);
    const isUnknown = answers.includes(Answer.UNKNOWN_PLACE) && !mayWait;
    // The next round asks the inquorate nodes too, so only that round is counted.
    if (!mayWait) this.unknown = isUnknown ? this.unknown + 1 : 0;
    return isUnknown && (this.unknown >= UNKNOWN_ROUNDS || answers.every((answer) => answer === Answer.UNKNOWN_PLACE));
  }

  private roundFailed(refusals: readonly Refusal[]): void {
    this.rounds++;
    if (this.isForgotten(refusals)) {
      this.restart('no parent has the group messages that this satellite missed');
    }
    const wasQuorate = this.wish === Wish.QUORATE;
    if (isPowerOfTwo(this.rounds)) {
      for (const { address, why } of refusals) {
        this.options.log.log('warning', `${address.host} port ${address.port} did not accept this satellite: ${why}`);
      }
    }
    // An inquorate parent is better than none.
    const hasOther = refusals.some(({ answer }) => answer === Answer.NOT_QUORATE || answer === Answer.FULL);
    this.wish = wasQuorate && hasOther ? Wish.ANY : Wish.QUORATE;
    const longest = Math.min(MAX_BACKOFF_MS, INITIAL_BACKOFF_MS * 2 ** Math.min(this.rounds - 1, 10));
    this.pause.start(this.wish === Wish.ANY ? 0 : longest / 2 + this.options.entropy.below(Math.ceil(longest / 2)));
  }

  /** The requested parent, if any. Otherwise known parents by load and configured ones in random order, unless `prefers` is set. */
  private candidates(): StreamAddress[] {
    const { entropy, parents } = this.options;
    const mixed = <T>(list: readonly T[]): T[] =>
      list
        .map((one) => ({ one, at: entropy.below(2 ** 32) }))
        .sort((a, b) => a.at - b.at)
        .map(({ one }) => one);
    const present = this.link === undefined ? undefined : this.linkStatus.parent;
    if (present !== undefined && this.wanted !== 0) {
      return this.others
        .filter(({ nodeId }) => nodeId === this.wanted)
        .flatMap(({ address }) => addressOf(address) ?? []);
    }
    const known = mixed(this.others.filter(({ nodeId }) => nodeId !== present))
      .sort((a, b) => a.satellites - b.satellites)
      .flatMap(({ address }) => addressOf(address) ?? []);
    const all = this.options.prefers?.() === true ? [...parents(), ...known] : [...known, ...mixed(parents())];
    all.push(
      ...[...this.everKnown].flatMap(([nodeId, address]) => (nodeId === present ? [] : (addressOf(address) ?? []))),
    );
    return all.filter(
      ({ host, port }, i) => all.findIndex((other) => other.host === host && other.port === port) === i,
    );
  }

  private move(state: SatelliteState): void {
    this.linkStatus = { ...this.linkStatus, state };
    this.options.listener.moved(this.linkStatus);
  }

  private failQuestions(): void {
    const open = [...this.questions.values()];
    this.questions.clear();
    for (const answered of open) answered(CsErrorCode.ERR_TRY_AGAIN, NOTHING);
  }
}

const NOTHING = new Uint8Array(0);
const decoder = new TextDecoder();

/** Parses `address:port`. Brackets around an IPv6 address are optional. Returns undefined for invalid text. */
export function addressOf(text: string): StreamAddress | undefined {
  const [, host, port] = /^\[?(.+?)\]?:(\d{1,5})$/.exec(text) ?? [];
  return host === undefined || Number(port) > 65_535 ? undefined : { host, port: Number(port) };
}

import type { Cipher } from '../../../base/cipher.js';
import type { Clock, Timer } from '../../../base/clock.js';
import type { Entropy } from '../../../base/entropy.js';
import { Announcement, Kind, RingIdentity, type Paths } from './announcement.proto.js';
import { BrokenLines } from './broken-lines.js';
import { readDatagram, writeDatagram, type Heard } from './datagram.js';
import { NO_FINDINGS, findingsOf, type Findings } from './findings.js';
import { GatewayWatch, type TokenVisit } from './gateway-watch.js';
import { MemberWatch } from './member-watch.js';
import { ALIVE_MS, DOUBT_MS, REMEMBER_MS, ringKeyOf, type Neighbour } from './neighbour.js';
import { Neighbours } from './neighbours.js';
import { UnauthenticatedSenders } from './refused-peers.js';
import { summaryOf, withObservations } from './summary.js';

const TICK_MS = 1000;
/** A node that looks for other rings announces itself and probes at each tick, and otherwise at this interval. */
const SLOW_MS = 5000;
/** A member that its gateways serve announces itself only for a ring on a network that they lack, or a node with its id. */
const SERVED_HELLO_MS = 30_000;
/** A member stops counting a silent ring this much sooner than the gateways, or it would replace them for hearing more rings. */
const MEMBER_LEAD_MS = 2000;
/** Changes are evaluated together, and a node is probed out of turn at most this often. */
const SOON_MS = 20;
/** A review reads all neighbours, so a large cluster collects its changes for longer, at most until the next tick. */
const SOON_MS_EACH = 2;
/** A member with more gateways in doubt probes each only once. An overload makes all members doubt them together. */
const MAX_URGENT = 16;
/** A gateway announces that it reaches those that have replied within this time. */
const REACHED_MS = 4000;

export interface DiscoverySettings {
  readonly nodeId: number;
  readonly ring: RingIdentity;
  /** The first authenticates this node's announcements. */
  readonly keys: readonly Uint8Array[];
  /** Numeric addresses. */
  readonly seeds: readonly string[];
  /** The addresses of this ring's nodes. A gateway tells them of the other rings, so that one seed is enough for a standby. */
  readonly members: readonly string[];
}

export interface DiscoveryBindings {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly cipher: Cipher;
  multicast(bytes: Uint8Array): void;
  /** Joins or leaves the multicast group. The node is a member at first. */
  hearMulticast(isWanted: boolean): void;
  unicast(bytes: Uint8Array, address: string): void;
  /** Called about once a second, and soon after a change. */
  found(findings: Findings): void;
}

/** This node's part in the backbone, which it announces. */
export interface OwnRole {
  readonly isGateway: boolean;
  /** Its ring reaches other rings through the backbone. */
  readonly isConnected: boolean;
  readonly rotationMs: number;
  /** `reached` has the gateways that answer on the backbone's link. A full line may drop all of discovery's few probes. */
  readonly paths?: Paths | undefined;
  readonly token?: TokenVisit | undefined;
}

/**
 * Finds the nodes of other rings by multicast, through seeds and through the gateways that those name. A node counts only when it has
 * replied to a probe with that probe's time, so recorded announcements achieve nothing and clocks need not agree.
 */
export class Discovery {
  findings = NO_FINDINGS;
  private readonly incarnation: number;
  private readonly startedAt: number;
  private readonly neighbours = new Neighbours();
  private asMember = new MemberWatch();
  private asGateway = new GatewayWatch();
  /** The node that has last replied from each seed's address. */
  private readonly atSeeds = new Map<string, Neighbour>();
  /** From the last review: the accepted gateways that are not in doubt, and what must be probed without waiting for a turn. */
  private gateways: readonly Neighbour[] = [];
  private watched: readonly Neighbour[] = [];
  private openSeeds: readonly string[] | undefined;
  /** Until then a member's findings change only by an announcement, or when its gateways or its confirmation are in doubt. */
  private settledUntil = -Infinity;
  private readonly unauthenticated = new UnauthenticatedSenders();
  /** When each address that belongs to no neighbour was last probed. */
  private readonly tried = new Map<string, number>();
  /** The last of the open seeds and lost gateways that was tried in turn. */
  private silentTurn = { at: -Infinity, index: 0 };
  private readonly ticking: Timer;
  private readonly reviewing: Timer;
  private role: OwnRole = { isGateway: false, isConnected: false, rotationMs: 0 };
  private connectedAt = -Infinity;
  private helloAt = -Infinity;
  private uptimeMs = 0;
  private reached: number[] = [];
  readonly brokenLines = new BrokenLines();

  constructor(
    private settings: DiscoverySettings,
    private readonly bindings: DiscoveryBindings,
  ) {
    const { clock, entropy } = bindings;
    this.incarnation = 1 + entropy.below(2 ** 20) * 2 ** 32 + entropy.below(2 ** 32);
    this.startedAt = clock.now();
    this.ticking = clock.timer(() => this.tick());
    this.reviewing = clock.timer(() => this.review());
    this.ticking.start(0);
  }

  configure(settings: DiscoverySettings): void {
    this.settings = settings;
    this.openSeeds = undefined;
    this.settledUntil = -Infinity;
    this.asMember.searchAgain(this.bindings.clock.now());
    this.ticking.start(0);
  }

  setRole(role: OwnRole): void {
    if (role.isConnected) this.connectedAt = this.bindings.clock.now();
    if (role.isGateway !== this.role.isGateway) {
      this.helloAt = this.settledUntil = -Infinity;
      this.asMember = new MemberWatch();
      this.asGateway = new GatewayWatch();
      this.openSeeds = undefined;
      this.tried.clear();
      for (const neighbour of this.neighbours.all) neighbour.probedAt = -Infinity;
      this.ticking.start(0);
    }
    this.role = role;
    if (role.token !== undefined) this.asGateway.visited(role.token, this.gateways, this.findings.gateways);
  }

  stop(): void {
    this.ticking.stop();
    this.reviewing.stop();
  }

  receive(bytes: Uint8Array, from: string): void {
    const received = readDatagram(this.bindings.cipher, this.settings.keys, bytes);
    if (received === undefined) return;
    const { announcement, isAuthentic } = received;
    if (!isAuthentic) this.unauthenticatedHeard(announcement, from, bytes.length);
    else if (announcement.incarnation !== this.incarnation && announcement.kind !== Kind.OTHER_KEY) {
      this.neighbourHeard(announcement, from);
    }
  }

  private unauthenticatedHeard(announcement: Heard, from: string, bytes: number): void {
    const { nodeId, ring, keys } = this.settings;
    const { clusterName, name } = ring;
    // Unrelated clusters share the multicast group.
    if (announcement.kind === Kind.HELLO && announcement.ring.clusterName !== clusterName) return;
    this.settledUntil = -Infinity;
    if (!this.unauthenticated.heard(announcement, from, announcement.kind === Kind.PROBE, this.bindings.clock.now()))
      return;
    const answer = writeDatagram(this.bindings.cipher, keys[0]!, {
      ...Announcement.decode(new Uint8Array(0)),
      kind: Kind.OTHER_KEY,
      nodeId,
      ring: { ...RingIdentity.decode(new Uint8Array(0)), clusterName, name },
    });
    // A forged source address must not get more bytes than the forger sent.
    if (answer.length <= bytes) this.bindings.unicast(answer, from);
  }

  private neighbourHeard(announcement: Heard, from: string): void {
    const now = this.bindings.clock.now();
    const { kind, incarnation, uptimeMs } = announcement;
    const known = this.neighbours.get(incarnation);
    const neighbour = known ?? this.neighbours.add(announcement, from, this.settings.ring.name, now);
    if (neighbour === undefined) return;
    if (!this.isRoutine(neighbour, announcement, now)) this.settledUntil = -Infinity;
    const isNew = known === undefined || uptimeMs > known.last.uptimeMs;
    if ((isNew && neighbour.heard(announcement, now)) || known === undefined) this.reviewSoon();
    const isForThisRun = announcement.toIncarnation === this.incarnation;
    if (kind === Kind.REPLY) return isForThisRun ? this.replied(neighbour, announcement, from, now) : undefined;
    if (kind === Kind.PROBE) this.reply(neighbour, announcement, from, isNew);
    if (!isNew) return;
    // Two nodes that share several networks must use the same one, so the lower id chooses.
    const follows = isForThisRun && neighbour.nodeId < this.settings.nodeId && from !== neighbour.address;
    if (follows || (neighbour.isInDoubt(now) && from !== neighbour.address)) neighbour.proposed = from;
    // A gateway answers the HELLO of a new node, which would otherwise have to wait for the gateway's own.
    const isUnknown = !neighbour.isVerified && (kind === Kind.PROBE || this.role.isGateway);
    // A refusal is judged again only while its node replies, and its cause may have been corrected.
    const mayBeCorrected = kind === Kind.PROBE && !neighbour.isAccepted && neighbour.isInDoubt(now);
    const isDue = follows || isUnknown || mayBeCorrected;
    if (isDue && now - neighbour.probedAt >= SOON_MS) this.probe(neighbour, now);
  }

  /** Whether an announcement leaves the findings as they are, apart from what `Neighbour` reports as a change. */
  private isRoutine(neighbour: Neighbour, { paths }: Heard, now: number): boolean {
    if (this.asMember.confirmed.has(neighbour)) return true;
    const isPlain = (one?: Paths): boolean =>
      one?.limit === undefined && one?.relayed.length === 0 && one.stalledMs < TICK_MS;
    return neighbour.isOfOwnRing && !neighbour.isInDoubt(now) && isPlain(paths) && isPlain(neighbour.last.paths);
  }

  private reply(neighbour: Neighbour, probe: Heard, from: string, isNew: boolean): void {
    const now = this.bindings.clock.now();
    const { confirmed, isConnected } = this.asGateway;
    const isTrusted = isNew && neighbour.isAccepted;
    const request = isTrusted && isConnected ? probe.summaryRequest : undefined;
    if (request !== undefined) {
      neighbour.askedAt = now;
      this.asGateway.confirmByReplies();
    }
    const isWanted = (one: Neighbour): boolean =>
      request === undefined || !confirmed.has(one) || request.unknown.includes(one.fingerprint);
    const names = request !== undefined || (isTrusted && !probe.isBrief && from === neighbour.address);
    this.send(from, Kind.REPLY, {
      toIncarnation: probe.incarnation,
      echoMs: probe.uptimeMs,
      refusal: neighbour.refusal?.text ?? '',
      isBrief: probe.isBrief,
      gateways: names ? this.neighbours.someGateways(now, isWanted) : [],
      ...(request && { summary: summaryOf(request, confirmed, this.findings, now) }),
    });
  }

  private replied(neighbour: Neighbour, reply: Heard, from: string, now: number): void {
    const roundTripMs = Math.max(0, now - this.startedAt - reply.echoMs);
    if (roundTripMs > ALIVE_MS) return;
    const wasVerified = neighbour.isVerified;
    if (neighbour.replied(reply, from, roundTripMs, now)) this.reviewSoon();
    if (neighbour.repliedAt !== now) return;
    this.unauthenticated.forget(from);
    if (!wasVerified) {
      // Only one daemon can have the port of an address, so an earlier one has ended.
      this.neighbours.forget((other) => other !== neighbour && other.address === from);
      // The neighbour names gateways only when it has verified this node too.
      neighbour.probedAt = -Infinity;
    }
    if (this.settings.seeds.includes(from)) this.atSeeds.set(from, neighbour);
    if (!neighbour.isAccepted) return;
    if (!this.role.isGateway && this.asMember.replied(neighbour, reply.summary, now - roundTripMs, now))
      this.reviewSoon();
    this.tryAddresses(reply.gateways, SLOW_MS, now);
  }

  private tick(): void {
    const now = this.bindings.clock.now();
    const { seeds } = this.settings;
    if (now - this.helloAt >= this.helloIntervalMs(now) - TICK_MS / 2) {
      this.helloAt = now;
      this.bindings.multicast(this.datagram(Kind.HELLO, {}));
    }
    for (const [address, at] of this.tried) if (now - at > SLOW_MS) this.tried.delete(address);
    if (!this.asMember.isSearching(now)) this.tryNextSilent(now);
    else this.tryAddresses(this.openSeeds ?? seeds, this.findings.rings.length === 0 ? TICK_MS : SLOW_MS, now);
    if (this.role.isGateway) this.tryAddresses(this.silentMembers(now), SLOW_MS, now);
    // The probes of gateways that were elected together would otherwise keep meeting in the queue of a slow line.
    this.ticking.start(TICK_MS - this.bindings.entropy.below(TICK_MS / 10), TICK_MS / 4);
    if (this.isSettled(now)) {
      this.probeWatched(now);
      this.bindings.found(this.findings);
    } else this.review();
    const due = this.role.isGateway ? [this.asGateway.confirmed.next()] : this.asMember.due(now);
    for (const one of due) if (one !== undefined && one.probedAt < now) this.probe(one, now);
  }

  private tryNextSilent(now: number): void {
    if (now - this.silentTurn.at < SLOW_MS - TICK_MS / 2) return;
    const lost = this.watched.filter((one) => one.isLost(now)).map(({ address }) => address);
    const silent = [...new Set([...(this.openSeeds ?? this.settings.seeds), ...lost])];
    if (silent.length === 0) return;
    this.silentTurn = { at: now, index: (this.silentTurn.index + 1) % silent.length };
    this.tryAddresses([silent[this.silentTurn.index]!], SLOW_MS, now);
  }

  /** A member that asks for summaries knows this gateway. If its `ring` sections differ, it is probed for the warning. */
  private silentMembers(now: number): string[] {
    const { members, ring } = this.settings;
    const asking = this.neighbours.all.filter(
      (one) => one.isOfOwnRing && now - one.askedAt < DOUBT_MS && one.ring.votes === ring.votes,
    );
    return members.filter((address) => !asking.some((one) => one.address === address));
  }

  private helloIntervalMs(now: number): number {
    if (this.role.isGateway) return this.asGateway.isConnected ? SLOW_MS : TICK_MS;
    if (this.asMember.isServed(now)) return SERVED_HELLO_MS;
    return now - this.startedAt < SLOW_MS ? TICK_MS : SLOW_MS;
  }

  private isSettled(now: number): boolean {
    if (now >= this.settledUntil || now - this.asMember.confirmed.at >= DOUBT_MS) return false;
    return this.watched.every((one) => !one.isInDoubt(now) || now - one.seenAt >= ALIVE_MS + TICK_MS);
  }

  private tryAddresses(addresses: readonly string[], intervalMs: number, now: number): void {
    const due = addresses.filter((one) => now - (this.tried.get(one) ?? -Infinity) >= intervalMs - TICK_MS / 2);
    if (due.length === 0) return;
    const known = new Set(this.neighbours.all.filter((one) => !one.isInDoubt(now)).map(({ address }) => address));
    for (const address of new Set(due)) {
      if (known.has(address)) continue;
      this.tried.set(address, now);
      this.send(address, Kind.PROBE, {});
    }
  }

  private reviewSoon(): void {
    if (!this.reviewing.running) this.reviewing.start(Math.max(SOON_MS, SOON_MS_EACH * this.neighbours.size));
  }

  private review(): void {
    const now = this.bindings.clock.now();
    const { neighbours, asMember, asGateway, startedAt, isEstablished, role } = this;
    const { nodeId, ring } = this.settings;
    // Announcements are not relayed.
    const isRelayed = (one: Neighbour): boolean =>
      role.paths?.reached.includes(one.nodeId) === true && one.last.isGateway;
    neighbours.forget((one) => now > one.expiresAt && !isRelayed(one));
    const own = { nodeId, ring, ringKey: ringKeyOf(ring), startedAt, isEstablished };
    const isRefused = neighbours.judge(own, now);
    const { all } = neighbours;
    this.gateways = all.filter((one) => one.last.isGateway && one.isAccepted && !one.isInDoubt(now));
    asMember.review(this.gateways, now);
    const findings = {
      ...findingsOf(ring, all, this.unauthenticated.list(now), isRefused, role.isGateway ? now : now + MEMBER_LEAD_MS),
      ...this.reviewPaths(all, now),
    };
    const isServed = asMember.isServed(now);
    this.findings = isServed && asMember.observations ? withObservations(findings, asMember.observations) : findings;
    this.bindings.hearMulticast(!isServed);
    this.reviewSeeds(now);

    if (role.isGateway) {
      const { reached = [], limit, relayed } = this.paths ?? {};
      const facts = [ring, isEstablished, limit, relayed];
      asGateway.announces({ nodeId, reached, rotationMs: role.rotationMs, facts }, findings.rotationMs, now);
    }
    const isConfirmed = now - asMember.confirmed.at < DOUBT_MS;
    const mayWait = (one: Neighbour): boolean =>
      (isConfirmed && asMember.confirmed.has(one)) || asGateway.mayWait(one, now);
    this.watched = neighbours.watched(own, now).filter((one) => !mayWait(one));
    this.probeWatched(now);
    const isSteady = (one: Neighbour): boolean =>
      mayWait(one) || (one.isOfOwnRing && this.gateways.includes(one)) || one.isLost(now);
    const isSettled = isServed && isConfirmed && findings.refused.length === 0 && all.every(isSteady);
    // The findings have the round trips, of which a member measures one at each turn.
    this.settledUntil = isSettled ? now + Math.max(1, asMember.confirmed.members.length) * SLOW_MS : -Infinity;
    this.bindings.found(this.findings);
  }

  /** A seed has done its job while a gateway of its ring is confirmed. Gateways hear from it, and so notice when it is gone. */
  private reviewSeeds(now: number): void {
    const { isGateway } = this.role;
    const { confirmed } = isGateway ? this.asGateway : this.asMember;
    const rings = new Set(now - confirmed.at < DOUBT_MS ? confirmed.members.map(({ ring }) => ring.name) : []);
    this.openSeeds = this.settings.seeds.filter((address) => {
      const seed = this.atSeeds.get(address);
      if (seed === undefined || rings.size === 0 || (isGateway && now > seed.expiresAt)) return true;
      return !seed.isAccepted || !(seed.isOfOwnRing || rings.has(seed.ring.name));
    });
  }

  private probeWatched(now: number): void {
    const isSearching = this.asMember.isSearching(now);
    for (const one of this.watched) {
      if (one.isLost(now) && !isSearching) continue;
      const isUrgent = this.role.isGateway || one.isOfOwnRing || this.watched.length <= MAX_URGENT;
      const isQuick = one.isInDoubt(now) ? isUrgent && !one.isLost(now) : this.role.isGateway && one.last.isGateway;
      if (now - one.probedAt >= (isQuick ? TICK_MS : SLOW_MS) - TICK_MS / 2) this.probe(one, now);
    }
  }

  private reviewPaths(all: readonly Neighbour[], now: number): Pick<Findings, 'paths' | 'brokenLines'> {
    const { settings } = this;
    // A member hears a confirmed gateway too rarely to know its paths.
    const gateways = this.gateways.filter((one) => !this.asMember.confirmed.has(one));
    this.reached = gateways.filter(({ repliedAt }) => now - repliedAt < REACHED_MS).map(({ nodeId }) => nodeId);
    const paths = [{ ...settings, paths: this.paths }, ...gateways.map(({ last }) => last)].flatMap((one) =>
      one.paths === undefined ? [] : [{ ...one.paths, nodeId: one.nodeId, ring: one.ring.name }],
    );
    const brief = gateways.filter(({ last }) => last.isBrief).map(({ nodeId }) => nodeId);
    const complete = paths.filter(({ nodeId }) => !brief.includes(nodeId));
    const ringOf = (nodeId: number): string =>
      [settings, ...all].find(({ ring }) => ring.nodeIds.includes(nodeId))?.ring.name ?? `of node ${nodeId}`;
    return { paths, brokenLines: this.brokenLines.update(complete, ringOf, now) };
  }

  private get paths(): Paths | undefined {
    const { paths } = this.role;
    return paths && { ...paths, reached: [...new Set([...this.reached, ...paths.reached])].sort((a, b) => a - b) };
  }

  private get isEstablished(): boolean {
    return this.role.isConnected || this.bindings.clock.now() - this.connectedAt < REMEMBER_MS;
  }

  private probe(neighbour: Neighbour, now: number): void {
    neighbour.probedAt = now;
    const { address, proposed, last } = neighbour;
    const asksSummary = neighbour.isOfOwnRing && last.isGateway && !this.role.isGateway;
    this.send(address, Kind.PROBE, {
      toIncarnation: last.incarnation,
      isBrief: this.asMember.isServed(now),
      ...(asksSummary && { summaryRequest: this.asMember.request(now) }),
    });
    if (proposed !== undefined) this.send(proposed, Kind.PROBE, {});
  }

  private send(address: string, kind: Kind, fields: Partial<Announcement>): void {
    this.bindings.unicast(this.datagram(kind, fields), address);
  }

  private datagram(kind: Kind, fields: Partial<Announcement>): Uint8Array {
    const { nodeId, ring, keys } = this.settings;
    const { isGateway, rotationMs } = this.role;
    const paths = fields.isBrief === true ? this.role.paths && { ...this.role.paths, reached: [] } : this.paths;
    this.uptimeMs = Math.max(this.uptimeMs + 0.001, this.bindings.clock.now() - this.startedAt);
    return writeDatagram(this.bindings.cipher, keys[0]!, {
      kind,
      ring,
      nodeId,
      incarnation: this.incarnation,
      uptimeMs: this.uptimeMs,
      isGateway,
      isEstablished: this.isEstablished,
      rotationMs,
      ...(paths && { paths }),
      toIncarnation: 0,
      echoMs: 0,
      gateways: [],
      refusal: '',
      probesInTurns: true,
      checksReleases: true,
      isBrief: false,
      ...fields,
    });
  }
}

import type { Cipher } from '../../base/cipher.js';
import type { Clock, Timer } from '../../base/clock.js';
import type { Entropy } from '../../base/entropy.js';
import { refusalsOf } from './admission.js';
import { Announcement, Kind, RingIdentity, type Paths } from './announcement.proto.js';
import { BrokenLines } from './broken-lines.js';
import { readDatagram, writeDatagram, type Heard } from './datagram.js';
import { NO_FINDINGS, findingsOf, type Findings } from './findings.js';
import { ALIVE_MS, Neighbour, ringKeyOf } from './neighbour.js';
import { UnauthenticatedSenders } from './refused-peers.js';

const TICK_MS = 1000;
/** Gateways, and nodes that have just started, announce themselves and probe at each tick; the others at this interval. */
const SLOW_MS = 5000;
/** Changes are evaluated together, and a node is probed out of turn at most this often. */
const SOON_MS = 20;
const FORGET_GATEWAY_MS = 600_000;
const FORGET_MS = 30_000;
/** The nodes of a ring that are probed while none of its gateways replies. */
const SAMPLE = 3;
/** A gateway announces that it reaches those that have replied within this time. */
const REACHED_MS = 4000;
const MAX_NEIGHBOURS = 4096;
/** A reply names this many gateways, others each time, so that it fits in one packet. */
const MAX_NAMED = 16;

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
}

/**
 * Finds the nodes of other rings by multicast, through seeds and through the gateways that those name. A node counts only when it has
 * replied to a probe with that probe's time, so recorded announcements achieve nothing and clocks need not agree.
 */
export class Discovery {
  findings = NO_FINDINGS;
  private readonly incarnation: number;
  private readonly startedAt: number;
  /** By incarnation. */
  private readonly neighbours = new Map<number, Neighbour>();
  private readonly unauthenticated = new UnauthenticatedSenders();
  /** When each address that belongs to no neighbour was last probed. */
  private readonly tried = new Map<string, number>();
  private readonly ticking: Timer;
  private readonly reviewing: Timer;
  private role: OwnRole = { isGateway: false, isConnected: false, rotationMs: 0 };
  private connectedAt = -Infinity;
  private helloAt = -Infinity;
  private uptimeMs = 0;
  private named = 0;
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
    this.ticking.start(0);
  }

  setRole(role: OwnRole): void {
    if (role.isConnected) this.connectedAt = this.bindings.clock.now();
    if (role.isGateway !== this.role.isGateway) {
      this.helloAt = -Infinity;
      this.tried.clear();
      for (const neighbour of this.neighbours.values()) neighbour.probedAt = -Infinity;
      this.ticking.start(0);
    }
    this.role = role;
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
    if (known === undefined && this.neighbours.size >= MAX_NEIGHBOURS) return;
    const neighbour = known ?? new Neighbour(announcement, from, now);
    this.neighbours.set(incarnation, neighbour);
    const isNew = known === undefined || uptimeMs > known.last.uptimeMs;
    if ((isNew && neighbour.heard(announcement, now)) || known === undefined) this.reviewSoon();
    const isForThisRun = announcement.toIncarnation === this.incarnation;
    if (kind === Kind.REPLY) return isForThisRun ? this.replied(neighbour, announcement, from, now) : undefined;
    if (kind === Kind.PROBE) this.reply(neighbour, announcement, from, isNew);
    if (!isNew) return;
    // Two nodes that share several networks must use the same one, so the lower id chooses.
    const follows = isForThisRun && neighbour.nodeId < this.settings.nodeId && from !== neighbour.address;
    if (follows || (neighbour.isInDoubt(now) && from !== neighbour.address)) neighbour.proposed = from;
    const isDue = follows || (kind === Kind.PROBE && !neighbour.isVerified);
    if (isDue && now - neighbour.probedAt >= SOON_MS) this.probe(neighbour, now);
  }

  private reply(neighbour: Neighbour, probe: Heard, from: string, isNew: boolean): void {
    const isTrusted = isNew && neighbour.isAccepted && from === neighbour.address;
    this.send(from, Kind.REPLY, {
      toIncarnation: probe.incarnation,
      echoMs: probe.uptimeMs,
      refusal: neighbour.refusal?.text ?? '',
      gateways: isTrusted ? this.someGateways() : [],
    });
  }

  /** This node may know those of its own ring by addresses that other rings cannot reach, so it does not name them. */
  private someGateways(): string[] {
    const now = this.bindings.clock.now();
    const all = [...this.neighbours.values()]
      .filter((one) => one.last.isGateway && one.isAccepted && one.isAlive(now))
      .flatMap(({ ring, address }) => (ring.name === this.settings.ring.name ? [] : [address]));
    const first = all.length > MAX_NAMED ? this.named++ % all.length : 0;
    return [...all.slice(first), ...all.slice(0, first)].slice(0, MAX_NAMED);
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
      for (const [incarnation, other] of this.neighbours) {
        if (other !== neighbour && other.address === from) this.neighbours.delete(incarnation);
      }
      // The neighbour names gateways only when it has verified this node too.
      neighbour.probedAt = -Infinity;
    }
    if (neighbour.isAccepted) this.tryAddresses(reply.gateways, SLOW_MS, now);
  }

  private tick(): void {
    const now = this.bindings.clock.now();
    const { seeds, members } = this.settings;
    const { isGateway } = this.role;
    const intervalMs = isGateway || now - this.startedAt < SLOW_MS ? TICK_MS : SLOW_MS;
    if (now - this.helloAt >= intervalMs - TICK_MS / 2) {
      this.helloAt = now;
      this.bindings.multicast(this.datagram(Kind.HELLO, {}));
    }
    for (const [address, at] of this.tried) if (now - at > SLOW_MS) this.tried.delete(address);
    this.tryAddresses(seeds, this.findings.rings.length === 0 ? TICK_MS : SLOW_MS, now);
    if (isGateway) this.tryAddresses(members, SLOW_MS, now);
    // The probes of gateways that were elected together would otherwise keep meeting in the queue of a slow line.
    this.ticking.start(TICK_MS - this.bindings.entropy.below(TICK_MS / 10), TICK_MS / 4);
    this.review();
  }

  private tryAddresses(addresses: readonly string[], intervalMs: number, now: number): void {
    if (addresses.length === 0) return;
    const known = new Set([...this.neighbours.values()].flatMap((one) => (one.isInDoubt(now) ? [] : [one.address])));
    for (const address of addresses) {
      if (known.has(address) || now - (this.tried.get(address) ?? -Infinity) < intervalMs - TICK_MS / 2) continue;
      this.tried.set(address, now);
      this.send(address, Kind.PROBE, {});
    }
  }

  private reviewSoon(): void {
    if (!this.reviewing.running) this.reviewing.start(SOON_MS);
  }

  private review(): void {
    const now = this.bindings.clock.now();
    const { nodeId, ring } = this.settings;
    for (const [incarnation, one] of this.neighbours) {
      const keptMs = one.last.isGateway && one.isVerified ? FORGET_GATEWAY_MS : FORGET_MS;
      // Announcements are not relayed.
      const isRelayed = this.role.paths?.reached.includes(one.nodeId) === true && one.last.isGateway;
      if (now - one.heardAt > keptMs && !isRelayed) this.neighbours.delete(incarnation);
    }
    const all = [...this.neighbours.values()];
    const replying = all.filter((one) => one.isAlive(now));
    const alive = replying.filter((one) => !replying.some((other) => other.succeeds(one)));
    const own = {
      nodeId,
      ring,
      ringKey: ringKeyOf(ring),
      startedAt: this.startedAt,
      isEstablished: this.isEstablished,
    };
    const refusals = refusalsOf(own, alive);
    for (const one of alive) one.refusal = refusals.get(one);
    for (const one of this.watched(all, own.ringKey, now)) {
      const isQuick = one.isInDoubt(now) ? now - one.heardAt < ALIVE_MS : this.role.isGateway && one.last.isGateway;
      if (now - one.probedAt >= (isQuick ? TICK_MS : SLOW_MS) - TICK_MS / 2) this.probe(one, now);
    }
    this.findings = {
      ...findingsOf(ring, all, this.unauthenticated.list(now), refusals.has(own), now),
      ...this.reviewPaths(all, now),
    };
    this.bindings.found(this.findings);
  }

  private reviewPaths(all: readonly Neighbour[], now: number): Pick<Findings, 'paths' | 'brokenLines'> {
    const { settings } = this;
    const gateways = all.filter((one) => one.last.isGateway && one.isAccepted && !one.isInDoubt(now));
    this.reached = gateways.filter(({ repliedAt }) => now - repliedAt < REACHED_MS).map(({ nodeId }) => nodeId);
    const paths = [{ ...settings, paths: this.paths }, ...gateways.map(({ last }) => last)].flatMap((one) =>
      one.paths === undefined ? [] : [{ ...one.paths, nodeId: one.nodeId, ring: one.ring.name }],
    );
    const ringOf = (nodeId: number): string =>
      [settings, ...all].find(({ ring }) => ring.nodeIds.includes(nodeId))?.ring.name ?? `of node ${nodeId}`;
    return { paths, brokenLines: this.brokenLines.update(paths, ringOf, now) };
  }

  private get paths(): Paths | undefined {
    const { paths } = this.role;
    return paths && { ...paths, reached: [...new Set([...this.reached, ...paths.reached])] };
  }

  /** The gateways, a few nodes of each ring that has none, and any node with this one's id. */
  private watched(all: readonly Neighbour[], ownKey: string, now: number): Neighbour[] {
    const wanted = new Map([[ownKey, 0]]);
    for (const one of all) if (one.last.isGateway && !one.isInDoubt(now)) wanted.set(one.ringKey, 0);
    return all.filter((one) => {
      if (one.last.isGateway || one.nodeId === this.settings.nodeId) return true;
      if (now - one.heardAt >= ALIVE_MS) return false;
      const left = wanted.get(one.ringKey) ?? SAMPLE;
      wanted.set(one.ringKey, left - 1);
      return left > 0;
    });
  }

  private get isEstablished(): boolean {
    return this.role.isConnected || this.bindings.clock.now() - this.connectedAt < FORGET_GATEWAY_MS;
  }

  private probe(neighbour: Neighbour, now: number): void {
    neighbour.probedAt = now;
    const { address, proposed, last } = neighbour;
    this.send(address, Kind.PROBE, { toIncarnation: last.incarnation });
    if (proposed !== undefined) this.send(proposed, Kind.PROBE, {});
  }

  private send(address: string, kind: Kind, fields: Partial<Announcement>): void {
    this.bindings.unicast(this.datagram(kind, fields), address);
  }

  private datagram(kind: Kind, fields: Partial<Announcement>): Uint8Array {
    const { nodeId, ring, keys } = this.settings;
    const { isGateway, rotationMs } = this.role;
    const { paths } = this;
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
      ...fields,
    });
  }
}

import { sameBytes } from '../../../base/bytes.js';
import { attempt } from '../../../base/errors.js';
import { Observations, type Summary, type SummaryRequest } from './announcement.proto.js';
import { ConfirmedGateways } from './confirmed-gateways.js';
import { MAX_NAMED, type Neighbour } from './neighbour.js';

/** Evidence of this age is renewed at each tick. That leaves time for another probe before the gateways are in doubt. */
const RENEW_MS = 4500;
/** After this time without news, what has not answered is out of reach. That allows for two probes of each gateway of 32 rings. */
const SEARCH_MS = 12_000;

/**
 * How a node that is no gateway watches the gateways of other rings. It takes one for alive while a gateway of its own ring confirms it,
 * and while the node's own probes, to one of them after the other, are answered. It thus never counts a ring for longer than that
 * gateway does, which it would replace otherwise, nor after it has lost its own route to the other rings.
 */
export class MemberWatch {
  readonly confirmed = new ConfirmedGateways();
  observations: Observations | undefined;
  /** The gateway whose summaries this node uses. */
  private source: Neighbour | undefined;
  private encoded: Uint8Array | undefined;
  private digest = 0;
  private listed: ReadonlySet<number> = new Set();
  private unknown: number[] = [];
  private listedAt = -Infinity;
  private inTurn: Neighbour | undefined;
  private answeredAt = -Infinity;
  private newsAt = -Infinity;

  request(now: number): SummaryRequest {
    // Some of the unknown gateways may stay out of this node's reach, so each request begins with others.
    const unknown = this.unknown.splice(0, this.isSearching(now) ? MAX_NAMED : 1);
    this.unknown.push(...unknown);
    return { digest: this.digest, unknown };
  }

  /** A gateway of the own ring is connected to other rings, and tells this node about them. */
  isServed(now: number): boolean {
    return this.source !== undefined && !this.source.isInDoubt(now);
  }

  /** Otherwise the node tries silent addresses only in turns, because a firewall may keep it from all other rings for ever. */
  isSearching(now: number): boolean {
    return !this.isServed(now) || now - this.newsAt < SEARCH_MS;
  }

  searchAgain(now: number): void {
    this.newsAt = now;
  }

  /** Handles the reply to a probe of `askedAt`. Returns whether it has any news. */
  replied(neighbour: Neighbour, summary: Summary | undefined, askedAt: number, now: number): boolean {
    if (neighbour === this.inTurn) {
      this.inTurn = undefined;
      this.answeredAt = now;
    }
    const isSource = neighbour === this.source || (summary !== undefined && !this.isServed(now));
    const hasNews = isSource && this.take(neighbour, summary, askedAt);
    this.confirmed.confirm(Math.min(this.listedAt, this.answeredAt));
    return hasNews;
  }

  /** Confirms those of the accepted gateways that are listed, from the time at which they have answered this node itself. */
  review(gateways: readonly Neighbour[], now: number): void {
    const { confirmed, listed } = this;
    const known = gateways.filter((one) => listed.has(one.fingerprint));
    const isReached = (one: Neighbour): boolean => confirmed.has(one) || one.repliedAt >= one.probedAt;
    confirmed.set(this.isServed(now) ? known.filter(isReached) : []);
    const missing = new Set([...this.unknown.filter((one) => listed.has(one)), ...listed]);
    for (const { fingerprint } of known) missing.delete(fingerprint);
    if (missing.size !== this.unknown.length) this.searchAgain(now);
    this.unknown = [...missing];
  }

  /** The neighbours to probe at a tick. */
  due(now: number): Neighbour[] {
    if (!this.isServed(now)) return [];
    const needsAddresses = this.unknown.length > 0 && this.isSearching(now);
    const due = now - this.listedAt >= RENEW_MS || needsAddresses ? [this.source!] : [];
    if (now - this.answeredAt < RENEW_MS) return due;
    if (this.inTurn === undefined || !this.confirmed.has(this.inTurn)) this.inTurn = this.confirmed.next();
    return this.inTurn === undefined ? due : [...due, this.inTurn];
  }

  private take(gateway: Neighbour, summary: Summary | undefined, askedAt: number): boolean {
    const isNewSource = gateway !== this.source;
    this.source = summary && gateway;
    if (summary === undefined) return true;
    const { digest, fingerprints, ageMs, observations } = summary;
    const hasNewList = digest !== this.digest && fingerprints.length > 0;
    if (hasNewList) {
      this.searchAgain(askedAt);
      this.digest = digest;
      this.listed = new Set(fingerprints);
      this.confirmed.set(this.confirmed.members.filter(({ fingerprint }) => this.listed.has(fingerprint)));
    }
    if (digest === this.digest) this.listedAt = askedAt - ageMs;
    if (this.encoded !== undefined && sameBytes(observations, this.encoded)) return isNewSource || hasNewList;
    this.encoded = observations;
    this.observations = attempt(() => Observations.decode(observations));
    return true;
  }
}

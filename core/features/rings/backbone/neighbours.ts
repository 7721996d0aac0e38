import { refusalsOf, releaseRefusalsOf, type Applicant } from './admission.js';
import type { Heard } from './datagram.js';
import { ALIVE_MS, MAX_NAMED, Neighbour } from './neighbour.js';

const MAX_NEIGHBOURS = 4096;
/** The nodes of a ring that are probed while none of its gateways replies. */
const SAMPLE = 3;

/** The table of the daemons that a node has heard. */
export class Neighbours {
  private readonly byIncarnation = new Map<number, Neighbour>();
  private named = 0;
  private judged = { inputs: '', isRefused: false };

  get all(): Neighbour[] {
    return [...this.byIncarnation.values()];
  }

  get size(): number {
    return this.byIncarnation.size;
  }

  get(incarnation: number): Neighbour | undefined {
    return this.byIncarnation.get(incarnation);
  }

  /** Undefined if the table is full. */
  add(announcement: Heard, from: string, ownRing: string, now: number): Neighbour | undefined {
    if (this.byIncarnation.size >= MAX_NEIGHBOURS) return undefined;
    const neighbour = new Neighbour(announcement, from, now, announcement.ring.name === ownRing);
    this.byIncarnation.set(announcement.incarnation, neighbour);
    return neighbour;
  }

  forget(isGone: (neighbour: Neighbour) => boolean): void {
    for (const one of this.byIncarnation.values()) if (isGone(one)) this.byIncarnation.delete(one.last.incarnation);
  }

  /** Sets the refusal of each neighbour that is alive. Returns whether this node has to stay away itself. */
  judge(own: Applicant, now: number): boolean {
    const replying = this.all.filter((one) => one.isAlive(now));
    const hasTwins = new Set([own, ...replying].map(({ nodeId }) => nodeId)).size <= replying.length;
    // The comparison of all rings is quadratic. Its result depends on the time only if two nodes have one id.
    const tooOld = releaseRefusalsOf(replying);
    const ranks = replying.map((one) => (one.isEstablished ? 1 : -1) * one.fingerprint);
    const inputs = JSON.stringify([own, ranks, [...tooOld.values()]]);
    if (inputs === this.judged.inputs && !hasTwins) return this.judged.isRefused;
    const alive = hasTwins ? replying.filter((one) => !replying.some((other) => other.succeeds(one))) : replying;
    const refusals = refusalsOf(
      own,
      alive.filter((one) => !tooOld.has(one)),
    );
    for (const one of alive) one.refusal = tooOld.get(one) ?? refusals.get(one);
    this.judged = { inputs, isRefused: refusals.has(own) };
    return this.judged.isRefused;
  }

  /** The gateways, a few nodes of each ring that has none, and any node with this one's id. */
  watched(own: Applicant, now: number): Neighbour[] {
    const { all } = this;
    const wanted = new Map([[own.ringKey, 0]]);
    for (const one of all) if (one.last.isGateway && !one.isInDoubt(now)) wanted.set(one.ringKey, 0);
    return all.filter((one) => {
      if (one.last.isGateway || one.nodeId === own.nodeId) return true;
      if (now - one.heardAt >= ALIVE_MS) return false;
      const left = wanted.get(one.ringKey) ?? SAMPLE;
      wanted.set(one.ringKey, left - 1);
      return left > 0;
    });
  }

  /** The addresses for a reply. This node may know the gateways of its own ring by addresses that other rings cannot reach. */
  someGateways(now: number, isWanted: (gateway: Neighbour) => boolean = () => true): string[] {
    const all = this.all
      .filter((one) => one.last.isGateway && !one.isOfOwnRing && one.isAccepted && one.isAlive(now) && isWanted(one))
      .map(({ address }) => address);
    if (all.length <= MAX_NAMED) return all;
    this.named = (this.named + MAX_NAMED - 1) % all.length;
    return [...all.slice(this.named), ...all].slice(0, MAX_NAMED);
  }
}

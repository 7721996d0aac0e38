import type { Entropy } from '../../../base/entropy.js';
import { sameRing, type RingId } from '../../../base/ring.js';
import { replacedInMerge } from './merge.js';
import { Admission, Claim, GatewayState, Update, type LastBatch, type NodeRecord } from './messages.proto.js';
import { WideState, claimedBy } from './state.js';
import { WideLog } from './wide-log.js';
import { Kind, decodeBatch, mix, outsidePosition, type WidePosition } from './wire.js';

/** A backbone ring. */
export interface Backbone {
  readonly ringId: RingId;
  readonly members: readonly number[];
}

export interface SequencerListener {
  /** The gateways have merged their states on a new backbone ring. */
  merged(): void;
  /** `admission.nodes` are those that were admitted, at the head of the log. */
  admitted(admission: Admission, sender: number): void;
}

/**
 * Turns the backbone's messages into the wide order. It is replicated: the gateways of a backbone ring log the same chunks.
 *
 * A node is present from its admission for as long as any gateway claims it. The parts of a split ring are claimed by their own
 * gateways, so no timeout is needed to tell a split from a loss.
 */
export class Sequencer {
  readonly state = new WideState();
  log: WideLog;
  /** By gateway. */
  readonly claims = new Map<number, Claim>();
  /** The last backbone ring on which the states were merged. */
  backbone: Backbone | undefined;
  /** That ring has not begun to change. */
  isStable = false;
  /** The members of that ring that have been on every ring with this gateway since. */
  private stayed: readonly number[] = [];
  /** The members of the last transitional configuration. */
  private continuing: readonly number[] = [];
  /** A message is known to have been lost with the other members. */
  private hasGap = false;
  /** All members of `backbone` were in its recovery, so this log has all that it has ordered. */
  private hasWholeRing = false;
  /** The gateways whose states must show that they have ordered nothing since then. */
  private unconfirmed: readonly number[] = [];
  private forming: (Backbone & { readonly states: Map<number, GatewayState> }) | undefined;

  constructor(
    private readonly nodeId: number,
    private readonly ring: string,
    private readonly entropy: Entropy,
    private readonly listener: SequencerListener,
  ) {
    this.log = this.emptyLog();
  }

  /** The backbone ring is ending, and `members` go on together. */
  transitional(members: readonly number[], hasGap = false): void {
    this.hasGap ||= hasGap;
    this.isStable = false;
    this.continuing = members;
    this.stayed = this.stayed.filter((member) => members.includes(member));
  }

  /** A backbone ring is installed. Returns this gateway's first message on it. For `isBacklogShared` see `Backlog.isShared`. */
  begin({ ringId, members }: Backbone, claim: Claim, delivered: LastBatch[], isBacklogShared: boolean): Uint8Array {
    this.isStable = false;
    // A gateway that was paused would make the nodes of its old state join, only to leave at their admission.
    const isReturning = this.stayed.length === 1 && this.claims.size > 1 && members.length > 1;
    const lost = [...this.claims.keys()].filter((gateway) => !this.stayed.includes(gateway));
    this.hasWholeRing ||= lost.length === 0 && !this.hasGap;
    const mayBeStale = this.unconfirmed.length > 0 || this.mayBeStale(isBacklogShared);
    // A ring that only some gateways have installed separates them without any loss.
    const canConfirm = this.hasWholeRing && lost.every((gateway) => members.includes(gateway));
    this.unconfirmed = mayBeStale && canConfirm ? lost : [];
    if (isReturning || (mayBeStale && !canConfirm)) {
      this.state.nodes.clear();
      this.log = this.emptyLog();
    }
    this.forming = { ringId, members, states: new Map() };
    const { representative: lastRepresentative = 0, seq: lastSeq = 0 } = this.backbone?.ringId ?? {};
    const { nodes } = this.state.whole;
    return GatewayState.encode({
      ...ringId,
      nonce: this.entropy.below(2 ** 32),
      claim,
      nodes,
      lastRepresentative,
      lastSeq,
      // The others look only for batches beyond `nodes`, and each of them decodes the states of all.
      delivered: delivered.filter((last) => !this.hasLogged(last)),
      comparesLogs: true,
    });
  }

  /** Messages that were queued for an earlier ring precede their sender's state. They are dropped, and sent again after the merge. */
  receive(kind: number, bytes: Uint8Array, sender: number, isTransitional: boolean): void {
    if (kind === Kind.STATE) this.collect(GatewayState.decode(bytes), sender, isTransitional);
    else if (this.forming !== undefined) return;
    else if (kind === Kind.BATCH) this.order(bytes);
    else if (kind === Kind.CLAIM) this.claim(Claim.decode(bytes), sender);
    else if (kind === Kind.ADMIT) this.admit(Admission.decode(bytes), sender);
  }

  /** The name of another ring on which a node with this id is present. */
  otherRingOf(nodeId: number, ring: string): string | undefined {
    const record = this.state.nodes.get(nodeId);
    return record?.isPresent === true && record.ring !== ring ? record.ring : undefined;
  }

  /**
   * A lost gateway of the own ring may have forwarded batches that this one lacks, and another ring may have delivered them. A ring that
   * continued with this log would send them again. An admission does not.
   */
  private mayBeStale(isBacklogShared: boolean): boolean {
    const ringsOf = (hasStayed: boolean): string[] =>
      [...this.claims].flatMap(([gateway, { ring }]) => (this.stayed.includes(gateway) === hasStayed ? ring : []));
    const [lost, kept] = [ringsOf(false), ringsOf(true)];
    const mayBeInterleaved = isBacklogShared && (this.hasGap || !this.followsLostPartners);
    const isInDoubt = (ring: string): boolean => ring !== this.ring && (mayBeInterleaved || !kept.includes(ring));
    return lost.includes(this.ring) && lost.some(isInDoubt);
  }

  /**
   * The token came to this gateway straight from the lost ones of its ring. Without a gap it then lacks only what they sent at the
   * token's last visit, and no batch of another ring has a later position.
   */
  private get followsLostPartners(): boolean {
    const members = [...this.claims.keys()].sort((a, b) => a - b);
    const predecessor = members.at(members.indexOf(this.nodeId) - 1);
    return [...this.claims].every(
      ([gateway, { ring }]) => ring !== this.ring || gateway === predecessor || this.stayed.includes(gateway),
    );
  }

  /** Whether another side has more batches of a node of the own ring than the merged state. */
  private isBehind({ nodes, delivered }: GatewayState): boolean {
    return [...nodes, ...delivered].some(({ nodeId, run, taken }) => {
      const record = this.state.nodes.get(nodeId);
      return record?.ring === this.ring && record.isPresent && record.run === run && record.taken < taken;
    });
  }

  private hasLogged({ nodeId, run, taken }: LastBatch): boolean {
    const record = this.state.nodes.get(nodeId);
    return record?.run === run && record.taken >= taken;
  }

  private sharesLastRing({ lastRepresentative, lastSeq }: GatewayState): boolean {
    return sameRing({ representative: lastRepresentative, seq: lastSeq }, this.backbone!.ringId);
  }

  private emptyLog(): WideLog {
    return new WideLog(outsidePosition(this.entropy.below(2 ** 32), this.entropy.below(2 ** 32)));
  }

  private order(bytes: Uint8Array): void {
    const batch = decodeBatch(bytes);
    if (!this.state.isNext(batch)) return;
    this.log.add(Kind.DOWN_BATCH, bytes, this.log.after(batch.nodeId, batch.number));
    this.state.take(batch);
  }

  private claim(claim: Claim, sender: number): void {
    this.claims.set(sender, claim);
    const isClaimed = claimedBy([...this.claims.values()]);
    const lost = this.state.whole.nodes.filter((record) => record.isPresent && !isClaimed(record));
    if (lost.length > 0) this.change(lost.map((record) => ({ ...record, isPresent: false })));
  }

  /** A node that is still present has missed messages. Its new record makes all others see its processes leave and join. */
  private admit({ position, nodes: offered }: Admission, sender: number): void {
    const isClaimed = claimedBy([...this.claims.values()]);
    const nodes = offered
      .filter((record) => isClaimed(record) && this.otherRingOf(record.nodeId, record.ring) === undefined)
      .map((record) => {
        const known = this.state.nodes.get(record.nodeId);
        return { ...(known?.run === record.run && known.taken > record.taken ? known : record), isPresent: true };
      });
    if (nodes.length > 0) this.change(nodes);
    this.listener.admitted({ position, nodes }, sender);
  }

  private collect(state: GatewayState, sender: number, isTransitional: boolean): void {
    const { forming } = this;
    if (forming === undefined || !sameRing(state, forming.ringId) || !forming.members.includes(sender)) return;
    forming.states.set(sender, state);
    if (forming.states.size < forming.members.length) return;
    const { ringId, members } = forming;
    const states = members.map((member) => forming.states.get(member)!);
    this.claims.clear();
    members.forEach((member, at) => this.claims.set(member, states[at]!.claim ?? Claim.decode(new Uint8Array(0))));
    const first = { ringId, frame: 0, digest: states.map(({ nonce }) => nonce).reduce(mix) };
    this.change(replacedInMerge(this.state.nodes, states), first);
    // A ring whose own gateways have parted must not forward a batch again that the other one has had ordered.
    const isInDoubt = this.unconfirmed.some((gateway) => !this.sharesLastRing(forming.states.get(gateway)!));
    if (isInDoubt || states.some((other) => this.isBehind(other))) this.log = new WideLog(this.log.head);
    this.stayed = isTransitional ? this.continuing : members;
    this.hasGap = this.hasWholeRing = false;
    this.unconfirmed = [];
    this.forming = undefined;
    this.backbone = { ringId, members };
    this.isStable = !isTransitional;
    this.listener.merged();
  }

  private change(nodes: NodeRecord[], first?: WidePosition): void {
    const { state, log } = this;
    const update = { nodes, gateways: [...this.claims].map(([nodeId, { ring }]) => ({ nodeId, ring })) };
    const leaves = nodes.filter(({ nodeId }) => state.nodes.get(nodeId)?.isPresent).length;
    const to = first ?? log.after(...nodes.flatMap(({ nodeId, isPresent }) => [nodeId, Number(isPresent)]));
    log.add(Kind.DOWN_UPDATE, Update.encode(update), to, leaves);
    state.update(update);
  }
}

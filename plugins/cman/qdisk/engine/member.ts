import type { Logger } from 'chorale/sdk/engine';
import type { Damage } from '../layout-block.js';
import { DiskState } from '../layout-status.js';
import type { NodeBlock } from '../layout-status.js';
import { MOST_NODES } from '../layout.js';
import { Bidding } from './bidding.js';
import { neededScore } from './contracts.js';
import type { Rules, Score } from './contracts.js';
import { Peer } from './peer.js';

/** What one look at the disk, at cman and at the heuristics showed. */
export interface Sight {
  /** Of nodes 1 to 16, in that order. */
  readonly blocks: readonly (NodeBlock | Damage)[];
  readonly members: readonly number[];
  readonly score: Score;
}

/**
 * Whether the disk's votes count here. `renew`: they go on to if they do; `keep`: the same, for as long as cman goes on by itself.
 */
export type Vote = 'yes' | 'no' | 'renew' | 'keep';

/** What follows from a look. */
export interface Turn {
  readonly vote: Vote;
  /** Nodes whose blocks have to say that they are evicted. */
  readonly evict: readonly number[];
  /** Why this machine has to be restarted at once. */
  readonly restart?: string;
  /** Why the look shows nothing to go by. */
  readonly problem?: string;
}

const NOTHING: Turn = { vote: 'keep', evict: [] };

/** What a member says in its block about itself. */
export type Said = Pick<NodeBlock, 'state' | 'message' | 'sequence' | 'about' | 'visible' | 'quorate'>;

/**
 * One node's part in the use of the disk: who is there, who is master, whether this node may count the disk's votes. It decides at each
 * look, and does nothing itself.
 */
export class Member {
  state: DiskState = DiskState.INITIALIZING;
  readonly peers: readonly Peer[];
  /** The master, as the last look showed it. */
  master: number | undefined;
  /** Another node says that it is master, too. */
  private isContested = false;
  /** Whom this node lets count the disk's votes while it is master. */
  private admitted: readonly number[] = [];
  private isWell = false;
  private upgradeWait = 0;
  private readonly bidding: Bidding;
  /** What it has written last, if that is known. */
  private written: NodeBlock | undefined;
  private hasWritten = false;

  constructor(
    private readonly node: number,
    private rules: Rules,
    private readonly log: Logger,
  ) {
    this.peers = Array.from({ length: MOST_NODES }, (_, index) => index + 1)
      .filter((other) => other !== node)
      .map((other) => new Peer(other, rules));
    this.bidding = new Bidding(node, rules.masterWait);
  }

  /** Nodes that take part, this one too if its score is good. */
  get visible(): number[] {
    const live = this.live.map(({ node }) => node);
    return (this.isWell ? [...live, this.node] : live).sort((a, b) => a - b);
  }

  get initializing(): number[] {
    const own = this.state === DiskState.INITIALIZING ? [this.node] : [];
    const others = this.peers.filter(({ isInitializing }) => isInitializing).map(({ node }) => node);
    return [...own, ...others].sort((a, b) => a - b);
  }

  /** Whom the master lets count the disk's votes. */
  get quorate(): readonly number[] {
    return this.master === this.node ? this.admitted : (this.masterPeer?.block?.quorate ?? []);
  }

  get said(): Said {
    const { state, visible, admitted: quorate } = this;
    return { state, ...this.bidding.said, visible, quorate };
  }

  follow(rules: Rules): void {
    this.rules = rules;
  }

  /** The disk does not answer another node, which says so: it is not dead. */
  giveTime(node: number): void {
    const peer = this.peers.find((one) => one.node === node);
    if (peer === undefined) return;
    this.log.log('warning', `the disk does not answer node ${node}`);
    peer.giveTime();
  }

  /** What is on the disk now; undefined: what, nobody knows. */
  wrote(block: NodeBlock | undefined): void {
    this.written = block;
    this.hasWritten ||= block !== undefined;
  }

  /** What it was on the disk for is over: it begins again as one of many. */
  stepDown(): void {
    if (this.state !== DiskState.RUNNING && this.state !== DiskState.MASTER) return;
    this.state = DiskState.RUNNING;
    this.upgradeWait = this.rules.upgradeWait;
    this.bidding.withdraw();
    this.admitted = [];
  }

  /** It leaves. With `masterWins` the others need the disk's votes: it shows itself until they have another master. */
  leave(): void {
    this.rest();
    if (this.master === this.node && this.rules.masterWins) this.state = DiskState.EXITING;
  }

  /** It takes no part, for now or for ever. */
  rest(): void {
    this.state = DiskState.NONE;
    this.isWell = false;
    this.bidding.withdraw();
    this.admitted = [];
  }

  /** Others are there who have no other master yet. */
  get isAwaited(): boolean {
    return this.state === DiskState.EXITING && this.live.length > 0 && !this.live.some(({ isMaster }) => isMaster);
  }

  look(sight: Sight): Turn {
    const own = this.lookAtOwn(sight.blocks[this.node - 1]!);
    if (own !== undefined) return own;
    const isWhole = this.lookAtPeers(sight);
    if (this.state === DiskState.INITIALIZING || this.state === DiskState.EXITING) {
      this.findMaster();
      // Before release 3.2 the original knows no such state, and waits for the answer of everybody who is there.
      if (this.state === DiskState.EXITING) this.bidding.yield(this.live);
      return NOTHING;
    }
    const { score } = sight;
    this.isWell = score.score >= neededScore(this.rules, score);
    if (!this.isWell) return this.unwell(score);
    if (this.state === DiskState.NONE) {
      this.log.log('notice', `score ${score.score} of ${score.most} is enough: taking part`);
      this.state = DiskState.RUNNING;
      this.upgradeWait = this.rules.upgradeWait;
    }
    const wasMaster = this.state === DiskState.MASTER;
    this.findMaster();
    if (this.master === undefined) this.bid();
    else this.bidding.end();
    if (this.upgradeWait > 0) this.upgradeWait--;
    this.admitted = this.state === DiskState.MASTER ? this.visible.filter((node) => sight.members.includes(node)) : [];
    const vote = this.vote(wasMaster, sight.members);
    return {
      vote: vote !== 'no' && !isWhole ? 'keep' : vote,
      evict: this.peers
        .filter(({ isOverdue, isUndead }) => isUndead || (isOverdue && wasMaster))
        .map(({ node }) => node),
    };
  }

  private get masterPeer(): Peer | undefined {
    return this.peers.find(({ node }) => node === this.master);
  }

  private get live(): Peer[] {
    return this.peers.filter(({ isLive }) => isLive);
  }

  /** The reason to restart, if this node's own block is an eviction notice. */
  evictionIn(own: NodeBlock | Damage): string | undefined {
    // What is there before its first write is from an earlier life.
    if (!this.hasWritten || typeof own === 'string') return undefined;
    const isNotice = own.writer !== this.node && own.state === DiskState.EVICTED;
    return isNotice ? `node ${own.writer} has evicted this node` : undefined;
  }

  /** What this node's own place says, if that is all that matters. */
  private lookAtOwn(found: NodeBlock | Damage): Turn | undefined {
    const { node, written } = this;
    const isIntact = typeof found !== 'string';
    const restart = this.evictionIn(found);
    if (restart !== undefined) return { vote: 'no', evict: [], restart };
    if (written === undefined) return undefined;
    if (!isIntact) return { ...NOTHING, problem: `the place of this node ${found}` };
    const isOwn = found.writer === node && found.incarnation === written.incarnation;
    if (isOwn && found.time === written.time) return undefined;
    const problem =
      found.writer === node
        ? `the disk does not show what node ${node} wrote last: it answers with old data, or another node has the same id`
        : `node ${found.writer} writes to the place of node ${node}`;
    return { ...NOTHING, problem };
  }

  /** False if a node takes part whose block cannot be read: it may be master. */
  private lookAtPeers({ blocks, members }: Sight): boolean {
    let isWhole = true;
    for (const peer of this.peers) {
      const found = blocks[peer.node - 1]!;
      const news = peer.look(found, members.includes(peer.node));
      if (news === 'up') this.log.log('notice', `node ${peer.node} is there`);
      if (news === 'left') this.log.log('notice', `node ${peer.node} has left, or was evicted`);
      if (news === 'dead') this.log.log('warning', `node ${peer.node} has not written for ${peer.misses} looks: dead`);
      if (!peer.isLive || typeof found !== 'string') continue;
      this.log.log('warning', `the place of node ${peer.node} ${found}`);
      isWhole = false;
    }
    return isWhole;
  }

  private unwell({ score, most }: Score): Turn {
    if (this.state === DiskState.NONE) return { ...NOTHING, vote: 'no' };
    this.rest();
    const text = `score ${score} of ${most} is not enough: ${neededScore(this.rules, { score, most })} needed`;
    this.log.log('warning', text);
    return { vote: 'no', evict: [], ...(this.rules.reboot && { restart: text }) };
  }

  /** Of several masters the lowest stays. */
  private findMaster(): void {
    const others = this.peers.filter(({ isMaster }) => isMaster).map(({ node }) => node);
    this.isContested = this.state === DiskState.MASTER && others.length > 0;
    if (this.isContested) {
      const staying = Math.min(...others, this.node);
      this.log.log('warning', `nodes ${[this.node, ...others].join(' and ')} are master: node ${staying} stays`);
      if (staying !== this.node) this.stepDown();
    }
    const master = this.state === DiskState.MASTER ? this.node : others[0];
    if (master !== this.master && master !== undefined) this.log.log('notice', `node ${master} is master`);
    this.master = master;
  }

  private bid(): void {
    if (!this.bidding.look(this.live, this.upgradeWait === 0)) return;
    this.log.log('notice', 'this node is master');
    this.state = DiskState.MASTER;
    this.master = this.node;
  }

  /**
   * A new master waits for a look, so that others see it first. Who finds itself left out, or another master, loses at once. When a master
   * dies the votes stay with the others until there is a new one, so that it costs nobody the quorum, unless the ring is cut: the other
   * side may think the same.
   */
  private vote(wasMaster: boolean, members: readonly number[]): Vote {
    const { master, node } = this;
    if (master === node) return this.isContested ? 'no' : wasMaster ? 'yes' : 'keep';
    const isLeftOut = master !== undefined && !this.quorate.includes(node);
    if (isLeftOut && (wasMaster || !this.masterPeer!.isNewMaster)) return 'no';
    if (!isLeftOut && master !== undefined && members.includes(master)) return 'yes';
    if (this.live.some(({ isApart }) => isApart)) return 'no';
    return isLeftOut || master === undefined ? 'keep' : 'renew';
  }
}

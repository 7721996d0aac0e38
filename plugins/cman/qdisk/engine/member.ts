import type { Logger } from 'chorale/sdk/engine';
import type { Damage } from '../layout-block.js';
import { DiskState, type NodeBlock } from '../layout-status.js';
import { MAX_NODES } from '../layout.js';
import { Bidding } from './bidding.js';
import { neededScore, type Rules, type Score } from './contracts.js';
import { Peer } from './peer.js';

/** The input of one cycle: the disk, cman's members and the heuristics. */
export interface CycleInput {
  /** The blocks of nodes 1 to 16, in order. */
  readonly blocks: readonly (NodeBlock | Damage)[];
  readonly members: readonly number[];
  readonly score: Score;
}

/** Whether the disk's votes count on this node. `renew` extends them if they count now; `keep` leaves them to cman's poll timeout. */
export type Vote = 'yes' | 'no' | 'renew' | 'keep';

/** The outcome of a cycle. */
export interface Turn {
  readonly vote: Vote;
  /** The master, unless it or this node shows the first sign of a failure. Only then may this node's side fence the other. */
  readonly judge?: number | undefined;
  /** Nodes to which an eviction notice must be written. */
  readonly evict: readonly number[];
  /** The reason to reboot at once. */
  readonly restart?: string;
  /** Why the cycle's data cannot be trusted. */
  readonly problem?: string;
}

const NOTHING: Turn = { vote: 'keep', evict: [] };

/** The fields of its block that a member decides. */
export type BlockFields = Pick<NodeBlock, 'state' | 'message' | 'sequence' | 'about' | 'visible' | 'quorate'>;

/**
 * One node's quorum disk state machine: the live nodes, the master, and whether this node may count the disk's votes. It decides once
 * per cycle, and performs no I/O.
 */
export class Member {
  state: DiskState = DiskState.INITIALIZING;
  readonly peers: readonly Peer[];
  /** The master as of the last cycle. */
  master: number | undefined;
  /** Another node also claims to be master. */
  private isContested = false;
  /** The nodes that this node, as master, allows to count the disk's votes. */
  private admitted: readonly number[] = [];
  private isHealthy = false;
  private upgradeWait = 0;
  private readonly bidding: Bidding;
  /** The last block written, if the write is known to have succeeded. */
  private written: NodeBlock | undefined;
  private hasWritten = false;

  constructor(
    private readonly node: number,
    public rules: Rules,
    private readonly log: Logger,
  ) {
    this.peers = Array.from({ length: MAX_NODES }, (_, index) => index + 1)
      .filter((other) => other !== node)
      .map((other) => new Peer(other, rules));
    this.bidding = new Bidding(node, rules.masterWait);
  }

  /** The participating nodes, including this one if its score suffices. */
  get visible(): number[] {
    const live = this.live.map(({ node }) => node);
    return (this.isHealthy ? [...live, this.node] : live).sort((a, b) => a - b);
  }

  get initializing(): number[] {
    const own = this.state === DiskState.INITIALIZING ? [this.node] : [];
    const others = this.peers.filter(({ isInitializing }) => isInitializing).map(({ node }) => node);
    return [...own, ...others].sort((a, b) => a - b);
  }

  /** The nodes that the master allows to count the disk's votes. */
  get quorate(): readonly number[] {
    return this.master === this.node ? this.admitted : (this.masterPeer?.block?.quorate ?? []);
  }

  get blockFields(): BlockFields {
    const { state, visible, admitted: quorate } = this;
    return { state, ...this.bidding.blockFields, visible, quorate };
  }

  /** Another node reports hung disk I/O, so it is not dead. */
  giveTime(node: number): void {
    const peer = this.peers.find((one) => one.node === node);
    if (peer === undefined) return;
    this.log.log('warning', `the disk does not answer node ${node}`);
    peer.giveTime();
  }

  /** Records this node's block on the disk; undefined while the outcome of a write is unknown. */
  wrote(block: NodeBlock | undefined): void {
    this.written = block;
    this.hasWritten ||= block !== undefined;
  }

  /** Gives up the master role and any bid. */
  stepDown(): void {
    if (this.state !== DiskState.RUNNING && this.state !== DiskState.MASTER) return;
    this.state = DiskState.RUNNING;
    this.upgradeWait = this.rules.upgradeWait;
    this.bidding.withdraw();
    this.admitted = [];
  }

  /** With `masterWins` the others need the disk's votes, so a leaving master keeps writing until they have elected another. */
  leave(): void {
    this.rest();
    if (this.master === this.node && this.rules.masterWins) this.state = DiskState.EXITING;
  }

  /** Stops participating. */
  rest(): void {
    this.state = DiskState.NONE;
    this.isHealthy = false;
    this.bidding.withdraw();
    this.admitted = [];
  }

  /** Other nodes are live and have not elected a new master yet. */
  get isAwaited(): boolean {
    return this.state === DiskState.EXITING && this.live.length > 0 && !this.live.some(({ isMaster }) => isMaster);
  }

  cycle(input: CycleInput): Turn {
    const own = this.checkOwnBlock(input.blocks[this.node - 1]!);
    if (own !== undefined) return own;
    const isWhole = this.checkPeers(input);
    if (this.state === DiskState.INITIALIZING || this.state === DiskState.EXITING) {
      this.findMaster();
      // Before release 3.2 qdiskd has no EXITING state, and waits for an acknowledgement from every live node.
      if (this.state === DiskState.EXITING) this.bidding.yield(this.live);
      return NOTHING;
    }
    const { score } = input;
    this.isHealthy = score.score >= neededScore(this.rules, score);
    if (!this.isHealthy) return this.unwell(score);
    if (this.state === DiskState.NONE) {
      this.log.log('notice', `score ${score.score} of ${score.max} is enough: taking part`);
      this.state = DiskState.RUNNING;
      this.upgradeWait = this.rules.upgradeWait;
    }
    const wasMaster = this.state === DiskState.MASTER;
    this.findMaster();
    if (this.master === undefined) this.bid();
    else this.bidding.end();
    if (this.upgradeWait > 0) this.upgradeWait--;
    this.admitted = this.state === DiskState.MASTER ? this.visible.filter((node) => input.members.includes(node)) : [];
    const vote = this.vote(wasMaster, input.members);
    const isSure = score.score - (score.doubtful ?? 0) >= neededScore(this.rules, score);
    return {
      vote: vote !== 'no' && !isWhole ? 'keep' : vote,
      judge: vote === 'yes' && isSure && !this.masterPeer?.misses ? this.master : undefined,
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
    // A block found before the first write is from a previous run.
    if (!this.hasWritten || typeof own === 'string') return undefined;
    const isNotice = own.writer !== this.node && own.state === DiskState.EVICTED;
    return isNotice ? `node ${own.writer} has evicted this node` : undefined;
  }

  /** Checks this node's own block. Returns an outcome if that alone decides the cycle. */
  private checkOwnBlock(found: NodeBlock | Damage): Turn | undefined {
    const { node, written } = this;
    const isIntact = typeof found !== 'string';
    const restart = this.evictionIn(found);
    if (restart !== undefined) return { vote: 'no', evict: [], restart };
    if (written === undefined) return undefined;
    if (!isIntact) return { ...NOTHING, problem: `the slot of this node ${found}` };
    const isOwn = found.writer === node && found.incarnation === written.incarnation;
    if (isOwn && found.time === written.time) return undefined;
    const problem =
      found.writer === node
        ? `the disk does not show what node ${node} wrote last: it returns stale data, or another node has the same id`
        : `node ${found.writer} writes to the slot of node ${node}`;
    return { ...NOTHING, problem };
  }

  /** Returns false if a live node's block is unreadable, because that node may be master. */
  private checkPeers({ blocks, members }: CycleInput): boolean {
    let isWhole = true;
    for (const peer of this.peers) {
      const found = blocks[peer.node - 1]!;
      const news = peer.cycle(found, members.includes(peer.node));
      if (news === 'up') this.log.log('notice', `node ${peer.node} is up`);
      if (news === 'left') this.log.log('notice', `node ${peer.node} has left, or was evicted`);
      if (news === 'dead')
        this.log.log('warning', `node ${peer.node} missed ${peer.misses} quorum disk updates and is declared dead`);
      if (!peer.isLive || typeof found !== 'string') continue;
      this.log.log('warning', `the slot of node ${peer.node} ${found}`);
      isWhole = false;
    }
    return isWhole;
  }

  private unwell({ score, max }: Score): Turn {
    if (this.state === DiskState.NONE) return { ...NOTHING, vote: 'no' };
    this.rest();
    const text = `score ${score} of ${max} is not enough: ${neededScore(this.rules, { score, max })} needed`;
    this.log.log('warning', text);
    return { vote: 'no', evict: [], ...(this.rules.reboot && { restart: text }) };
  }

  /** Among several masters, the lowest node id wins. */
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
    if (!this.bidding.cycle(this.live, this.upgradeWait === 0)) return;
    this.log.log('notice', 'this node is master');
    this.state = DiskState.MASTER;
    this.master = this.node;
  }

  /**
   * A new master waits one cycle, so that the others see it first. A node that is excluded, or a master that sees another, loses the
   * votes at once. When a master dies the others keep the votes until the next election, so that nobody loses quorum, unless the ring
   * is partitioned: the other side might do the same.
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

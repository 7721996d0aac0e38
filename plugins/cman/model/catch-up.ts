import type { Timer } from 'chorale/sdk/engine';
import { digestsDiffer } from './document-of.js';
import { Notice, encodeFile } from './messages.js';
import type { CmanNode } from './node-table.js';
import type { Candidate, UpdateDependencies } from './update.js';

export interface CatchUpDependencies extends UpdateDependencies {
  retryMs(): number;
  /** This node runs the cluster's version again. */
  caughtUp(): void;
}

/** A file may have 256 KB, and the target parses its own for each request, so only every so many attempts ask for it. */
const ATTEMPTS_PER_FETCH = 10;

/**
 * Brings a node to the newer configuration that other members run, from its own source or else from one of them. The node stays
 * inquorate until it has loaded that version, and has announced its votes.
 */
export class CatchUp {
  /** The newest version seen on another node, and the nodes that have announced it. */
  private wanted = { version: 0, holders: new Set<number>(), attempts: 0 };
  private isLoading = false;
  /** The last objection to a fetched file, which is logged once. */
  private objection = '';
  /** A fetched file that arrived during an attempt. */
  private fetched: string | undefined;
  private readonly retry: Timer;

  constructor(private readonly dependencies: CatchUpDependencies) {
    this.retry = dependencies.clock.timer(() => this.load());
  }

  seen(version: number, nodeId: number): void {
    if (version > this.wanted.version) this.wanted = { version, holders: new Set(), attempts: 0 };
    if (version === this.wanted.version) this.wanted.holders.add(nodeId);
    this.load();
  }

  /** Another node asks for this one's file. */
  asked(sender: number): void {
    const { read, link } = this.dependencies;
    read((next) => {
      if (typeof next !== 'string' && next.fileInUse !== undefined) link.send(encodeFile(next.fileInUse), sender);
    });
  }

  received(file: string): void {
    if (this.dependencies.inUse().version >= this.wanted.version) return;
    this.fetched = file;
    this.load();
  }

  stop(): void {
    this.retry.stop();
  }

  private load(): void {
    if (this.isLoading) return;
    const { membership, read, inUse } = this.dependencies;
    const file = this.fetched;
    this.fetched = undefined;
    this.retry.stop();
    // A reload of all members has brought it there.
    if (inUse().version >= this.wanted.version) return this.caughtUp(false);
    this.isLoading = true;
    membership.configurationFailed(true);
    read((next) => {
      if (file !== undefined && this.refuses(next)) this.isBehind();
      else if (typeof next === 'string' || next.version < this.wanted.version) this.isBehind();
      // A later version in its own file is a draft that nobody has checked, and all other nodes would have to follow it.
      else if (file === undefined && next.version > this.wanted.version && !this.isHeldByMinority) this.isBehind();
      else if (file === undefined && this.prefersFetchTo(next)) this.isBehind();
      else next.use((problem) => (problem === undefined ? this.caughtUp(file !== undefined) : this.isBehind()));
    }, file);
  }

  /**
   * A few nodes have loaded the version while they were cut off, and have not passed their file on. Most members would then stay without
   * quorum, which is worse than an unchecked file. All members have announced their versions by the second retry.
   */
  private get isHeldByMinority(): boolean {
    const { holders, attempts } = this.wanted;
    return attempts >= 2 && 2 * holders.size < this.dependencies.membership.nodes.memberIds.length;
  }

  /**
   * Its own file has the members' version, but is another one. If theirs has not come by the second retry, they may be unable to send it,
   * and a warning is better than a node without quorum.
   */
  private prefersFetchTo({ version, digest }: Candidate): boolean {
    const differs = ({ configuration: other }: CmanNode): boolean =>
      other.version === version && digestsDiffer(other.digest, digest);
    return this.wanted.attempts < 2 && this.dependencies.membership.nodes.all.some(differs);
  }

  private refuses(next: Candidate | string): boolean {
    const objection = typeof next === 'string' ? next : next.refusal;
    if (objection === undefined) return false;
    if (objection !== this.objection)
      this.dependencies.log.log('error', `this node cannot take over the cluster's file: ${objection}`);
    this.objection = objection;
    return true;
  }

  private caughtUp(isFetched: boolean): void {
    const { log, inUse } = this.dependencies;
    if (isFetched)
      log.log(
        'notice',
        `the members' version ${inUse().version} has replaced this node's file, which is kept with the suffix .previous`,
      );
    this.isLoading = false;
    this.dependencies.caughtUp();
  }

  private isBehind(): void {
    const { log, link, membership, inUse, retryMs } = this.dependencies;
    const { version, holders } = this.wanted;
    const attempt = this.wanted.attempts++;
    this.isLoading = false;
    // The first attempt has only asked for the file.
    if (attempt === 1) {
      const advice = `copy that file to this node, which has version ${inUse().version}`;
      log.log('error', `the cluster has version ${version} of the configuration: ${advice}`);
    }
    const members = [...holders].filter((id) => membership.nodes.memberIds.includes(id));
    if (attempt % ATTEMPTS_PER_FETCH === 0 && members.length > 0)
      link.send(Uint8Array.of(Notice.FETCH), members[(attempt / ATTEMPTS_PER_FETCH) % members.length]);
    this.retry.start(retryMs());
  }
}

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
 * Brings a node to the newest version of the configuration that another member has announced.
 *
 * Invariant: the node has no quorum until it runs at least that version, and has announced its votes. It loads a file that a member has
 * run: either a fetched one, or its own if that has their version and digest. Without a digest, as with 0.7.0, the version decides.
 *
 * Any other file is a draft, which all members would have to follow. A member may be unable to send its file, and 0.7.0 never does. If
 * most members have that version, the node then waits for the operator. Otherwise that wait would stop the cluster, so it loads its
 * draft, as cman does. Time only chooses between the two files, and never gives quorum.
 */
export class CatchUp {
  /** The newest version seen on another node, and the digest of each node that has announced it. */
  private wanted = { version: 0, holders: new Map<number, string>(), attempts: 0 };
  private isLoading = false;
  /** The last objection to a fetched file, which is logged once. */
  private objection = '';
  /** A fetched file that arrived during an attempt. */
  private fetched: string | undefined;
  private readonly retry: Timer;

  constructor(private readonly dependencies: CatchUpDependencies) {
    this.retry = dependencies.clock.timer(() => this.load());
  }

  get isBehind(): boolean {
    return this.dependencies.inUse().version < this.wanted.version;
  }

  /** The version that this node needs, once it has failed to get it. The first attempt only asks for the file. */
  get unavailableVersion(): number | undefined {
    return this.isBehind && this.wanted.attempts > 1 ? this.wanted.version : undefined;
  }

  /** A member runs a newer version than this node. */
  seen({ id, configuration: { version, digest } }: CmanNode): void {
    if (version > this.wanted.version) this.wanted = { version, holders: new Map(), attempts: 0 };
    if (version === this.wanted.version) this.wanted.holders.set(id, digest);
    this.dependencies.membership.configurationFailed(true);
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
    if (!this.isBehind) return;
    this.fetched = file;
    this.load();
  }

  stop(): void {
    this.retry.stop();
  }

  private load(): void {
    if (this.isLoading) return;
    const file = this.fetched;
    this.fetched = undefined;
    this.retry.stop();
    if (!this.isBehind) return this.dependencies.caughtUp();
    this.isLoading = true;
    this.dependencies.read((next) => {
      if (file !== undefined) this.logObjection(typeof next === 'string' ? next : next.refusal);
      if (typeof next === 'string' || !this.mayLoad(next, file !== undefined)) return this.endAttempt();
      next.use((problem) => {
        if (problem === undefined && file !== undefined) this.logReplacement();
        this.endAttempt();
      });
    }, file);
  }

  private mayLoad({ version, digest, refusal }: Candidate, isFetched: boolean): boolean {
    // A reload of all members may have come during the read.
    if (!this.isBehind) return false;
    // A member whose file was edited during its reload can send that draft, but announces only the version that it runs.
    if (isFetched) return refusal === undefined && version === this.wanted.version;
    if (this.wouldStopCluster) return version >= this.wanted.version;
    const announced = [...this.wanted.holders.values()].filter((one) => one !== '');
    const isDraft = announced.length > 0 && announced.every((one) => digestsDiffer(one, digest));
    return version === this.wanted.version && !isDraft;
  }

  /** A few nodes have loaded their version while they were cut off, and a fetch has had two retries to succeed. */
  private get wouldStopCluster(): boolean {
    const { holders, attempts } = this.wanted;
    return attempts >= 2 && 2 * holders.size < this.dependencies.membership.nodes.memberIds.length;
  }

  /** Even a successful attempt leaves the node behind if a newer version has been announced meanwhile. */
  private endAttempt(): void {
    const { log, link, membership, inUse, retryMs, caughtUp } = this.dependencies;
    this.isLoading = false;
    if (!this.isBehind) return caughtUp();
    const { version, holders } = this.wanted;
    const attempt = this.wanted.attempts++;
    // The first attempt has only asked for the file.
    if (attempt === 1) {
      const advice = `copy that file to this node, which has version ${inUse().version}, or give all nodes a later one and run "chorale reload"`;
      log.log('error', `the cluster has version ${version} of the configuration: ${advice}`);
    }
    const members = membership.nodes.memberIds.filter((id) => holders.has(id));
    if (attempt % ATTEMPTS_PER_FETCH === 0 && members.length > 0)
      link.send(Uint8Array.of(Notice.FETCH), members[(attempt / ATTEMPTS_PER_FETCH) % members.length]);
    this.retry.start(retryMs());
  }

  private logObjection(objection: string | undefined): void {
    if (objection === undefined || objection === this.objection) return;
    this.objection = objection;
    this.dependencies.log.log('error', `this node cannot take over the cluster's file: ${objection}`);
  }

  private logReplacement(): void {
    const { log, inUse } = this.dependencies;
    log.log(
      'notice',
      `the members' version ${inUse().version} has replaced this node's file, which is kept with the suffix .previous`,
    );
  }
}

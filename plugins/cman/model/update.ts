import type { Clock, Logger, Timer } from 'chorale/sdk/engine';
import { withName } from 'chorale/sdk/internal';
import type { RingLink } from '../ring-link.js';
import { digestsDiffer } from './document-of.js';
import type { Membership } from './membership.js';
import { encodeAnswer, encodeProposal, encodeWithdrawal, type Answer, type Proposal } from './messages.js';

/** A configuration that this node has read and does not use yet. */
export interface Candidate {
  readonly version: number;
  /** The part that has to be the same on all nodes. */
  readonly text: string;
  /** See `digestOf`. */
  readonly digest: string;
  /** Why this node cannot switch to it. */
  readonly refusal?: string;
  /** Why this node does not propose it. */
  readonly losses?: string | undefined;
  /** The file that this node runs, if it may be sent. */
  readonly fileInUse?: string | undefined;
  /** Applies its votes. */
  count(): void;
  /** Applies it to the whole node; `done` receives any error. */
  use(done: Done): void;
}

type Content = Pick<Candidate, 'version' | 'text' | 'digest'>;
type Done = (problem?: string) => void;

export interface UpdateDependencies {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  /** All members must accept a proposal. */
  readonly membership: Membership;
  readonly link: RingLink;
  inUse(): Content;
  /** Reads this node's configuration, or a pushed file; a string is an error message. */
  read(done: (next: Candidate | string) => void, file?: string): void;
}

/** A proposal that the nodes are answering. */
interface Round extends Proposal {
  readonly proposer: number;
  readonly missing: Set<number>;
  readonly refusals: Map<number, string>;
  next?: Candidate;
  /** A local request waits for its outcome. */
  isWaitedFor: boolean;
}

/** The time that nodes have to answer a proposal. */
const ANSWER_MS = 8000;
const AHEAD = 'this node waits for the cluster, which uses an older version: load the new one on a member';
/** The quorate nodes would have to stop their services and follow the new version, or could give its number to another file. */
const NO_QUORUM =
  'this node has no quorum: push on a node that has it. If none has, copy the file to all nodes, and run "chorale reload"';

/**
 * Applies a new configuration on all members at the same point of the message order, or on none. One node proposes its file, each
 * member checks that its own matches, and the last answer decides. A pushed file travels in the proposal, and replaces each member's
 * own at that point.
 */
export class ConfigurationUpdates {
  private readonly requests: { readonly done: Done; readonly file: string | undefined }[] = [];
  private proposals = 0;
  private offered: Candidate | undefined;
  private round: Round | undefined;
  private readonly limit: Timer;

  constructor(private readonly dependencies: UpdateDependencies) {
    this.limit = dependencies.clock.timer(() => dependencies.link.sendSafe(encodeWithdrawal(this.proposals)));
  }

  /** Requests a reload of this node's configuration, or the switch to a pushed file. Requests run one at a time. */
  request(done: Done, file?: string): void {
    this.requests.push({ done, file });
    if (this.requests.length === 1) this.begin();
  }

  proposed(sender: number, proposal: Proposal): void {
    const { nodeId, membership } = this.dependencies;
    const isOwn = sender === nodeId;
    if (proposal.ring !== membership.messageRing) {
      if (isOwn) this.retry();
      return;
    }
    if (membership.isAhead) {
      if (isOwn) this.finish(AHEAD);
      return;
    }
    if (this.round !== undefined) {
      if (!isOwn) return;
      if (isSame(this.round, proposal) && [undefined, this.round.file].includes(proposal.file))
        this.round.isWaitedFor = true;
      else this.finish(`the nodes are about to use version ${this.round.version} of the configuration: try again`);
      return;
    }
    const round = {
      ...proposal,
      proposer: sender,
      missing: new Set(membership.nodes.memberIds),
      refusals: new Map<number, string>(),
      isWaitedFor: isOwn,
    };
    this.round = round;
    if (isOwn) this.limit.start(ANSWER_MS);
    this.prepare(round);
  }

  answered(sender: number, { proposer, number, problem }: Answer): void {
    const { round } = this;
    if (round?.proposer !== proposer || round.number !== number || !round.missing.delete(sender)) return;
    if (problem !== '') round.refusals.set(sender, problem);
    if (round.missing.size > 0) return;
    if (round.refusals.size > 0) this.drop(round);
    else this.take(round);
  }

  withdrawn(sender: number, number: number): void {
    const { round } = this;
    if (round?.proposer !== sender || round.number !== number) return;
    for (const node of round.missing) {
      round.refusals.set(node, `it has not read its configuration within ${ANSWER_MS / 1000} s`);
    }
    this.drop(round);
  }

  /** All nodes of a new ring have announced their votes. */
  membersChanged(): void {
    const isWaitedFor = this.round?.isWaitedFor;
    this.end();
    if (isWaitedFor === true) this.retry();
  }

  private begin(): void {
    const { dependencies } = this;
    const ring = dependencies.membership.messageRing;
    const { file } = this.requests[0]!;
    dependencies.read((next) => {
      if (typeof next === 'string') this.finish(next);
      else if (next.refusal !== undefined) this.finish(next.refusal);
      else if (file !== undefined && next.version <= dependencies.inUse().version) this.finish(this.outdated);
      else if (file !== undefined && !dependencies.membership.isQuorate) this.finish(NO_QUORUM);
      else if (next.losses !== undefined) this.finish(next.losses);
      else if (next.text === dependencies.inUse().text) next.use((problem) => this.finish(problem));
      else if (dependencies.membership.isAhead) this.finish(AHEAD);
      else {
        this.offered = next;
        const { version, text, digest } = next;
        dependencies.link.sendSafe(encodeProposal({ number: ++this.proposals, ring, version, text, digest, file }));
      }
    }, file);
  }

  /** A pushed file can differ from the one in use in anything, so only its version tells them apart. */
  private get outdated(): string {
    return `version ${this.dependencies.inUse().version} of the configuration is in use: raise config_version above it`;
  }

  /** The membership changed before the decision. Retry only if still quorate, or the change could create a second majority. */
  private retry(): void {
    if (this.dependencies.membership.isQuorate) this.begin();
    else this.finish('nodes left before all had answered, and the remaining ones are not quorate: try again');
  }

  private finish(problem?: string): void {
    this.offered = undefined;
    this.requests.shift()?.done(problem);
    if (this.requests.length > 0) this.begin();
  }

  private prepare(round: Round): void {
    const { dependencies, offered } = this;
    const { proposer, number, version, file } = round;
    const answer = (problem = ''): void => dependencies.link.sendSafe(encodeAnswer({ proposer, number, problem }));
    if (file !== undefined && version <= dependencies.inUse().version) answer(this.outdated);
    else if (round.text === dependencies.inUse().text) answer(problemOf(dependencies.inUse(), round));
    else if (offered !== undefined && isSame(offered, round) && this.requests[0]!.file === file) {
      round.next = offered;
      answer();
    } else {
      dependencies.read((next) => {
        if (this.round !== round) return;
        const problem = typeof next === 'string' ? next : problemOf(next, round);
        if (problem === undefined) round.next = next as Candidate;
        answer(problem);
      }, file);
    }
  }

  private take({ next, version, isWaitedFor }: Round): void {
    this.end();
    const done = (problem?: string): void => {
      if (problem !== undefined) {
        const text = `votes count by version ${version} of the configuration, but the rest of this node uses the previous one (${problem})`;
        this.dependencies.log.log('error', `${text}: restart the node`);
      }
      if (isWaitedFor) this.finish(problem);
    };
    if (next === undefined) return done();
    next.count();
    next.use(done);
  }

  private drop({ version, refusals, isWaitedFor }: Round): void {
    this.end();
    const causes = [...refusals]
      .map(([node, problem]) => `node ${withName(node, this.dependencies.log)}: ${problem}`)
      .join('; ');
    const text = `no node uses version ${version} of the configuration, because not all can. ${causes}`;
    this.dependencies.log.log('error', text);
    if (isWaitedFor) this.finish(text);
  }

  end(): void {
    this.limit.stop();
    this.round = undefined;
  }
}

function isSame(one: Content, other: Content): boolean {
  return one.text === other.text && !digestsDiffer(one.digest, other.digest);
}

function problemOf(next: Content & Pick<Candidate, 'refusal'>, proposal: Proposal): string | undefined {
  const { version, text } = proposal;
  if (next.version < version) return `it has version ${next.version}: copy the new file there, and try again`;
  if (next.refusal !== undefined) return next.refusal;
  if (isSame(next, proposal)) return undefined;
  if (next.version > version)
    return `it has the newer version ${next.version}: give all nodes that file, and try again`;
  const where = next.text === text ? 'from the file of the node that reloads' : 'in the nodes or their votes';
  return `its version ${next.version} differs ${where}: give all nodes the same file, and try again`;
}

import type { Clock } from '../../../base/clock.js';
import { refused, type ChangeRequest, type Outcome, type Refused } from './contract.js';
import { ChangeKind, Phase, Step, type Change, type Message } from './messages.proto.js';
import type { RingView } from './ring-view.js';
import { objectionTo, participantsOf, planOf, sameNodes, sameVotes, type Situation } from './rules.js';
import type { Trial } from './trial.js';

/** The time that members have to prepare a change, and again to install it. */
export const STEP_TIMEOUT_MS = 15_000;
/** A joining node that has made no progress towards its vote for so long is removed. */
export const JOIN_TIMEOUT_MS = 60_000;
/** The time that a request waits for a ring and for other changes. */
export const WAIT_TIMEOUT_MS = 20_000;

export type Send = (step: Step, fields?: Partial<Message>) => void;

/** Ends a request early: when the members have checked its first change, after that change, or instead of a change of votes. */
export type Limit = 'check' | 'one change' | 'same votes';

interface Job {
  readonly limit: Limit | undefined;
  readonly request: ChangeRequest;
  readonly deadline: number;
  done(outcome: Outcome): void;
}

interface Proposal {
  readonly job: Job;
  readonly number: number;
  readonly version: number;
  readonly change: Change;
  readonly participants: readonly number[];
  /** The nodes whose reply is needed. A node that is being removed votes too, but prepares and installs nothing. */
  awaited: readonly number[];
  /** The votes, and after the commit the reports of installation. */
  readonly replies: Map<number, Message>;
  deadline: number;
  notes: readonly string[];
  isCommitted: boolean;
  /** Its ring has ended after the commit, so the members' versions take the place of their reports. */
  isInterrupted?: true;
  /** This node's part, once the commit has been delivered. */
  trial?: Trial;
}

/** Carries this node's requests through a two-phase commit, one at a time. */
export class Coordinator {
  private jobs: Job[] = [];
  private proposal: Proposal | undefined;
  private proposed = 0;

  constructor(
    private readonly clock: Clock,
    private readonly send: Send,
  ) {}

  get isIdle(): boolean {
    return this.jobs.length === 0;
  }

  add(request: ChangeRequest, done: Job['done'], limit?: Limit): void {
    const waitMs = WAIT_TIMEOUT_MS + (request.kind === 'add' ? JOIN_TIMEOUT_MS : 0);
    this.jobs.push({ request, deadline: this.clock.now() + waitMs, done, limit });
  }

  /**
   * Takes the next step of the requests.
   * @param situation undefined while the ring or its view is incomplete
   * @param isBusy a proposal has been delivered and is not decided
   */
  advance(situation: Situation | undefined, isBusy: boolean): void {
    if (this.proposal?.trial) this.reviewTrial(this.proposal, this.proposal.trial, situation?.view);
    else if (this.proposal?.isInterrupted) this.reviewVersions(this.proposal, situation);
    else if (this.proposal !== undefined && situation !== undefined) this.review(this.proposal, situation);
    for (const job of this.jobs) {
      if (job === this.proposal?.job) continue;
      const plan = situation && planOf(job.request, situation);
      const mayPropose = !isBusy && this.proposal === undefined;
      if (plan?.kind === 'done') this.finish(job, applied(situation!.view, 0, []));
      else if (plan?.kind === 'refused') this.finish(job, plan);
      else if (plan?.kind === 'propose' && mayPropose)
        this.propose(job, withOrigin(plan.change, job.request), situation!.view);
      else if (this.clock.now() >= job.deadline) {
        const other = plan === undefined ? 'the ring is still forming' : 'another change is still running';
        this.finish(job, refused('cluster-busy', (plan?.kind === 'wait' && plan.reason) || `${other}: try again`));
      }
    }
  }

  /** A vote on this node's proposal, or a report of its installation. */
  replied(message: Message, sender: number): void {
    const { proposal } = this;
    if (message.proposal !== proposal?.number || !proposal.awaited.includes(sender)) return;
    if (proposal.isCommitted === (message.step !== Step.VOTE)) proposal.replies.set(sender, message);
  }

  /** A member is still checking this node's proposal. */
  extend(number: number): void {
    const { proposal } = this;
    if (proposal?.number === number && !proposal.isCommitted) proposal.deadline = this.clock.now() + STEP_TIMEOUT_MS;
  }

  trialBegan(trial: Trial, deadline: number): void {
    if (this.proposal?.version !== trial.version) return;
    this.proposal.trial = trial;
    this.proposal.deadline = deadline + STEP_TIMEOUT_MS;
  }

  /** Another proposal came first. The request is planned again afterwards. */
  overtaken(number: number): void {
    if (this.proposal?.number === number) this.proposal = undefined;
  }

  /** A proposal ends with its ring. If it was not committed, its request is planned again. */
  ringEnded(): void {
    const { proposal } = this;
    if (proposal?.isCommitted !== true) this.proposal = undefined;
    // A reload that loads a service forms a new ring by itself. Any change does that where a configured service is unloaded.
    else proposal.isInterrupted = true;
  }

  close(): void {
    if (this.proposal?.isCommitted === true) this.unconfirmed(this.proposal, interrupted(this.proposal));
    for (const job of this.jobs) this.finish(job, refused('services-not-ready', 'the service has stopped'));
  }

  private propose(job: Job, change: Change, view: RingView): void {
    const number = ++this.proposed;
    const version =
      job.request.kind === 'push' ? view.unique(Math.max(view.nextVersion, job.request.version)) : view.nextVersion;
    const participants = participantsOf(change, view);
    const deadline = this.clock.now() + STEP_TIMEOUT_MS;
    const isAsked = change.kind === ChangeKind.DEMOTE && view.members.includes(change.nodeId);
    const awaited = isAsked ? [...participants, change.nodeId] : participants;
    const replies = new Map<number, Message>();
    this.proposal = {
      job,
      number,
      version,
      change,
      participants,
      awaited,
      replies,
      deadline,
      notes: [],
      isCommitted: false,
    };
    this.send(Step.PROPOSE, { proposal: number, version, base: view.latest.version, change });
  }

  private review(proposal: Proposal, situation: Situation): void {
    const { view, quorate } = situation;
    const { replies } = proposal;
    const silent = proposal.awaited.filter((node) => !replies.has(node));
    if (silent.length > 0 && this.clock.now() < proposal.deadline) return;
    const problems = problemsOf(proposal, view);
    if (silent.length > 0)
      problems.push(
        `${view.names(silent)}: no answer; unless another node has just failed, check the disk, the load and the log there`,
      );
    if (!proposal.isCommitted) {
      const objection =
        problems.length > 0 ? refused('config-rejected', problems.join('\n')) : objectionOf(proposal, situation);
      if (objection !== undefined) this.abort(proposal, objection);
      else if (quorate) this.decide(proposal, view);
      else this.abort(proposal, refused('not-quorate', 'this node has lost quorum'));
    } else if (problems.length > 0) this.unconfirmed(proposal, notApplied(proposal, problems));
    else this.installed(proposal, situation);
  }

  private installed({ job, change, notes }: Proposal, { view, nodeId }: Situation): void {
    // The request goes on: the node leaves, and its section is deleted.
    if (change.kind === ChangeKind.DEMOTE && change.nodeId !== nodeId && job.limit === undefined)
      this.proposal = undefined;
    else this.finish(job, applied(view, change.nodeId, notes));
  }

  /** Commits or aborts a proposal that no member objects to. */
  private decide(proposal: Proposal, view: RingView): void {
    const { request, limit } = proposal.job;
    if (limit === 'check' || (request.kind === 'push' && request.dryRun))
      this.abort(proposal, applied(view, 0, notesOf(proposal, view)));
    else if (limit === 'same votes' && !sameVotes(view.latest, preparedBy(proposal)[0]![1].summary!))
      this.abort(proposal, { ...refused('config-changes-votes', 'the file changes votes'), changesVotes: true });
    else this.commit(proposal, view);
  }

  private abort({ number, job }: Proposal, outcome: Outcome): void {
    this.send(Step.ABORT, { proposal: number });
    this.finish(job, outcome);
  }

  private reviewVersions(proposal: Proposal, situation: Situation | undefined): void {
    const view = situation?.view;
    const { change, version, participants, deadline } = proposal;
    const versions = view && participants.map((node) => view.states.get(node)?.summary.version);
    // The commit was not delivered here, and no trial succeeds without this node, so the request is planned again.
    if (change.trial && situation && participants.includes(situation.nodeId)) this.proposal = undefined;
    else if (versions?.every((one) => one === version)) this.installed(proposal, situation!);
    else if (versions?.includes(undefined) || this.clock.now() >= deadline)
      this.unconfirmed(proposal, interrupted(proposal));
  }

  /** Waits for the ring of all participants also after a failure, so that the command ends when the cluster works again. */
  private reviewTrial(proposal: Proposal, trial: Trial, view: RingView | undefined): void {
    const { job, version, participants, deadline, notes } = proposal;
    const ended = view?.installing.size === 0 ? view.states : undefined;
    const versions = participants.map((node) => ended?.get(node)?.summary.version ?? Infinity);
    const problems = view === undefined ? [] : problemsOf(proposal, view);
    const isLate = this.clock.now() >= deadline;
    if (versions.every((one) => one === version)) this.finish(job, applied(view!, 0, notes));
    else if (versions.every((one) => one < version) || (isLate && trial.phase === Phase.ENDED && !trial.hasConfirmed)) {
      const unconfirmed = `no quorate ring of all nodes has confirmed version ${version}: the file separates nodes or costs quorum, or a node has failed`;
      this.finish(job, { kind: 'reverted', reason: problems.join('\n') || unconfirmed, nodeId: 0 });
    } else if (versions.includes(version) && problems.length > 0)
      this.unconfirmed(proposal, notApplied(proposal, problems));
    else if (isLate) this.unconfirmed(proposal, interrupted(proposal));
  }

  private commit(proposal: Proposal, view: RingView): void {
    const votes = preparedBy(proposal);
    proposal.notes = notesOf(proposal, view);
    proposal.isCommitted = true;
    proposal.awaited = proposal.participants;
    proposal.deadline = this.clock.now() + STEP_TIMEOUT_MS;
    proposal.replies.clear();
    this.send(Step.COMMIT, { proposal: proposal.number, summary: votes[0]![1].summary! });
  }

  private unconfirmed({ job, change }: Proposal, reason: string): void {
    this.finish(job, { kind: 'unconfirmed', reason, nodeId: change.nodeId });
  }

  private finish(job: Job, outcome: Outcome): void {
    if (this.proposal?.job === job) this.proposal = undefined;
    this.jobs = this.jobs.filter((other) => other !== job);
    job.done(outcome);
  }
}

function withOrigin(change: Change, { origin }: ChangeRequest): Change {
  return origin === undefined ? change : { ...change, origin };
}

function applied(view: RingView, nodeId: number, notes: readonly string[]): Outcome {
  return { kind: 'applied', version: view.latest.version, nodeId, notes };
}

/** The commit may have been delivered nowhere, or only on a node that has left. */
function interrupted({ version }: Proposal): string {
  return (
    `the membership changed before version ${version} of the file was confirmed: either all nodes take it over, or none.\n` +
    'When all nodes are up, see "chorale node list". If it shows a lower version, repeat the command'
  );
}

function notApplied({ version }: Proposal, problems: readonly string[]): string {
  return [
    `version ${version} of the file was committed, but not all nodes have applied it:`,
    ...problems,
    'If any node has, the others take it over by themselves; "chorale node list" shows the version of each',
  ].join('\n');
}

function preparedBy({ replies, participants }: Proposal): [node: number, vote: Message][] {
  return participants.map((node) => [node, replies.get(node)!]);
}

function problemsOf({ replies }: Proposal, view: RingView): string[] {
  const lines = [...replies].flatMap(([node, { problem }]) => problem.split('\n').map((line) => [node, line] as const));
  return byNode(
    lines.filter(([, line]) => line !== ''),
    view,
  );
}

function notesOf(proposal: Proposal, view: RingView): string[] {
  const lines = preparedBy(proposal).flatMap(([node, { notes }]) => notes.map((note) => [node, note] as const));
  return byNode(lines, view);
}

function objectionOf(proposal: Proposal, situation: Situation): Refused | undefined {
  const { view } = situation;
  const votes = preparedBy(proposal);
  const [first, { summary }] = votes[0]!;
  const keys = votes.flatMap(([node, { summary }]) => (summary!.keyId ? [[node, summary!.keyId] as const] : []));
  if (byNode(keys, view).length > 1 && proposal.change.force === false)
    return refused(
      'config-differs',
      `the key files differ (${byNode(keys, view).join('; ')}), so a restart would separate nodes: give all the same key`,
    );
  const others = votes.filter(([, vote]) => !sameNodes(vote.summary!, summary!)).map(([node]) => node);
  if (others.length === 0) return objectionTo(proposal.change, summary!, situation);
  return refused(
    'config-differs',
    `the nodelist of ${view.names(others)} differs from that of ${view.names([first])}: push the right file with "chorale config push"`,
  );
}

/** One line for each text, with the nodes that reported it. */
function byNode(texts: readonly (readonly [node: number, text: string])[], view: RingView): string[] {
  const nodes = new Map<string, number[]>();
  // In the order of their last occurrences, so that a common remedy follows all causes.
  for (const [node, text] of [...texts].reverse()) nodes.set(text, [...(nodes.get(text) ?? []), node]);
  return [...nodes].reverse().map(([text, ids]) => `${view.names(ids.sort((a, b) => a - b))}: ${text}`);
}

import { withName } from '../../base/node-list.js';
import type { Remedies } from '../comparison/remedies.js';
import { differenceOf, type Verdict } from '../comparison/verdict.js';
import type { Plan } from './election.js';
import type { LocalCopy } from './local-copy.js';
import type { Dispute, Member } from './messages.proto.js';
import { codeName } from './operations.js';
import { STOPPED_RUN, type Report } from './wire.js';

/**
 * Keeps the invariant of comparison/verdict.ts where no state has a majority. The node stores its rivals, the nodes that are known to
 * differ from it, and refuses its clients while it has any. It goes on comparing, and a rival counts until it has the same state, until
 * a majority has this node's, or until the operator gives it up.
 */
export class Disputes<S> {
  /** The dispute is known only from other members, and the next comparison may end it. */
  awaitsComparison = false;
  /** A comparison, or the operator, has judged this engine's state. */
  private isJudged = false;
  /** The other members' reports in the last round. */
  private others: readonly Report[] = [];

  constructor(
    private readonly copy: LocalCopy<S>,
    private readonly remedies: Remedies,
  ) {}

  get current(): Dispute | undefined {
    return this.copy.metadata.dispute;
  }

  get remedy(): string {
    const rivals = this.presentRivals;
    // Release 0.7.0 goes on serving, and takes no state from a node that does not.
    const released = rivals.find(({ code }) => code?.keepsOrder !== true);
    if (released !== undefined) return this.remedies.take(released.node);
    return rivals.length > 0 ? this.remedies.choose : this.remedies.keep;
  }

  /** The rivals with which this node can compare its state on this ring. */
  get presentRivals(): Member[] {
    const own = codeName(this.copy.service.operations.own);
    return this.others
      .filter(({ member, dispute }) => member.run !== STOPPED_RUN || dispute !== undefined)
      .map(({ member }) => member)
      .filter(({ node, code }) => this.current?.rivals.includes(node) && code !== undefined && codeName(code) === own);
  }

  isDisputed(node: number): boolean {
    return this.reportOf(node)?.dispute !== undefined;
  }

  roundEnded(reports: readonly Report[]): void {
    this.others = reports.filter(({ member }) => member.node !== this.copy.context.nodeId);
  }

  /** A node that returns to a dispute serves only after a comparison, because its state may be that of either side, or a third. */
  beginEpoch({ start, last }: Plan, reports: readonly Report[]): void {
    const { nodeId } = this.copy.context;
    const members = reports.filter(({ member }) => start.members.some(({ node }) => node === member.node));
    // If a member has served until now, the dispute was decided while its reporter was away.
    const hasServed = (report: Report): boolean =>
      report.member.run !== STOPPED_RUN &&
      report.last.epoch === last.epoch &&
      (report.member.node !== nodeId || this.isJudged);
    if (this.current === undefined && this.copy.stopped === undefined && !members.some(hasServed)) this.join(members);
  }

  /** The operator has given this node the state of `source`. */
  repairedFrom(source: number): void {
    this.end();
    this.join([this.reportOf(source)!]);
  }

  /** This node has taken part in a comparison, and is not outvoted. */
  compared(verdict: Verdict, revision: number): void {
    const { current, copy } = this;
    const { nodeId, log } = copy.context;
    const equal = verdict.groups.find((nodes) => nodes.includes(nodeId))!;
    const known = new Set([...(current?.rivals ?? []), ...verdict.groups.flat()]);
    const rivals = [...known].filter((node) => !equal.includes(node));
    if (verdict.majority !== undefined || rivals.length === 0) {
      if (current !== undefined)
        log.log(
          'notice',
          `Service ${copy.service.name} serves again on node ${withName(nodeId, log)}: its state is confirmed`,
        );
      return this.end();
    }
    const cause = verdict.groups.length > 1 ? `${differenceOf(verdict, log)} at revision ${revision}` : current!.cause;
    const isNew = current === undefined || this.awaitsComparison;
    this.awaitsComparison = false;
    copy.store({ dispute: { cause, rivals } });
    if (isNew) log.log('crit', `Service ${copy.service.name} has diverged, and stops: ${cause}; ${this.remedy}`);
  }

  end(): void {
    const { metadata } = this.copy;
    this.isJudged = true;
    this.awaitsComparison = false;
    if (metadata.dispute === undefined && metadata.isCopy === undefined) return;
    delete metadata.dispute;
    delete metadata.isCopy;
    this.copy.store({});
  }

  private join(reports: readonly Report[]): void {
    const cause = reports.find(({ dispute }) => dispute !== undefined)?.dispute!.cause;
    if (cause === undefined) return;
    const rivals = new Set(reports.flatMap(({ member, dispute }) => (dispute ? [member.node, ...dispute.rivals] : [])));
    rivals.delete(this.copy.context.nodeId);
    this.awaitsComparison = true;
    this.copy.store({ dispute: { cause, rivals: [...rivals] } });
  }

  private reportOf(node: number): Report | undefined {
    return this.others.find(({ member }) => member.node === node);
  }
}

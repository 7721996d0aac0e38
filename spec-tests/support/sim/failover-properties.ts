import type { HistoryEvent } from './checker/history.js';
import { Names, type Property, type Report } from './checker/violation.js';
import { PAUSE_MS, majorityProgresses, nobodyWaits } from './connectivity.js';
import { CLOCK_SPREAD, FORMED_MS } from './failover.js';
import type { Plan } from './plan.js';

/** After a crash the others must be on a ring without that node within this time; virtual nodes take no time to compute. */
const DEATH_MS = 600;
/** A node that runs again after a pause has to have left its ring within this time. */
const RESUME_MS = 1;

/** The additional property that holds in a run of one FailoverKind. */
export function failoverProperty(plan: Plan): Property {
  const { failover } = plan;
  return {
    name: `failover: ${failover ?? 'of any run'}`,
    check({ history }, report) {
      const names = new Names(history);
      if (failover === 'paths' || failover === 'relays') nobodyWaits(history, FORMED_MS, PAUSE_MS[failover], report);
      if (failover === 'connectivity') majorityProgresses(history, plan, report);
      if (failover === 'busy' || failover === 'paths') ringStays(history.events, names, report);
      else if (failover === 'cuts' || failover === 'connectivity')
        isolatedNodeLosesQuorumFirst(history.events, names, report);
      else if (failover === 'deaths') survivorsFormRing(history.events, names, report);
      else if (failover === 'defaults') noChangeBeforeTimeouts(history.events, names, plan, report);
    },
  };
}

function ringStays(events: readonly HistoryEvent[], names: Names, report: Report): void {
  for (const event of events) {
    if (event.at < FORMED_MS) continue;
    const who = (): string => names.process(event.process);
    if (event.kind === 'regular' && !report(event.at, `${who()} installed ring ${event.ring} needlessly`)) return;
    if (event.kind === 'quorum' && !event.quorate && !report(event.at, `${who()} lost quorum needlessly`)) return;
  }
}

/** The state of a process as its clients see it. */
interface View {
  members: readonly number[];
  ring: string;
  quorate: boolean;
  /** When it last ran again; Infinity while it is paused. */
  awakeAt: number;
}

/**
 * No clients are quorate on a ring without a node whose clients are still quorate, unless one of the two nodes is paused. A paused
 * node must notice its exclusion as soon as it resumes.
 */
function isolatedNodeLosesQuorumFirst(events: readonly HistoryEvent[], names: Names, report: Report): void {
  const views = new Map<number, View>();
  let before = 0;
  for (const event of events) {
    if (event.process < 0 || event.kind === 'note') continue;
    // The views have been as they are from `before` until this event.
    const serving = [...views].filter(([, { quorate, awakeAt }]) => quorate && event.at > awakeAt + RESUME_MS);
    for (const [process, { members, ring }] of event.at > before ? serving : []) {
      const other = serving.find(([one]) => !members.includes(names.nodeId(one)));
      if (other === undefined) continue;
      report(
        before,
        `${names.process(process)} is quorate in ring ${ring} without ${names.process(other[0])}, which is too`,
      );
      return;
    }
    before = event.at;
    const view = views.get(event.process) ?? { members: [], ring: '', quorate: false, awakeAt: -Infinity };
    views.set(event.process, view);
    if (event.kind === 'regular') Object.assign(view, { members: event.members, ring: event.ring });
    else if (event.kind === 'quorum') view.quorate = event.quorate;
    else if (event.kind === 'still') view.awakeAt = Infinity;
    else if (event.kind === 'awake') view.awakeAt = event.at;
    else if (event.kind === 'crash' || event.kind === 'leave') views.delete(event.process);
  }
}

/** No node loses a member or quorum until `token` and `consensus` have expired, counted from the last token before an outage. */
function noChangeBeforeTimeouts(events: readonly HistoryEvent[], names: Names, plan: Plan, report: Report): void {
  const { tokenMs, consensusMs, holdMs } = plan.parameters;
  const leastMs = (tokenMs + consensusMs) / CLOCK_SPREAD - holdMs * CLOCK_SPREAD;
  for (const event of events) {
    const isLoss = event.kind === 'transitional' ? event.left.length > 0 : event.kind === 'quorum' && !event.quorate;
    const outage = plan.episodes.findLast(({ at }) => at <= event.at);
    if (!isLoss || outage === undefined || event.at - outage.at >= leastMs) continue;
    const text = `${names.process(event.process)} lost a member or quorum ${(event.at - outage.at).toFixed(0)} ms into an outage`;
    if (!report(event.at, text)) return;
  }
}

function survivorsFormRing(events: readonly HistoryEvent[], names: Names, report: Report): void {
  /** By process: the members of its ring that crashed, and when. */
  const missed = new Map<number, Map<number, number>>();
  const ringOf = new Map<number, readonly number[]>();
  for (const event of events) {
    if (event.kind === 'crash' && event.at >= FORMED_MS) {
      const dead = names.nodeId(event.process);
      ringOf.delete(event.process);
      missed.delete(event.process);
      for (const [process, members] of ringOf) {
        if (!members.includes(dead)) continue;
        missed.set(process, (missed.get(process) ?? new Map<number, number>()).set(dead, event.at));
      }
    }
    if (event.kind !== 'regular') continue;
    ringOf.set(event.process, event.members);
    for (const [dead, at] of missed.get(event.process) ?? []) {
      if (event.at - at <= DEATH_MS) continue;
      const text = `${names.process(event.process)} went on ${(event.at - at).toFixed(0)} ms after node ${dead} died`;
      if (!report(event.at, text)) return;
    }
    missed.delete(event.process);
  }
}

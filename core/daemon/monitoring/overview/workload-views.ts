import type { Condition } from '../../../base/conditions.js';
import { outageCondition, type Workload, type WorkloadOutage } from '../../../host/contract/workload.js';
import type { Workloads } from '../../../client/protocol/control.proto.js';

const MAX_WORKLOADS = 200;
/** More outages than these would hide the warnings that name their common cause. */
const MAX_OUTAGES = 10;
const SHORT_REASON_LENGTH = 200;

/** `line` makes a plugin's text printable, and limits its length. */
export function workloadViews(workloads: readonly Workload[], line: (text: string) => string): Workloads {
  const sorted = [...workloads.filter(({ outage }) => outage), ...workloads.filter(({ outage }) => !outage)];
  const shown = sorted.slice(0, MAX_WORKLOADS).map(({ name, state, outage: full, summarize }, at) => {
    const outage = full && (at < MAX_OUTAGES ? full : withoutError(full));
    const warning = outage === undefined ? '' : outageCondition(name, outage).text;
    const view = {
      name: line(name),
      state: line(state),
      outage: line(warning),
      lastError: line(outage?.lastError ?? ''),
      ...(outage?.unconfirmed && { isUnconfirmed: true }),
    };
    if (summarize === undefined) return view;
    const summary = summarize();
    const reason = line(at < MAX_OUTAGES ? summary.reason : summary.reason.slice(0, SHORT_REASON_LENGTH));
    return { ...view, summary: { ...summary, nodes: summary.nodes.map(line), reason } };
  });
  return { shown, omitted: sorted.length - shown.length };
}

export function outageConditions(workloads: readonly Workload[]): Condition[] {
  const down = workloads.filter(({ outage }) => outage).slice(0, MAX_OUTAGES);
  return down.map(({ name, outage }) => outageCondition(name, outage!));
}

/** Errors are long, and the overview has to fit into a response. */
function withoutError({ cause, remedy, unconfirmed }: WorkloadOutage): WorkloadOutage {
  return { cause, remedy, ...(unconfirmed && { unconfirmed }) };
}

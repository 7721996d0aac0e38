import { supervisionWarnings, type FailureAges, type Supervised } from 'chorale/sdk/internal';
import { doubtsAbout, workloadOf } from '../health.js';
import type { Application } from '../model/entities.js';
import { faultOf } from '../model/policy.js';
import type { ApplicationSummary } from '../model/tree.js';
import { hostOf, isWanted, runningUnitsOf, type Circumstances } from '../outages.js';
import { shortNameOf, type ApplicationEvent } from './history.js';

export function supervisedOf(application: Application): Supervised {
  const units = application.groups.flatMap((group) => (group.instances.some(isWanted) ? group.units : []));
  const troubled = units.filter(
    (unit) => (faultOf(unit) || unit.state.deadLink) && unit.node.isUp && !unit.isLockedByOperator,
  );
  return {
    manager: 'amf',
    name: shortNameOf(application),
    isFrozen: application.isFrozen,
    nodes: troubled.map((unit) => ({ node: hostOf(unit), fault: faultOf(unit), deadLink: unit.state.deadLink })),
  };
}

export function endedOf(application: Application, circumstances: Circumstances): NonNullable<Supervised['ended']> {
  const units = new Set(application.instances.flatMap((one) => runningUnitsOf(one, circumstances)));
  return [...units].flatMap((unit) =>
    doubtsAbout([unit]).flatMap(({ hasEnded, text }) => (hasEnded ? { node: hostOf(unit), cause: text } : [])),
  );
}

export function summaryOf(
  application: Application,
  circumstances: Circumstances,
  {
    ages,
    isLooping,
    last,
  }: {
    ages: FailureAges;
    isLooping: boolean;
    last(...kinds: ApplicationEvent['kind'][]): ApplicationEvent | undefined;
  },
): ApplicationSummary {
  const units = application.instances.flatMap((one) => runningUnitsOf(one, circumstances));
  const nodes = [...new Set(units.map(hostOf))];
  const summary = (state: ApplicationSummary['state'], event?: ApplicationEvent, reason = event?.reason ?? '') => ({
    state,
    nodes,
    reason,
    ...(event && { sinceMs: event.timeMs }),
  });
  const change = last('started', 'stopped');
  const stop = change?.kind === 'stopped' ? change : undefined;
  const { outage } = workloadOf(application, circumstances);
  if (outage?.unconfirmed !== undefined) {
    const { nodes: last, lostMs } = outage.unconfirmed;
    const reason = `it may still run there: ${outage.cause}`;
    return { state: 'unconfirmed', nodes: last, reason, ...(lostMs !== undefined && { sinceMs: lostMs }) };
  }
  if (outage !== undefined)
    return summary('down', stop, outage.cause + (outage.lastError ? `. Last error: ${outage.lastError}` : ''));
  if (application.isFrozen) return summary('frozen', last('frozen'));
  if (nodes.length === 0) return summary(application.instances.some(isWanted) ? 'down' : 'locked', stop);
  const [warning] = supervisionWarnings([supervisedOf(application)], ages);
  const start = last('started');
  const doubts = doubtsAbout(units);
  const reason = [...new Set(doubts.map(({ text }) => text)), warning?.text ?? start?.reason]
    .filter(Boolean)
    .join('; ');
  return summary(
    warning || isLooping || doubts.some(({ hasEnded }) => hasEnded) ? 'degraded' : 'running',
    start,
    reason,
  );
}

import { WORKLOADS_UNIT, transientUnit } from '../../../base/systemd-units.js';
import { OcfCode, type ResourceAgent } from './agent.js';
import type { StepResult, Steps } from './steps.js';
import { hasJob, query, queryFrom, systemctl, unitsIn, type Report } from './unit-state.js';

const ORDERING_PREFIX = 'chorale-order-';
const AT_ONCE = '--job-mode=ignore-dependencies';

export function isOrderingUnit(unit: string): boolean {
  return unit.startsWith(ORDERING_PREFIX);
}

/**
 * Keeps systemd from stopping an active unit and its parts before the cluster does, by a unit that is ordered between them and
 * `WORKLOADS_UNIT`, and ends with them. If that fails, the next check tries again.
 */
export function* orderAtShutdown([top, ...parts]: readonly Report[]): Steps<void> {
  const id = top?.properties?.Id;
  if (!id || top.state.code !== OcfCode.Success || unitsIn(top, 'ConsistsOf').some(isOrderingUnit)) return;
  const escaped = (unit: string): string => unit.replaceAll('\\', '\\\\');
  const words = transientUnit(`${ORDERING_PREFIX}${id.replace('@', '\\x40')}.service`, [
    `Description=Chorale: order of ${id} at shutdown`,
    `PartOf=${escaped(id)}`,
    `After=${[id, ...parts.map(({ unit }) => unit)].map(escaped).join(' ')}`,
    `Before=${WORKLOADS_UNIT}`,
  ]);
  yield { program: 'systemd-run', arguments: words, isQuery: true };
}

/**
 * While `WORKLOADS_UNIT` stops, a unit's stop job waits for it, and it waits for the unit. This then runs the jobs of the unit and
 * its dependents at once, in systemd's order among them. Otherwise it does nothing, and returns undefined.
 */
export function* stopAheadOfQueue(top: Report): Steps<StepResult | undefined> {
  if (!hasJob(yield* query(WORKLOADS_UNIT))) return undefined;
  const left = yield* queryFrom(top, (one) => unitsIn(one, 'ConsistsOf', 'RequiredBy', 'BoundBy'));
  const mayStop = (one: Report): boolean =>
    !left.some(({ properties }) => unitsIn(one, 'Before').includes(properties?.Id ?? ''));
  let result: StepResult | undefined;
  while (left.length > 0) {
    // In a cycle, the index -1 takes the last one.
    const [next] = left.splice(left.findIndex(mayStop), 1);
    const job = yield systemctl(next!.unit, 'stop', AT_ONCE);
    if (next === top) result = job;
  }
  return result;
}

/** The agent nfsserver stops rpc-gssd. At a shutdown that job waits for nfs-client.target, and so for `WORKLOADS_UNIT`. */
export function* unblockStopOf(agent: ResourceAgent): Steps<void> {
  if (agent.kind !== 'ocf' || !agent.path.endsWith('/heartbeat/nfsserver')) return;
  const script = `[ "$(systemctl is-system-running)" != stopping ] || systemctl stop ${AT_ONCE} nfs-client.target`;
  yield { program: '/bin/sh', arguments: ['-c', script] };
}

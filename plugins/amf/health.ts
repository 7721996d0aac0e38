import type { ProgramDoubt } from 'chorale/sdk/internal';
import type { Workload } from 'chorale/sdk/engine';
import type { Application, Component, Unit } from './model/entities.js';
import type { AmfModel } from './model/index.js';
import { hasFailedToStop, isFailed } from './model/life-cycle.js';
import { waitsForProxy } from './model/proxies.js';
import type { CrashLoops } from './node/crash-loops.js';
import { hostOf, isWanted, outageOf, runningUnitsOf, type Circumstances } from './outages.js';
import { AssignmentState } from './states.js';

/** An application's figures for status and metrics. */
export interface ApplicationHealth {
  readonly name: string;
  readonly instances: number;
  readonly assignedInstances: number;
  readonly failures: number;
  readonly crashLooping: string[];
  /** The failed components that AMF will not retry by itself. */
  readonly failed: string[];
  readonly withoutProxy: string[];
}

export function healthOf(model: AmfModel, crashLoops: CrashLoops): ApplicationHealth[] {
  return model.cluster.applications.map(({ name, instances, groups }) => {
    const components = groups.flatMap(({ units }) => units.flatMap((unit) => unit.components));
    return {
      name: name.slice('safApp='.length),
      instances: instances.length,
      assignedInstances: instances.filter((one) => model.assignmentOf(one) !== AssignmentState.UNASSIGNED).length,
      failures: crashLoops.failures.get(name) ?? 0,
      crashLooping: components.filter((one) => !isFailed(one) && crashLoops.isLooping(one)).map((one) => one.name),
      withoutProxy: components.filter((one) => one.unit.isUnlocked && waitsForProxy(one)).map((one) => one.name),
      failed: components.filter(needsRepair).map((one) => one.name),
    };
  });
}

function needsRepair(component: Component): boolean {
  return hasFailedToStop(component) || (isFailed(component) && !component.unit.state.pauses);
}

/** The reasons why the programs of these active units may not be running. Each names its component. */
export function doubtsAbout(units: readonly Unit[]): ProgramDoubt[] {
  return units
    .flatMap((unit) => unit.components)
    .flatMap(({ configuration: { name, agent }, state: { doubt, life } }) => {
      if (doubt?.text && doubt.life === life) return { hasEnded: doubt.hasEnded, text: `${name}: ${doubt.text}` };
      return agent?.monitorInterval === 0
        ? { hasEnded: false, text: `${name}: not monitored, because its check is off` }
        : [];
    });
}

/** An application is down if any SI that is wanted runs nowhere. */
export function workloadOf(
  { name: fullName, instances, isFrozen }: Application,
  circumstances: Circumstances,
): Workload {
  const name = fullName.slice('safApp='.length);
  const units = instances.flatMap((one) => runningUnitsOf(one, circumstances));
  const nodes = [...new Set(units.map(hostOf))];
  const doubts = doubtsAbout(units);
  const hasEnded = doubts.some((doubt) => doubt.hasEnded);
  const note = hasEnded ? ' (a process has ended)' : doubts.length > 0 ? ' (not monitored)' : '';
  const active = isFrozen ? 'frozen' : hasEnded ? 'degraded' : 'running';
  const idle = instances.length === 0 || instances.some(isWanted) ? 'not running' : 'locked';
  const state = nodes.length > 0 ? `${active} on ${nodes.join(', ')}${note}` : idle;
  for (const instance of instances) {
    const cause = outageOf(instance, circumstances);
    if (cause === undefined) continue;
    const { lastError } = instance.group.state;
    const part = instances.length > 1 ? { part: `SI ${instance.configuration.name}` } : {};
    const outage = { ...part, cause, remedy: 'see chorale amf', ...(lastError && { lastError }) };
    const absent = circumstances.unconfirmedOf(instance);
    if (absent.length === 0) return { name, state, outage };
    const unconfirmed = { nodes: absent.map(({ host }) => host), lostMs: absent[0]!.lostMs };
    const last = `may still run on ${unconfirmed.nodes.join(', ')}`;
    return { name, state: nodes.length > 0 ? state : last, outage: { ...outage, unconfirmed } };
  }
  return { name, state };
}

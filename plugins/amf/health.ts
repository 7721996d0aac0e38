import type { AmfModel } from './model/index.js';
import { isFailed } from './model/life-cycle.js';
import { waitsForProxy } from './model/proxies.js';
import type { CrashLoops } from './node/crash-loops.js';
import { AssignmentState } from './states.js';

/** An application's figures for status and metrics. */
export interface ApplicationHealth {
  readonly name: string;
  readonly instances: number;
  readonly assignedInstances: number;
  readonly failures: number;
  readonly crashLooping: string[];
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
      failed: components.filter(isFailed).map((one) => one.name),
    };
  });
}

import type { Style } from '../../../client/command/style.js';
import type { PluginView, WorkloadView } from '../../../client/protocol/control.proto.js';

type Field = [name: string, value: string];

/** A line for each workload, with the field that the service has for it. */
export function workloadFields({ workloads, fields }: PluginView, style: Style): Field[] {
  const details = new Map(fields.map(({ name, value }) => [name, value]));
  const lines = (workloads?.shown ?? []).map((one): Field => {
    const detail = details.get(one.name) ?? one.state;
    return [one.name, `${stateOf(one, style)}${detail === one.state ? '' : `, ${detail}`}`];
  });
  return [...lines, ...omitted(workloads?.omitted)];
}

/** A line for each state and place, with the names of its workloads. */
export function groupedWorkloadFields({ workloads }: PluginView, style: Style): Field[] {
  const groups = new Map<string, string[]>();
  for (const { name, state, outage } of workloads?.shown ?? [])
    groups.set(state, [...(groups.get(state) ?? []), outage === '' ? name : style.red(name)]);
  return [...[...groups].map(([state, names]): Field => [state, names.join(' ')]), ...omitted(workloads?.omitted)];
}

function stateOf({ state, outage }: WorkloadView, style: Style): string {
  return outage === '' ? state : style.red(state);
}

function omitted(count = 0): Field[] {
  return count > 0 ? [['...', `${count} more`]] : [];
}

import type { Application, Component } from '../model/entities.js';
import { HaState, Presence } from '../states.js';

/** The SIs that are active, at least in part, on these nodes. `isStopping`: those that they are giving up instead. */
export function* instancesOn(
  applications: readonly Application[],
  isPresent: (nodeId: number) => boolean,
  isStopping = false,
): Iterable<string> {
  for (const unit of applications.flatMap(({ groups }) => groups.flatMap(({ units }) => units))) {
    const { member } = unit.node.state;
    if (member === undefined || !isPresent(member)) continue;
    for (const [instance, { ha, components }] of unit.assignments) {
      const isActive = ([work, name]: [string, string]): boolean => {
        const { isAware, isRunning, state } = unit.component(name);
        if (isStopping)
          return isAware ? state.held[work] === HaState.QUIESCED : state.presence === Presence.TERMINATING;
        return isRunning && (state.held[work] === HaState.ACTIVE || (!isAware && ha === HaState.ACTIVE));
      };
      if (Object.entries(components).some(isActive)) yield instance;
    }
  }
}

/** Whether the component's next order or call would activate an SI that passes the test. */
export function activates({ unit, isAware, state }: Component, test: (instance: string) => boolean): boolean {
  const starts = !isAware && state.order?.kind === 'instantiate';
  const isCalled = (instance: string): boolean =>
    state.calls.some(({ ha, works }) => ha === HaState.ACTIVE && works.some((work) => work.endsWith(`,${instance}`)));
  if (!starts && (state.order !== undefined || state.calls.length === 0)) return false;
  return unit.assignments.some(
    ([instance, { ha }]) => (starts ? ha !== HaState.STANDBY : isCalled(instance)) && test(instance),
  );
}

import { SaError } from 'chorale/sdk/library';
import { hasOnlyAgents } from '../configuration/escalation.js';
import { Presence } from '../states.js';
import type { ModelListener } from './listener.js';
import type { Application, Component, Group } from './entities.js';
import { hasFailedToStop, isFailed } from './life-cycle.js';
import { trialOf } from './trial.js';

/** Throws an SaError unless AMF can leave the application as it is now. */
export function freeze(application: Application): void {
  const { groups, state, name } = application;
  if (state.frozen === 'yes') return;
  if (!groups.every(({ configuration }) => hasOnlyAgents(configuration)))
    throw new SaError('ERR_BAD_OPERATION', `${name} has programs that only AMF can start: use "chorale amf lock"`);
  const isBusy = ({ state: own }: Component): boolean => own.order !== undefined || own.waits === true;
  if (componentsOf(application).some(isBusy) || groups.some(({ units }) => units.some(trialOf)))
    throw new SaError('ERR_TRY_AGAIN', `${name} is being started, stopped or probed; try again when that is done`);
  state.frozen = 'yes';
  for (const group of groups) {
    delete group.state.swap;
    delete group.state.adjusts;
    delete group.state.adjustsSoon;
  }
}

/** The operator may have started a resource on any node, so nothing starts before the idle SUs are probed. */
export function unfreeze(application: Application): void {
  if (application.state.frozen !== 'yes') return;
  application.state.frozen = 'ending';
  for (const component of componentsOf(application)) {
    const { state } = component;
    if (state.presence === Presence.INSTANTIATION_FAILED) state.presence = Presence.UNINSTANTIATED;
    if (state.presence !== Presence.UNINSTANTIATED) continue;
    state.attempts = 0;
    state.unclean = true;
  }
}

/** Returns whether the probes have ended the freeze. */
export function finishUnfreeze(application: Application, listener: ModelListener): boolean {
  if (application.state.frozen !== 'ending') return false;
  const mayRun = (one: Component): boolean =>
    one.unit.node.isUp && one.state.unclean === true && (hasFailedToStop(one) || !isFailed(one));
  if (componentsOf(application).some(mayRun) || application.groups.some((one) => listener.hasLeftovers?.(one)))
    return false;
  delete application.state.frozen;
  return true;
}

export function assertUnfrozen(groups: readonly Group[]): void {
  const frozen = groups.find(({ application }) => application.isFrozen);
  if (frozen !== undefined) throw frozenError(frozen.application);
}

export function frozenError({ name }: Application): SaError {
  const short = name.slice('safApp='.length);
  return new SaError('ERR_BAD_OPERATION', `${short} is frozen: run "chorale amf unfreeze ${short}" first`);
}

function componentsOf({ groups }: Application): Component[] {
  return groups.flatMap(({ units }) => units.flatMap(({ components }) => components));
}

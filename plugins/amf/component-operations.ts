import type { Machine, OrderedContext, ReplyTo } from 'chorale/sdk/engine';
import { SaError, type Nothing, type Operation } from 'chorale/sdk/library';
import { notAsked } from './component-rights.js';
import type { Component } from './model/entities.js';
import type { AmfModel } from './model/index.js';
import { registered, registrable } from './model/registration.js';
import type { NodeDuty } from './node/duty.js';
import { Operations } from './protocol.js';
import { protectionGroupOf, type ProtectionGroups } from './protection-groups.js';
import { HaState, RecommendedRecovery } from './states.js';

const decoder = new TextDecoder();

interface Dependencies {
  readonly duty: NodeDuty;
  readonly groups: ProtectionGroups;
  readonly machine: Machine;
  /** Throws an SaError while AMF has no configuration. */
  model(): AmfModel;
  change<Q>(operation: Operation<Q, Nothing>, handle: (request: Q, context: OrderedContext) => void): void;
  serveLocal<Q, R>(operation: Operation<Q, R>, handle: (request: Q, to: ReplyTo) => R): void;
}

/** Serves the calls of the AMF library. */
export function serveComponents(dependencies: Dependencies): void {
  const { change, model, duty } = dependencies;
  const answer = (node: number, invocation: number, ok: boolean, completes: boolean): void => {
    const isPrivate = duty.answered(node, invocation, ok, completes);
    if (!model().answered(invocation, ok, completes) && !isPrivate) throw notAsked(invocation);
  };
  serveLocalOperations(dependencies);
  change(Operations.register, (request, { owner }) => {
    const component = registrable(model().cluster, request, owner);
    for (const one of [model(), duty.privateModel]) {
      const same = one?.cluster.components.get(component.name);
      if (same !== undefined) one!.registered(same, owner, request.proxy || undefined, request.namedWork);
    }
  });
  change(Operations.unregister, (request, { owner }) => {
    model().unregister(registered(model().cluster, request, owner));
  });
  change(Operations.respond, ({ invocation, ok }, { node }) => answer(node, invocation, ok, false));
  change(Operations.quiescingComplete, ({ invocation, ok }, { node }) => answer(node, invocation, ok, true));
  change(Operations.errorReport, ({ component: name, recovery, cause }) => {
    checkRecovery(recovery);
    const component = componentOf(model(), name);
    if (!component.isRunning) throw new SaError('ERR_INVALID_PARAM', `${name} does not run`);
    model().error(component, recovery, cause || 'it was reported');
  });
  change(Operations.errorClear, ({ component }) => model().cleared(componentOf(model(), component)));
}

/** Operations that the client's own node answers. */
function serveLocalOperations({ serveLocal, model, duty, groups, machine }: Dependencies): void {
  const act = <Q>(operation: Operation<Q, Nothing>, handle: (request: Q, to: ReplyTo) => void): void =>
    serveLocal(operation, (request, to) => {
      handle(request, to);
      return {};
    });
  act(Operations.healthcheckStart, (request, { owner }) => {
    checkRecovery(request.recovery);
    const { configuration, state, isProxied, name } = componentOf(model(), request.component);
    const key = decoder.decode(request.key);
    const found = configuration.healthChecks.find((one) => one.name === key);
    if (found === undefined) throw new SaError('ERR_NOT_EXIST', `${name} has no health check "${key}"`);
    if (!isProxied && state.owner !== undefined && state.owner !== owner) {
      throw new SaError('ERR_NOT_EXIST', `${name} is another process`);
    }
    duty.healthChecks.start(owner, request, found);
  });
  act(Operations.healthcheckConfirm, (request) => duty.healthChecks.confirm(request));
  act(Operations.healthcheckStop, (request) => duty.healthChecks.stop(request));
  act(Operations.healthcheckAnswer, ({ invocation, ok }) => duty.healthChecks.answer(invocation, ok));
  act(Operations.pmStart, (request) => {
    checkRecovery(request.recovery);
    componentOf(model(), request.component);
    if (machine.processName(request.pid) === '') {
      throw new SaError('ERR_NOT_EXIST', `there is no process ${request.pid} on this node`);
    }
    duty.monitors.start(request);
  });
  act(Operations.pmStop, (request) => {
    componentOf(model(), request.component);
    duty.monitors.stop(request);
  });
  serveLocal(Operations.haStateGet, ({ component, work }) => {
    const { held, calls } = componentOf(duty.privateModel ?? model(), component).state;
    const isQuiescing = calls.some(
      ({ ha, accepted, works }) => ha === HaState.QUIESCING && accepted && works.includes(work),
    );
    const ha = isQuiescing ? HaState.QUIESCING : held[work];
    if (ha === undefined) throw new SaError('ERR_NOT_EXIST', `${component} does not have ${work}`);
    return { ha };
  });
  serveLocal(Operations.track, ({ work, changes }, { owner }) => {
    if (!model().cluster.works.has(work)) throw new SaError('ERR_NOT_EXIST', `AMF has no CSI ${work}`);
    const group = protectionGroupOf(model(), work);
    if (changes) groups.follow(owner, group);
    return group;
  });
  act(Operations.trackStop, ({ work }, { owner }) => groups.unfollow(owner, work));
}

function componentOf({ cluster }: AmfModel, name: string): Component {
  const component = cluster.components.get(name);
  if (component === undefined) throw new SaError('ERR_NOT_EXIST', `AMF has no component ${name}`);
  return component;
}

/** Validates a recovery that a client recommends. */
function checkRecovery(recovery: number): void {
  if (recovery >= RecommendedRecovery.NO_RECOMMENDATION && recovery <= RecommendedRecovery.CLUSTER_RESET) return;
  throw new SaError('ERR_INVALID_PARAM', `${recovery} is not a valid recommended recovery: use 1 to 7`);
}

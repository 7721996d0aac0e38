import { allows, type Grant } from 'chorale/sdk/engine';
import { SaError } from 'chorale/sdk/library';
import type { LocalCommands } from './local-commands.js';
import type { Cluster, Component } from './model/entities.js';
import type { NodeDuty } from './node/duty.js';
import { Operations } from './protocol.js';
import { RecommendedRecovery } from './states.js';

/** The calls of the AMF library. All other operations are for operators. */
export const COMPONENT_REQUESTS = (
  [
    ...['register', 'unregister', 'respond', 'quiescingComplete', 'errorReport', 'errorClear'],
    ...['healthcheckStart', 'healthcheckConfirm', 'healthcheckStop', 'healthcheckAnswer'],
    ...['pmStart', 'pmStop', 'haStateGet', 'track', 'trackStop'],
  ] as (keyof typeof Operations)[]
).map((name) => Operations[name].id);

/** The fields by which those calls name what they touch. A health check has an `invocation` of another kind. */
interface Named {
  readonly component?: string;
  readonly proxy?: string;
  readonly recovery?: number;
  readonly invocation?: number;
  readonly work?: string;
}

/** With the final comma, a grant for `safApp=shop` does not cover `safApp=shop2`. */
const asPrefix = (name: string): string => `${name},`;

/** For each of these components that has a `user`: the prefixes that cover it, and the components whose proxy it may be. */
export function programUsersOf(
  components: readonly Component[],
  commands: LocalCommands,
): [user: string, prefix: string][] {
  return components.flatMap((component) => {
    const { user = '', category } = commands.of(component) ?? {};
    if (user === '') return [];
    const proxied = category === 'proxy' ? component.cluster.proxied.filter((one) => mayProxy(component, one)) : [];
    return [component, ...proxied].map(({ name }): [string, string] => [user.split(':')[0]!, asPrefix(name)]);
  });
}

function mayProxy({ unit: { group } }: Component, { unit, proxyWorks }: Component): boolean {
  return unit.group.application === group.application || proxyWorks.some(({ instance }) => instance.group === group);
}

/** Throws ERR_ACCESS unless the grant covers a call of the AMF library. */
export function checkComponentCall(
  grant: Grant,
  operation: number,
  call: Named,
  cluster: Cluster,
  duty: NodeDuty,
): void {
  const right = operation === Operations.haStateGet.id ? 'read' : 'write';
  const check = (name: string | undefined): void => {
    if (name && !allows(grant, right, asPrefix(name))) throw denied(`${name} is not a component of this user`);
  };
  if ((call.recovery ?? 0) > RecommendedRecovery.COMPONENT_FAILOVER)
    throw denied('only an operator may recommend the recovery of a node or of the cluster');
  if (call.component !== undefined) [call.component, call.proxy].forEach(check);
  else if (operation === Operations.healthcheckAnswer.id) check(duty.healthChecks.componentOf(call.invocation!));
  else if (call.invocation !== undefined) {
    const asked = [duty.privateModel?.cluster, cluster].flatMap((one) => askedComponent(one, call.invocation!) ?? []);
    // By the time that the response is ordered, the number might be that of any component's callback.
    if (asked.length === 0) throw notAsked(call.invocation);
    for (const { name } of asked) check(name);
  } else if (operation === Operations.track.id) {
    const groups = cluster.works.get(call.work!)?.application.groups;
    const names = groups?.flatMap(({ units }) => units.flatMap(({ components }) => components.map(({ name }) => name)));
    if (names?.some((name) => allows(grant, 'read', asPrefix(name))) === false)
      throw denied(`${call.work!} belongs to an application without a component of this user`);
  }
}

function askedComponent(cluster: Cluster | undefined, id: number): Component | undefined {
  for (const component of cluster?.components.values() ?? []) {
    const { calls, order } = component.state;
    if (order?.id === id || calls.some((call) => call.id === id)) return component;
  }
  return undefined;
}

export function notAsked(invocation: number): SaError {
  return new SaError('ERR_INVALID_PARAM', `no callback with invocation ${invocation} expects this response`);
}

function denied(reason: string): SaError {
  return new SaError('ERR_ACCESS', reason);
}

import { parseAgentMetadata } from 'chorale/sdk/agents';
import { childrenOf, type ClusterElement } from 'chorale/sdk/engine';
import { messageOf } from 'chorale/sdk/library';
import type { Device } from '../configuration/types.js';
import { FENCING_ACTIONS, isTrue } from './arguments.js';

/** The action to use if an agent lacks the configured one. Fabric agents cannot reboot. */
const SUBSTITUTES = new Map(
  Object.entries({ enable: 'on', disable: 'off', on: 'enable', off: 'disable', reboot: 'off' }),
);

export interface AgentParameter {
  readonly name: string;
  /** string, boolean, integer, second or select. */
  readonly type: string;
  readonly required: boolean;
  readonly default?: string;
  /** The choices of a `select`. */
  readonly values: readonly string[];
  /** The old name that this one replaces. */
  readonly obsoletes?: string;
  readonly deprecated: boolean;
  readonly description: string;
}

export interface AgentMetadata {
  readonly name: string;
  readonly summary: string;
  readonly description: string;
  readonly parameters: readonly AgentParameter[];
  readonly actions: readonly string[];
  /** The actions that work only on the node that they concern (`on_target`). */
  readonly targetActions: readonly string[];
  /** It is a fabric agent, whose nodes must be unfenced at their start. */
  readonly needsUnfencing: boolean;
  /**
   * `fabric`: it cuts a running node off from its storage. `heuristic`: it only decides whether its method goes on. `other`: it can
   * neither reboot nor switch on nor report, as fence_kdump, which waits for a crashed node's message.
   */
  readonly kind: 'power' | 'fabric' | 'heuristic' | 'other';
}

export function hasStatus(metadata: AgentMetadata | undefined): boolean {
  return metadata?.actions.includes('status') === true;
}

/** An agent that declares no actions may have any. */
export function hasAction(metadata: AgentMetadata | undefined, action: string): boolean {
  return metadata === undefined || metadata.actions.length === 0 || metadata.actions.includes(action);
}

/** The agent's name for a configured action, or its default for none; undefined if it lacks the action. */
export function actionFor(wanted: string, metadata: AgentMetadata | undefined): string | undefined {
  if (wanted !== '') return [wanted, SUBSTITUTES.get(wanted) ?? wanted].find((one) => hasAction(metadata, one));
  const defaultValue = metadata?.parameters.find(({ name }) => name === 'action')?.default?.toLowerCase() || 'reboot';
  return [defaultValue, 'reboot', 'off', 'disable'].find(
    (one) => FENCING_ACTIONS.includes(one) && hasAction(metadata, one),
  );
}

export function missingAction({ agent }: Device, action: string): string {
  return `${agent} has no action "${action || 'off'}"; see "chorale fence describe ${agent}"`;
}

/** Throws an Error that names the cause. */
export function parseMetadata(name: string, xml: string): AgentMetadata {
  let parsed;
  try {
    parsed = parseAgentMetadata(xml);
  } catch (error) {
    throw new Error(`${name}: ${messageOf(error)}`, { cause: error });
  }
  const { root, texts } = parsed;
  const textOf = (element: ClusterElement, child: string): string =>
    (texts.get(inside(element, child)[0]!) ?? '').replace(/\s+/g, ' ').trim();
  const actions = inside(root, 'actions', 'action').map(([, attributes]) => attributes);
  const metadata = {
    name,
    summary: root[1]['shortdesc'] ?? '',
    description: textOf(root, 'longdesc'),
    parameters: inside(root, 'parameters', 'parameter').map((one) => parameterOf(one, textOf(one, 'shortdesc'))),
    actions: actions.map((action) => action['name'] ?? ''),
    targetActions: actions.flatMap(({ name: action = '', on_target: flag }) => (isTrue(flag) ? action : [])),
    // `required` is the former name of `automatic`.
    needsUnfencing: actions.some((one) => one['name'] === 'on' && isTrue(one['automatic'] ?? one['required'])),
  };
  return { ...metadata, kind: kindOf(metadata, root[1]['name'] ?? '') };
}

function kindOf(metadata: Omit<AgentMetadata, 'kind'>, declaredName: string): AgentMetadata['kind'] {
  const { summary, actions, targetActions, needsUnfencing } = metadata;
  // The metadata has no flag for heuristics, whose actions are those of a power switch without `status`.
  if (/heuristic/i.test(actions.includes('status') ? declaredName : `${declaredName} ${summary}`)) return 'heuristic';
  if (needsUnfencing || targetActions.includes('on') || actions.includes('enable')) return 'fabric';
  return ['reboot', 'on', 'status'].some((action) => actions.includes(action)) ? 'power' : 'other';
}

function parameterOf(element: ClusterElement, description: string): AgentParameter {
  const { name = '', required, obsoletes, deprecated } = element[1];
  const { type = 'string', default: defaultValue } = inside(element, 'content')[0]?.[1] ?? {};
  return {
    name,
    type,
    required: required === '1',
    ...(defaultValue !== undefined && { default: defaultValue }),
    values: inside(element, 'content', 'option').map(([, { value = '' }]) => value),
    ...(obsoletes !== undefined && { obsoletes }),
    deprecated: deprecated === '1',
    description,
  };
}

function inside(root: ClusterElement, ...path: string[]): readonly ClusterElement[] {
  return path.reduce(childrenOf, [root]);
}

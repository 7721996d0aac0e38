import { secretsIn } from 'chorale/sdk/engine';
import type { ConfiguredNode, DeviceUse, Parameters } from '../configuration/types.js';

/** Actions after which a node is off, or cut off from its storage. Without one, an agent reboots or disables. */
export const FENCING_ACTIONS = ['', 'off', 'reboot', 'disable'];

/** It is written like an agent's parameter, but the agent does not get it. */
export const VOUCHED = 'vouched';

/** The value that the agent uses: that of the last parameter with one of these names. The agents strip quotes. */
export function valueOf({ parameters, device }: DeviceUse, ...names: readonly string[]): string | undefined {
  const last = [...parameters, ...device.parameters].findLast(([name]) => names.includes(name.replaceAll('-', '_')));
  return last?.[1].trim().replace(/^"(.*)"$/, '$1');
}

export function isTrue(value: string | undefined): boolean {
  return /^(1|yes|on|true)$/i.test(value ?? '');
}

/** The operator has declared that a success of this line cuts the node off. */
export function isVouched(use: DeviceUse): boolean {
  return isTrue(valueOf(use, VOUCHED));
}

/** The configured action in lower case; empty for the agent's default. `option` is its name in old files. */
export function actionOf(use: DeviceUse): string {
  return (valueOf(use, 'action') || valueOf(use, 'option') || '').toLowerCase();
}

/** False for the lines of a method that restore the power. */
export function switchesOff(use: DeviceUse): boolean {
  return FENCING_ACTIONS.includes(actionOf(use));
}

/** The lines that switch the node off. Dual power supplies name each port twice. */
export function fencingUsesOf({ methods }: ConfiguredNode): DeviceUse[] {
  return methods.flatMap(({ uses }) => uses.filter(switchesOff));
}

/** The line without the action of either of its elements. */
export function withoutAction({ device, parameters }: DeviceUse): DeviceUse {
  const others = (all: Parameters) => all.filter(([name]) => name !== 'action' && name !== 'option');
  return { device: { ...device, parameters: others(device.parameters) }, parameters: others(parameters) };
}

/** The time for which the agent waits before it fences. */
export function delayMsOf(use: DeviceUse): number {
  return Math.max(0, 1000 * Number(valueOf(use, 'delay')) || 0);
}

/**
 * An agent's arguments, in fenced's order. `action` replaces the configured one. Current agents ignore `option`, and old ones read
 * nothing else, so a line with `option` gets both.
 */
export function argumentsOf(use: DeviceUse, nodeName?: string, action = actionOf(use)): Parameters {
  const { device, parameters: own } = withoutAction(use);
  const actionNames = valueOf(use, 'option') === undefined ? ['action'] : ['action', 'option'];
  return [
    ...own,
    ...(nodeName === undefined || own.some(([name]) => name === 'nodename') ? [] : [['nodename', nodeName] as const]),
    ...(action === '' ? [] : actionNames.map((name) => [name, action] as const)),
    ...device.parameters,
  ].filter(([name]) => name !== VOUCHED);
}

export function inputOf(parameters: Parameters): string {
  return parameters.map(([name, value]) => `${name}=${value}\n`).join('');
}

/** Agents repeat their arguments in errors and in verbose output. */
export function secretsOf(parameters: Parameters): string[] {
  return parameters.flatMap(([name, value]) => secretsIn(name, value));
}

import { isSecretParameter } from 'chorale/sdk/engine';
import type { DeviceUse, Parameters } from '../configuration/types.js';

/** `option` is the name of `action` in old agents. */
const ACTION_NAMES = ['action', 'option'];

/** The value that the agent uses: that of the last parameter with one of these names. */
function valueOf({ parameters, device }: DeviceUse, names: readonly string[]): string | undefined {
  return [...parameters, ...device.parameters].findLast(([name]) => names.includes(name))?.[1];
}

/** The configured action in lower case; empty if the agent uses its default. */
export function actionOf(use: DeviceUse): string {
  return (valueOf(use, ACTION_NAMES) ?? '').trim().toLowerCase();
}

/** The time for which the agent waits before it fences. */
export function delayMsOf(use: DeviceUse): number {
  return Math.max(0, 1000 * Number(valueOf(use, ['delay'])) || 0);
}

/** An agent's arguments, in fenced's order. `action` replaces the configured one. */
export function argumentsOf(use: DeviceUse, nodeName?: string, action?: string): Parameters {
  const own = use.parameters;
  const all: Parameters = [
    ...own,
    ...(nodeName === undefined || own.some(([name]) => name === 'nodename') ? [] : [['nodename', nodeName] as const]),
    ...(action === undefined ? [] : [['action', action] as const]),
    ...use.device.parameters,
  ];
  const isReplaced = ([name, value]: Parameters[number]): boolean =>
    action !== undefined && ACTION_NAMES.includes(name) && value !== action;
  return all.filter((parameter) => !isReplaced(parameter));
}

/** Agents repeat their arguments in errors and in verbose output. */
export function secretsOf(parameters: Parameters): string[] {
  return parameters.filter(([name, value]) => isSecretParameter(name) && value !== '').map(([, value]) => value);
}

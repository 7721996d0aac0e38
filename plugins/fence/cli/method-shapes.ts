import { actionOf, switchesOff, withoutAction } from '../agents/arguments.js';
import { actionFor, hasAction, type AgentMetadata } from '../agents/metadata.js';
import type { Device, DeviceUse } from '../configuration/types.js';

export type MetadataOf = (device: Device) => {
  readonly metadata: AgentMetadata | undefined;
  readonly kind: AgentMetadata['kind'];
};

/**
 * The lines of a method with those of a further device, or the error. Heuristics come first. All power supplies go off before one
 * comes on, because two reboots in a row would leave the node running.
 */
export function withDevice(
  uses: readonly DeviceUse[],
  added: readonly DeviceUse[],
  metadataOf: MetadataOf,
): DeviceUse[] | string {
  const all = metadataOf(added[0]!.device).kind === 'heuristic' ? [...added, ...uses] : [...uses, ...added];
  const [off, on] = [all.filter(switchesOff), all.filter((use) => !switchesOff(use))];
  const supplies = off.filter((use) => isSupply(use, metadataOf));
  if (supplies.length < 2) return [...off, ...on];
  const rebooting = supplies.filter((use) => actionOf(use) !== 'off');
  for (const { device } of rebooting) {
    const cause = 'both power supplies must be off at the same time, but';
    if (!hasAction(metadataOf(device).metadata, 'off')) return `${cause} ${device.agent} has no action "off"`;
    if (actionOf({ device, parameters: [] }) !== '') return `${cause} ${device.name} sets its own action: remove that`;
  }
  // The operator has chosen that a fenced node stays off.
  const staysOff = on.length === 0 && rebooting.length < supplies.length;
  const restored = staysOff ? [] : rebooting.filter(({ device }) => hasAction(metadataOf(device).metadata, 'on'));
  return [
    ...off.map((use) => (rebooting.includes(use) ? withAction(use, 'off') : use)),
    ...on,
    ...restored.map((use) => withAction(use, 'on')),
  ];
}

/** The reverse of `withDevice`. It is empty if nothing is left that cuts the node off. */
export function withoutDevice(uses: readonly DeviceUse[], name: string, metadataOf: MetadataOf): DeviceUse[] {
  const rest = uses.filter(({ device }) => device.name !== name);
  if (!rest.some((use) => switchesOff(use) && metadataOf(use.device).kind !== 'heuristic')) return [];
  const supplies = uses.filter((use) => switchesOff(use) && isSupply(use, metadataOf));
  const [last, ...others] = supplies.filter((use) => rest.includes(use));
  if (last === undefined || others.length > 0 || supplies.length === 1) return rest;
  const on = rest.find((use) => use.device.name === last.device.name && !switchesOff(use));
  if (on === undefined && hasAction(metadataOf(last.device).metadata, 'on')) return rest;
  return rest.filter((use) => use !== on).map((use) => (use === last ? withoutAction(use) : use));
}

/** The lines with which this fabric device leaves its port closed. They say `off` where the agent's default is `reboot`. */
export function withClosedPort(uses: readonly DeviceUse[], name: string, metadataOf: MetadataOf): DeviceUse[] {
  return uses.flatMap((use) => {
    if (use.device.name !== name) return use;
    if (!switchesOff(use)) return [];
    const { metadata } = metadataOf(use.device);
    return actionFor(actionOf(use), metadata) === 'reboot' ? withAction(use, 'off') : use;
  });
}

/** An agent that declares no actions may switch power too. */
function isSupply({ device }: DeviceUse, metadataOf: MetadataOf): boolean {
  const { kind, metadata } = metadataOf(device);
  return kind === 'power' || (kind === 'other' && hasAction(metadata, 'reboot'));
}

function withAction(use: DeviceUse, action: string): DeviceUse {
  return { device: use.device, parameters: [...withoutAction(use).parameters, ['action', action]] };
}

import type { RingsView } from '../protocol/control.proto.js';
import type { Style } from './style.js';

export const ROLES: Readonly<Record<string, string>> = {
  member: 'not a gateway',
  standby: 'a standby gateway',
  active: 'the active gateway',
};

/** The line of `chorale status`. */
export function ringsField(view: RingsView | undefined, style: Style): [string, string][] {
  if (view === undefined) return [];
  const there = view.rings.filter(({ state }) => state === 'local' || state === 'connected').length;
  const majority =
    view.majority === undefined ? '' : `, ${view.majority.hasMajority ? 'majority' : style.red('no majority')}`;
  return [
    [
      'rings',
      `${view.ring}, ${ROLES[view.role] ?? view.role}; ${there} of ${view.rings.length} rings connected${majority}`,
    ],
  ];
}

import { writeFileSync } from 'node:fs';

/** Linux's magic SysRq interface. */
const SYSRQ = '/proc/sysrq-trigger';

export const MachineSwitch = { RESTART: 'b', OFF: 'o' } as const;
export type MachineSwitch = (typeof MachineSwitch)[keyof typeof MachineSwitch];

/** Reboots or powers off at once, without a shutdown. Throws unless the process runs as root. */
export function pullSwitch(to: MachineSwitch): void {
  writeFileSync(SYSRQ, to);
}

import { writeFileSync } from 'node:fs';

/** Linux's magic SysRq interface. */
const SYSRQ = '/proc/sysrq-trigger';

export const SysrqCommand = { RESTART: 'b', OFF: 'o' } as const;
export type SysrqCommand = (typeof SysrqCommand)[keyof typeof SysrqCommand];

/** Reboots or powers off at once, without a shutdown. Throws unless the process runs as root. */
export function triggerSysrq(to: SysrqCommand): void {
  writeFileSync(SYSRQ, to);
}

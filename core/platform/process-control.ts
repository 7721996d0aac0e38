import { SysrqCommand, triggerSysrq } from './sysrq.js';
import { loadNative, type NativeAddon } from './native.js';

/** The part of the addon that a time-critical program needs for its own process. */
export type ProcessControl = Pick<
  NativeAddon,
  'lockPidFile' | 'lockMemory' | 'setRoundRobin' | 'setChildrenOrdinary' | 'endWithin'
>;

/** The addon's calls for processes. It loads the addon at first use. */
export const processControl: () => ProcessControl = loadNative;

/** Reboots at once, without a shutdown. Throws if this process is not allowed to. */
export function rebootMachine(): void {
  triggerSysrq(SysrqCommand.RESTART);
}

import { readFileSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { attempt } from 'chorale/sdk/library';
import type { FenceConfiguration } from '../configuration/types.js';

type Settings = Pick<
  FenceConfiguration,
  'nodes' | 'cleanStart' | 'skipUndefined' | 'watchdogSeconds' | 'watchdogDevice'
>;

const RUNS_TWICE = 'so the work of a node that is cut off when the others start can run twice';

/** Warns of valid settings that can cost a second copy or a reset. The status omits them, because they may be intended. */
export function checkSettings(settings: Settings, watchdogs = '/sys/class/watchdog'): string[] {
  const { nodes, cleanStart, skipUndefined, watchdogSeconds, watchdogDevice } = settings;
  const warnings: string[] = [];
  const exempt = nodes.filter(({ methods }) => skipUndefined && watchdogSeconds === 0 && methods.length === 0);
  const names = exempt.map(({ name }) => name).join(', ');
  if (nodes.length > 1 && cleanStart) warnings.push(`clean_start turns startup fencing off, ${RUNS_TWICE}: remove it`);
  else if (nodes.length > 1 && names !== '')
    warnings.push(
      `skip_undefined exempts ${names} from startup fencing, ${RUNS_TWICE}: remove it, or add fence methods`,
    );
  if (watchdogSeconds > 0 && hasNoWayOut(watchdogDevice, watchdogs))
    warnings.push(
      `${watchdogDevice} cannot be disarmed, so a graceful stop of the daemon resets the node: load its driver with nowayout=0`,
    );
  return warnings;
}

/** Opening the device would arm it. A kernel without CONFIG_WATCHDOG_SYSFS does not tell. */
function hasNoWayOut(device: string, watchdogs: string): boolean {
  const name = basename(attempt(() => realpathSync(device)) ?? device).replace(/^watchdog$/, 'watchdog0');
  return attempt(() => readFileSync(join(watchdogs, name, 'nowayout'), 'utf8'))?.trim() === '1';
}

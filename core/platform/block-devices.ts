import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../base/errors.js';

/** The paths of this machine's block devices, without the components of a volume or an array, which expose the same data again. */
export function blockDevices(system = '/sys/class/block', devices = '/dev'): string[] {
  return namesIn(system)
    .filter((name) => {
      const folder = join(system, name);
      const isPart = namesIn(join(folder, 'holders')).length > 0 || existsSync(join(folder, 'md'));
      return !isPart && Number(readFileSync(join(folder, 'size'), 'utf8')) > 0;
    })
    .map((name) => join(devices, name.replaceAll('!', '/')))
    .sort();
}

function namesIn(folder: string): string[] {
  return attempt(() => readdirSync(folder)) ?? [];
}

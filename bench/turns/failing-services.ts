import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fenceDevice } from './fence.js';
import { range, row, until, type Scenario } from './row.js';

/** Each start runs a process. */
const SERVICES = 30;

/** The resource manager with services whose script cannot start. */
export const failingServices: Scenario = {
  name: 'failing services',
  service: 'rgmanager',
  clusterConf(directory) {
    const text = `#!/bin/sh\n[ "$1" = start ] && echo >>${directory}/starts\n[ "$1" = stop ]\n`;
    const services = range(SERVICES).map((i) => {
      // Two resources cannot have the same file.
      const script = join(directory, `script${i}`);
      writeFileSync(script, text, { mode: 0o755 });
      return `<service name="s${i}"><script name="s${i}" file="${script}"/></service>`;
    });
    return `${fenceDevice(directory, 0)}<fence_daemon post_join_delay="0"/><rm>${services.join('')}</rm>`;
  },
  rows: () => [
    row('retry; 30 services fail to start twice', (rig) => {
      const starts = join(rig.directory, 'starts');
      return until(async () => existsSync(starts) && readFileSync(starts).length >= 2 * SERVICES);
    }),
  ],
};

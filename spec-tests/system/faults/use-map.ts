import { setTimeout } from 'node:timers/promises';
import { openCmap, type CmapClient, type CsError } from 'chorale/cmap';
import { MAP_PREFIX } from './history.js';
import { now, restIfQuiet, served, write, type User } from './writing.js';

/** All programs overwrite this key, and follow it. */
const SHARED_KEY = 'cluster.shared';
let changes = 0;
let trackers = 0;

/** Changes the cluster map. Most changes add a key of their own, so that no later change hides their loss. */
export async function useMap(user: User): Promise<void> {
  await using cmap = await openCmap({ path: user.path });
  const tracker = ++trackers;
  await cmap.onChange(SHARED_KEY, ({ newValue }) => {
    if (newValue !== undefined) write({ is: 'notified', at: now(), tracker, change: String(newValue.value) });
  });
  for (;;) {
    await restIfQuiet(user, 'cmap');
    await change(cmap, `${user.number}.${++changes}`, changes % 3 !== 0 && user.keysLeft-- > 0);
    await setTimeout(user.mapEveryMs);
  }
}

async function change(cmap: CmapClient, change: string, addsKey: boolean): Promise<void> {
  const entry = { is: 'set', change, addsKey, from: now() } as const;
  write({ ...entry, result: 'unknown', to: entry.from });
  try {
    await cmap.set(addsKey ? MAP_PREFIX + change : SHARED_KEY, 'string', change);
    write({ ...entry, result: 'acknowledged', to: now() });
    served('cmap', entry.from);
  } catch (thrown) {
    const { spec } = thrown as CsError;
    if (spec === 'CS_ERR_FAILED_OPERATION') write({ ...entry, result: 'refused', to: now() });
    else if (spec !== 'CS_ERR_INTERRUPT') throw thrown;
  }
}

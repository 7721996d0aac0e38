/** What the test itself reads from a daemon, between the faults. */
import { openCmap } from 'chorale/cmap';
import { MsgLibrary } from 'chorale/msg';
import { B_01_01, daemonBindings } from 'chorale/sdk';
import { ControlClient } from '../../../core/client/control-client.js';
import type { Overview } from '../../../core/client/protocol/overview.js';
import type { Daemon } from '../interop/lab.js';
import { MAP_PREFIX, QUEUE } from './history.js';

export async function overviewOf({ socket }: Daemon): Promise<Overview> {
  const control = await ControlClient.connect({ path: socket });
  try {
    return await control.overview();
  } finally {
    control.close();
  }
}

/** The changes whose keys are in the daemon's cluster map. */
export async function mapOf({ socket }: Daemon): Promise<string[]> {
  await using cmap = await openCmap({ path: socket });
  const changes: string[] = [];
  for await (const { key } of cmap.keys(MAP_PREFIX)) changes.push(key.slice(MAP_PREFIX.length));
  return changes;
}

export async function isQueueEmpty({ socket }: Daemon): Promise<boolean> {
  const msg = await new MsgLibrary(daemonBindings({ path: socket })).initialize({}, B_01_01);
  try {
    const { usage } = await msg.queueStatusGet(QUEUE);
    return usage.every(({ numberOfMessages }) => numberOfMessages === 0);
  } finally {
    await msg.finalize();
  }
}

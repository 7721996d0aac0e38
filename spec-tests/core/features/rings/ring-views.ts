import { setTimeout as sleep } from 'node:timers/promises';
import { ControlClient } from '../../../../core/client/control-client.js';
import type { RingsView } from '../../../../core/features/rings/client/index.js';
import type { Daemon } from '../../../system/interop/lab.js';
import { eventually } from '../../../support/wait.js';

export const PATIENCE_MS = 180_000;

export async function viewOf({ socket }: Daemon): Promise<RingsView | undefined> {
  const control = await ControlClient.connect({ path: socket }).catch(() => undefined);
  return (await control?.overview().finally(() => control.close()))?.rings;
}

/** Waits until these nodes reach exactly each other, with two gateways in each ring. */
export async function connected(side: readonly Daemon[]): Promise<RingsView[]> {
  const wanted = side.map(({ host }) => host).join();
  const fits = (view: RingsView | undefined): view is RingsView =>
    view?.state === 'connected' &&
    view.rings.flatMap(({ nodes }) => nodes).join() === wanted &&
    view.rings.every(({ nodes, gateways, quorate }) => nodes.length === 0 || (gateways.length === 2 && quorate));
  let views: (RingsView | undefined)[] = [];
  const holds = async () =>
    (views = await sleep(300).then(() => Promise.all(side.map(viewOf)))).every(fits) && (views as RingsView[]);
  return eventually(`nodes ${wanted} to be connected`, holds, PATIENCE_MS).catch((error: Error) => {
    throw new Error(`${error.message}: ${JSON.stringify(views.find((view) => !fits(view)))}`);
  });
}

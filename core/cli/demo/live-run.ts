import { setTimeout as sleep } from 'node:timers/promises';
import type { Style } from '../../client/command/style.js';
import { addressOf, ringNameOf } from '../../platform/loopback-layout.js';
import type { DemoCluster, Verdict } from './demo-cluster.js';
import type { EventLog } from './event-log.js';
import { InteractiveScreen } from '../commands/interactive.js';
import { view, type DemoModel } from './view.js';

const FRAME_MS = 200;
/** The time to read the screen before the demo's next step. */
const SCENE_MS = 8000;
/** The rates that the s key cycles through, in messages per second per node. */
const RATES: readonly number[] = [100, 500, 2000, 0, 10];
const MAX_EVENTS = 100;

/** Runs the interactive demo until the user quits. */
export async function runLive(
  cluster: DemoCluster,
  options: { readonly rate: number },
  log: EventLog,
  style: Style,
  stop: AbortSignal,
): Promise<Verdict> {
  const screen = new InteractiveScreen(process.stdout, process.stdin);
  let leaving = false;
  const draw = (): void => screen.draw(view(modelOf(cluster, log, leaving), screen.width, screen.height, style));
  const toggle = (id: number): void => {
    if (!cluster.node(id).runs) cluster.restart(id);
    else if (leaving) cluster.leave(id);
    else cluster.kill(id);
  };
  const shown = new AbortController();
  // It rejects only when it is aborted.
  void showFailover(cluster, shown.signal).catch(() => undefined);
  const key = (typed: string): void => {
    shown.abort();
    if (typed >= '1' && typed <= '9' && Number(typed) <= cluster.nodes.length) toggle(Number(typed));
    else if (typed === 's') cluster.rate = RATES[(RATES.indexOf(cluster.rate) + 1) % RATES.length]!;
    leaving = typed === 't' && !leaving;
  };
  const frames = setInterval(draw, FRAME_MS);
  cluster.rate = options.rate;
  await screen.run({ start: draw, draw, key }, stop).finally(() => {
    clearInterval(frames);
    shown.abort();
  });
  process.stdout.write('the nodes leave ...\n');
  return cluster.judge();
}

/** Kills the application's node once, and restarts it, unless the user presses a key first. */
async function showFailover(cluster: DemoCluster, signal: AbortSignal): Promise<void> {
  const { application } = cluster;
  if (application === undefined) return;
  do await sleep(SCENE_MS, undefined, { signal });
  while (!application.isRedundant);
  const victim = application.holder!;
  cluster.kill(victim);
  await sleep(SCENE_MS, undefined, { signal });
  cluster.restart(victim);
}

function modelOf(cluster: DemoCluster, log: EventLog, leaving: boolean): DemoModel {
  const { elapsedMs, rate, check } = cluster;
  const nodes = cluster.nodes.map(({ id, pid, life, status, rings }) => {
    const site = cluster.hasRings && { site: { name: ringNameOf(id), view: rings } };
    return { id, pid, life, status, address: addressOf(id), progress: check.progress(id), ...site };
  });
  const { compared, faults } = check;
  return {
    nodes,
    compared,
    faults,
    elapsedMs,
    rate,
    leaving,
    application: cluster.application?.summary,
    events: log.last(MAX_EVENTS),
  };
}

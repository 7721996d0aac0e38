import type { Style } from '../../command/style.js';
import { addressOf, ringNameOf } from '../../platform/loopback-layout.js';
import type { DemoCluster, Verdict } from './demo-cluster.js';
import type { EventLog } from './event-log.js';
import { InteractiveScreen } from '../commands/interactive.js';
import { view } from './view.js';
import type { DemoModel } from './view.js';

const FRAME_MS = 200;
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
  const key = (typed: string): void => {
    if (typed >= '1' && typed <= '9' && Number(typed) <= cluster.nodes.length) toggle(Number(typed));
    else if (typed === 's') cluster.rate = RATES[(RATES.indexOf(cluster.rate) + 1) % RATES.length]!;
    leaving = typed === 't' && !leaving;
  };
  const frames = setInterval(draw, FRAME_MS);
  cluster.rate = options.rate;
  await screen.run({ start: draw, draw, key }, stop).finally(() => clearInterval(frames));
  process.stdout.write('the nodes leave ...\n');
  return cluster.judge();
}

function modelOf(cluster: DemoCluster, log: EventLog, leaving: boolean): DemoModel {
  const { elapsedMs, rate, check } = cluster;
  const nodes = cluster.nodes.map(({ id, pid, life, status, rings }) => {
    const site = cluster.hasRings && { site: { name: ringNameOf(id), view: rings } };
    return { id, pid, life, status, address: addressOf(id), progress: check.progress(id), ...site };
  });
  const { compared, faults } = check;
  return { nodes, compared, faults, elapsedMs, rate, leaving, events: log.last(MAX_EVENTS) };
}

import { rm } from 'node:fs/promises';
import { styleFor } from '../../client/command/style.js';
import { makeLayout, temporaryDirectory, type LoopbackLayout } from '../../platform/loopback-layout.js';
import { startCleanup } from './cleanup-process.js';
import { DemoCluster, type Verdict } from './demo-cluster.js';
import { EventLog, type DemoEvent } from './event-log.js';
import { runLive } from './live-run.js';
import type { DemoOptions } from '../../client/command/demo-options.js';
import { eventLine, print, runPlain } from './plain-run.js';

/**
 * Runs three production daemons for each ring on this machine: interactively on a terminal, otherwise for a bounded time. Resolves to whether all
 * nodes delivered the same order, and leaves no process or file behind.
 */
export async function runDemo(options: DemoOptions): Promise<boolean> {
  const stop = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => stop.abort());
  const live = !options.plain && isTerminal();
  const { rings = 1 } = options;
  // Many daemons on few CPUs would miss short leases.
  const totem = rings === 1 ? ['host_timeout: 400'] : [];
  const layout = await makeLayout(await temporaryDirectory('chorale-demo-'), totem, rings);
  const finishCleanup = startCleanup(layout.directory);
  const log = new EventLog();
  const onEvent = (event: DemoEvent): void => (live ? log.add(event) : print(event.atMs, eventLine(event)));
  const cluster = new DemoCluster(layout, onEvent);
  let verdict: Verdict;
  try {
    if (!live) print(0, startText(layout));
    else if (cluster.hasRings) log.add({ atMs: 0, nodes: [], text: startText(layout) });
    await cluster.start();
    verdict = live
      ? await runLive(cluster, options, log, styleFor(process.stdout), stop.signal)
      : await runPlain(cluster, options, stop.signal);
  } finally {
    await cluster.stop();
    await rm(layout.directory, { recursive: true, force: true });
    await finishCleanup();
  }
  process.stdout.write(`${verdict.text}\n`);
  return verdict.good;
}

function startText({ nodeIds, port, ringsPort }: LoopbackLayout): string {
  if (ringsPort === undefined) return `three nodes start at 127.0.0.1, 127.0.0.2 and 127.0.0.3, UDP port ${port}`;
  const { length } = nodeIds;
  return `${length} nodes start at 127.0.0.1 to 127.0.0.${length}; their map is at http://127.0.0.3:${ringsPort}/`;
}

function isTerminal(): boolean {
  return process.stdin.isTTY === true && process.stdout.isTTY === true && process.env['TERM'] !== 'dumb';
}

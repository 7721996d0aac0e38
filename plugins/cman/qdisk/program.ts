import { randomInt } from 'node:crypto';
import type { Clock, Logger } from 'chorale/sdk/engine';
import { CmanError, type CmanClient } from '../client.js';
import { openDisk, type Device } from './device.js';
import { Heuristics, type RunProgram } from './engine/heuristics.js';
import { Keeper, KeeperError, type Ending } from './engine/keeper.js';
import type { Report } from './engine/report.js';
import { MAX_NODES } from './layout.js';
import type { Settings } from './settings.js';

/** The cman port on which nodes report hung disk I/O to each other. */
const HUNG_PORT = 178;

export interface ProgramBindings {
  readonly clock: Clock;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  readonly log: Logger;
  readonly cman: CmanClient;
  readonly device: Device;
  readonly programs: { readonly run: RunProgram };
  readonly status: { write(report: Report): void };
  readonly restart: (reason: string) => void;
  /** Reads the current settings. */
  readonly readAgain: () => Promise<Settings>;
  /** Calls back when the operator requests a reload. */
  readonly onReload: (reload: () => void) => void;
}

/**
 * Runs the quorum disk on this node until `stop`, or until the node leaves the cluster. Rejects with a KeeperError on a fatal error.
 * If a required reboot fails, the node leaves the cluster instead.
 */
export async function useQuorumDisk(settings: Settings, given: ProgramBindings, stop: AbortSignal): Promise<Ending> {
  const { clock, now, log, cman, restart, programs, status } = given;
  const disk = await openDisk(given.device);
  const { id: node } = await cman.node(0);
  if (node > MAX_NODES) {
    throw new KeeperError(`a quorum disk has slots for nodes 1 to ${MAX_NODES}, and this is node ${node}`);
  }
  const unixTime = (): number => Math.floor(now() / 1000);
  const heuristics = new Heuristics(settings.heuristics, clock, programs.run, log);
  const keeper = new Keeper({
    node,
    rules: settings.rules,
    clock,
    disk,
    cman,
    restart,
    log,
    unixTime,
    score: () => heuristics.score,
    incarnation: (BigInt(unixTime()) << 32n) | BigInt(randomInt(2 ** 32)),
    report: (report) => status.write(report),
  });
  const reload = (): void => {
    given.readAgain().then(
      ({ rules }) => keeper.follow(rules),
      (error: unknown) => log.log('error', `the settings stay as they are: ${String(error)}`),
    );
  };
  given.onReload(reload);
  const leaving = new AbortController();
  await cman.listen((event) => {
    if (event.kind === 'data' && event.nodeId !== node) keeper.member.giveTime(event.nodeId);
    if (event.kind === 'shutdown') leaving.abort();
    if (event.kind === 'configuration') reload();
  });
  await cman.bind(HUNG_PORT);
  heuristics.start();
  try {
    const ending = await keeper.run(AbortSignal.any([stop, leaving.signal]));
    const agree = (): void => cman.replyToShutdown(true);
    if (leaving.signal.aborted) agree();
    else leaving.signal.addEventListener('abort', agree);
    if (ending === 'restarted') await leaveWith(cman);
    return ending;
  } finally {
    heuristics.stop();
  }
}

/** The daemon may exit before it replies, in which case the node has left too. */
async function leaveWith(cman: CmanClient): Promise<void> {
  try {
    await cman.leave({ isForced: true });
  } catch (error) {
    if (error instanceof CmanError) throw error;
  }
}

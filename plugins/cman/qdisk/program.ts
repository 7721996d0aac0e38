import { randomInt } from 'node:crypto';
import type { Clock, Logger } from 'chorale/sdk/engine';
import { CmanError, type CmanClient } from '../client.js';
import { openDisk, type Device } from './device.js';
import { Heuristics, type RunProgram } from './engine/heuristics.js';
import { Keeper, KeeperError, type Ending } from './engine/keeper.js';
import type { Report } from './engine/report.js';
import { MAX_NODES } from './layout.js';
import { DISK_PORT, type DiskUse } from './program-output.js';
import type { Settings } from './settings.js';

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
  /** @internal The daemon has started the program. It follows its state, and ends it after the node's handover. */
  readonly supervisor?: { changed(use: DiskUse): void; recordReset(reason: string): Promise<void> } | undefined;
}

/**
 * Runs the quorum disk on this node until `stop`, or until the node leaves the cluster. Rejects with a KeeperError on a fatal error.
 * If a required reboot fails, the node leaves the cluster instead.
 */
export async function useQuorumDisk(settings: Settings, given: ProgramBindings, stop: AbortSignal): Promise<Ending> {
  const { clock, now, log, cman, programs, status, supervisor } = given;
  const disk = await openDisk(given.device);
  const { id: node } = await cman.node(0);
  if (node > MAX_NODES) {
    throw new KeeperError(`a quorum disk has slots for nodes 1 to ${MAX_NODES}, and this is node ${node}`);
  }
  const unixTime = (): number => Math.floor(now() / 1000);
  const heuristics = new Heuristics(settings.heuristics, clock, programs.run, log);
  let restarting: Promise<void> | undefined;
  const keeper: Keeper = new Keeper({
    node,
    rules: settings.rules,
    clock,
    disk,
    cman,
    restart: (reason) => {
      const failing = heuristics.failing.map((program) => `; heuristic "${program}" fails`);
      const text = reason + failing.join('');
      if (supervisor === undefined) given.restart(text);
      else restarting = supervisor.recordReset(text).then(() => given.restart(text));
    },
    log,
    unixTime,
    score: () => heuristics.score,
    incarnation: (BigInt(unixTime()) << 32n) | BigInt(randomInt(2 ** 32)),
    report: (report) => status.write(report),
    changed: () => supervisor?.changed({ ...keeper.use, failing: heuristics.failing }),
  });
  const reload = (): void => {
    given.readAgain().then(
      (next) => {
        keeper.follow(next.rules);
        if (fixedPartOf(next) === fixedPartOf(settings)) return;
        const program = supervisor ? 'the daemon' : 'this program';
        log.log('warning', `the changed device, timing, heuristics or scheduling apply after a restart of ${program}`);
      },
      (error: unknown) => log.log('error', `the settings stay as they are: ${String(error)}`),
    );
  };
  given.onReload(reload);
  const leaving = new AbortController();
  await cman.listen((event) => {
    if (event.kind === 'data' && event.nodeId !== node) keeper.member.giveTime(event.nodeId);
    // Another program may refuse the shutdown, and the handover of the node's work may need the votes.
    if (event.kind === 'shutdown' && supervisor) cman.replyToShutdown(true);
    else if (event.kind === 'shutdown') leaving.abort();
    if (event.kind === 'configuration') reload();
  });
  await cman.bind(DISK_PORT);
  heuristics.start();
  try {
    const ending = await keeper.run(AbortSignal.any([stop, leaving.signal]));
    const agree = (): void => cman.replyToShutdown(true);
    if (leaving.signal.aborted) agree();
    else leaving.signal.addEventListener('abort', agree);
    await restarting;
    if (ending === 'restarted') await leaveWith(cman);
    return ending;
  } finally {
    heuristics.stop();
  }
}

/** The settings that `Keeper.follow` does not apply, as a comparable string. */
function fixedPartOf({ rules, ...rest }: Settings): string {
  const { intervalMs, tko, tkoUp, upgradeWait, masterWait, minScore, name } = rules;
  return JSON.stringify([rest, intervalMs, tko, tkoUp, upgradeWait, masterWait, minScore, name]);
}

/** The daemon may exit before it replies, in which case the node has left too. */
export async function leaveWith(cman: CmanClient): Promise<void> {
  try {
    await cman.leave({ isForced: true });
  } catch (error) {
    if (error instanceof CmanError) throw error;
  }
}

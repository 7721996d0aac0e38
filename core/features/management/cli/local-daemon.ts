import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { CsError, CsErrorCode } from '../../../base/errors.js';
import { ControlClient } from '../../../client/control-client.js';
import { isSystemdRunning } from '../../../client/command/systemd/node-unit.js';
import { failed, socketOf, type DaemonChoice } from '../../../client/command/context.js';
import type { ClusterConfig } from '../../../daemon/config/model.js';
import { isLocked } from '../../../daemon/state/lock.js';
import { packageFolder } from '../../../platform/package-folder.js';

const STOP_MS = 15_000;
export const POLL_MS = 100;

/** @internal Whether the daemon that these options select is the one that systemd's unit runs. */
export function isUnitOf({ instance, socket }: DaemonChoice): boolean {
  const isDefault = instance === undefined && socket === undefined && !process.env['CHORALE_RUN_DIR'];
  return isDefault && process.getuid?.() === 0 && isSystemdRunning();
}

/** @internal Starts a daemon without systemd, and resolves when it accepts commands. Rejects with a CommandError. */
export async function startInBackground(
  args: readonly string[],
  variables: Record<string, string> = {},
): Promise<void> {
  const program = join(packageFolder(), 'dist/core/cli/choraled.js');
  await promisify(execFile)(process.execPath, [program, ...args], { env: { ...process.env, ...variables } }).catch(
    (error: Error & { stderr?: string }) => {
      throw failed(`the daemon did not start:\n${error.stderr?.trim() || error.message}`);
    },
  );
}

/** Undefined if no daemon answers. */
export async function askDaemon<Result>(
  daemon: DaemonChoice,
  work: (control: ControlClient) => Promise<Result>,
): Promise<Result | undefined> {
  const control = await ControlClient.connect({ path: socketOf(daemon) }).catch(() => undefined);
  return (
    control &&
    work(control)
      .catch(() => undefined)
      .finally(() => control.close())
  );
}

/** @internal A daemon that is too busy to answer still runs. */
export async function isRunning(daemon: DaemonChoice): Promise<boolean> {
  try {
    (await ControlClient.connect({ path: socketOf(daemon) })).close();
    return true;
  } catch (error) {
    return !(error instanceof CsError && error.code === CsErrorCode.ERR_LIBRARY);
  }
}

export function untilStopped(daemon: DaemonChoice): Promise<void> {
  return waitWhile(() => isRunning(daemon));
}

/** A daemon closes its socket early in its shutdown, but keeps its state directory locked until its process has ended. */
export function untilUnlocked({ system, localNode }: ClusterConfig): Promise<void> {
  return waitWhile(() => isLocked(system.stateDir, localNode.nodeId));
}

async function waitWhile(condition: () => Promise<boolean>): Promise<void> {
  for (const end = Date.now() + STOP_MS; Date.now() < end && (await condition());) await delay(POLL_MS);
}

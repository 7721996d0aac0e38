import { messageOf } from '../../base/errors.js';
import { corosyncIsRunning, runningCorosync } from '../../platform/running-corosync.js';
import { failed } from '../context.js';
import { EngineSwitch } from './switch-engine.js';
import { journalSince, systemctl } from './systemctl.js';
import { CHORALED, COROSYNC, UnitFiles, type Say } from './unit-files.js';
import { ownUnit } from './unit-text.js';

export { isSystemdRunning } from './systemctl.js';

/**
 * Starts the daemon now and at boot, and resolves when it is on a ring. Where Corosync is installed, Chorale replaces it in
 * corosync.service, so that the two never start together. Rejects with a CommandError, and then enables nothing.
 */
export async function enableAndStartNode(say: Say): Promise<void> {
  const corosync = runningCorosync();
  if (corosync !== undefined) throw failed(corosyncIsRunning(corosync));
  const files = new UnitFiles('/', say);
  if (files.hasCorosync) await new EngineSwitch(say).replaceCorosync(false);
  else {
    files.installOwnUnit(ownUnit());
    await systemctl('daemon-reload');
  }
  const unit = unitOf(files);
  const began = Date.now();
  try {
    await systemctl('start', unit);
  } catch (error) {
    const log = await journalSince(began);
    throw failed(log === '' ? messageOf(error) : `${unit} did not start:\n${log}`);
  }
  await systemctl('enable', unit);
  say(`Started ${unit}, and enabled it at boot.`);
}

/** Stops the daemon, and keeps it from starting at boot. */
export async function disableAndStopNode(say: Say): Promise<void> {
  const unit = unitOf(new UnitFiles('/', say));
  // In this order, because disabling choraled.service removes the alias through which Pacemaker is stopped first.
  await systemctl('stop', unit);
  await systemctl('disable', unit);
  say(`Stopped ${unit}, and disabled it at boot.`);
}

function unitOf(files: UnitFiles): string {
  return files.isReplaced ? COROSYNC : CHORALED;
}

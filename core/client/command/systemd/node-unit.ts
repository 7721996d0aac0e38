import { messageOf } from '../../../base/errors.js';
import { corosyncIsRunning, runningCorosync } from '../../../platform/running-corosync.js';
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
  await enableAndStart(unit);
  say(`Started ${unit}, and enabled it at boot.`);
}

/**
 * Enabling makes corosync.service an alias. If a loaded unit names that service, systemd then merges two units, and can forget the
 * process of a running one. So the unit is enabled before its start, and disabled again if the start fails.
 */
export async function enableAndStart(unit: string): Promise<void> {
  const wasEnabled = (await systemctl('show', '--property=UnitFileState', '--value', unit)) === 'enabled';
  await systemctl('enable', unit);
  try {
    await startUnit(unit);
  } catch (error) {
    if (!wasEnabled) await systemctl('disable', unit);
    throw error;
  }
}

/** @internal Starts the daemon's unit. Rejects with a CommandError that has the daemon's last lines. */
export async function startUnit(unit = CHORALED): Promise<void> {
  const began = Date.now();
  try {
    await systemctl('start', unit);
  } catch (error) {
    const log = await journalSince(began);
    throw failed(log === '' ? messageOf(error) : `${unit} did not start:\n${log}`);
  }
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

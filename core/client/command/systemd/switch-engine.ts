import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { attempt } from '../../../base/errors.js';
import { packageFolder } from '../../../platform/package-folder.js';
import { runningCorosync } from '../../../platform/running-corosync.js';
import { CommandError, failed } from '../context.js';
import { isSystemdRunning, systemctl } from './systemctl.js';
import { CHORALED, COROSYNC, UnitFiles, type Say } from './unit-files.js';
import { ownUnit, packagedUnit } from './unit-text.js';

/** Chooses the engine that corosync.service runs. It neither starts nor stops a daemon, and keeps whether one starts at boot. */
export class EngineSwitch {
  private readonly files: UnitFiles;
  private readonly isThisSystem: boolean;
  private readonly isLive: boolean;
  private hasChanged = false;

  /** @param root the root directory of the system to change */
  constructor(
    private readonly say: Say,
    root = '/',
  ) {
    if (!existsSync(join(root, 'etc'))) throw failed(`${root} is not the root directory of a system: it has no "etc"`);
    this.isThisSystem = resolve(root) === '/';
    this.isLive = this.isThisSystem && isSystemdRunning();
    this.files = new UnitFiles(root, (line) => {
      this.hasChanged = true;
      say(line);
    });
  }

  /** @param mentionsBoot false if the caller is about to enable the unit */
  async replaceCorosync(mentionsBoot = true): Promise<void> {
    await this.replace();
    this.summarize('Chorale', mentionsBoot);
    const ignored = this.files.corosyncOptions();
    if (ignored !== undefined) {
      this.say(
        `Chorale does not read COROSYNC_OPTIONS (${ignored.options}) in ${ignored.file}: set CHORALED_OPTIONS in /etc/default/choraled.`,
      );
    }
    if (!this.isLive) return;
    const corosync = runningCorosync();
    const running = await mainProcess();
    if (corosync !== undefined) {
      const remedy = corosync === running?.pid ? 'Run' : 'Stop it, and run';
      this.say(
        `Corosync is still running here (pid ${corosync}). ${remedy} "systemctl restart corosync" to switch; that restarts Pacemaker too.`,
      );
    } else if (running !== undefined && running.name !== 'corosync') {
      this.say(`Chorale keeps running (pid ${running.pid}). "pcs cluster kill" will find it after its next restart.`);
    }
  }

  async restoreCorosync(): Promise<void> {
    // Converting the alias first hands a running daemon and the start at boot over to corosync.service.
    if (this.files.usesAlias && this.files.hasCorosync) await this.replace();
    const running = this.isLive ? await mainProcess() : undefined;
    await this.change(() => this.files.restore());
    const { hasCorosync } = this.files;
    if (hasCorosync) this.summarize('Corosync');
    else
      this.say(
        `${this.hasChanged ? '' : 'Nothing to change: '}Corosync is not installed. Chorale's unit is ${CHORALED}.`,
      );
    if (running === undefined || running.pid === runningCorosync()) return;
    const remedy = hasCorosync
      ? '"systemctl restart corosync" to switch; that restarts Pacemaker too'
      : '"systemctl stop corosync" before you start choraled';
    if (hasCorosync || this.hasChanged) this.say(`Chorale is still running here (pid ${running.pid}). Run ${remedy}.`);
  }

  private async replace(): Promise<void> {
    if (this.isLive) await refuseTwoUnits();
    // The paths of this installation mean nothing in another system.
    await this.change(() => this.files.replace(this.isThisSystem ? ownUnit() : packagedUnit(packageFolder())));
  }

  private async change(step: () => void): Promise<void> {
    try {
      step();
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code === undefined || error instanceof CommandError) throw error;
      const remedy =
        code === 'EACCES' || code === 'EPERM' ? 'Run the command as root' : 'Correct that, and run the command again';
      throw failed(`the unit files cannot be changed: ${message}. ${remedy}.`);
    }
    // Also without a change: an earlier run may have been interrupted before the reload.
    if (this.isLive && (this.hasChanged || process.getuid?.() === 0)) await systemctl('daemon-reload');
  }

  private summarize(engine: string, mentionsBoot = true): void {
    const boot = this.files.startsAtBoot ? 'It starts at boot' : 'It does not start at boot';
    this.say(
      `${this.hasChanged ? `${COROSYNC} now` : `Nothing to change: ${COROSYNC} already`} starts ${engine}.${mentionsBoot ? ` ${boot}.` : ''}`,
    );
  }
}

/** When systemd merges two loaded units, either state can win, and it would lose track of a running daemon. */
async function refuseTwoUnits(): Promise<void> {
  const loaded = async (): Promise<string[][]> =>
    (await systemctl('list-units', '--all', '--plain', '--full', '--no-legend', COROSYNC, CHORALED))
      .split('\n')
      .map((line) => line.trim().split(/\s+/));
  let units = await loaded();
  if (units.length < 2) return;
  // A unit that has failed stays loaded until it is reset.
  for (const [name, , state] of units) if (state === 'failed') await systemctl('reset-failed', name!);
  units = await loaded();
  const [active] = units.find(([, , state]) => state !== 'inactive') ?? [];
  if (units.length < 2 || active === undefined) return;
  throw failed(
    `systemd has loaded both ${COROSYNC} and ${CHORALED}, and cannot merge them while one is active: run "systemctl stop ${active}" ` +
      'first. Nothing was changed.',
  );
}

/** The daemon in corosync.service. */
async function mainProcess(): Promise<{ pid: number; name: string } | undefined> {
  const pid = Number(await systemctl('show', '--value', '--property=MainPID', COROSYNC));
  // The pid of an inactive unit is 0, which has no such file.
  return attempt(() => ({ pid, name: readFileSync(`/proc/${pid}/comm`, 'utf8').trimEnd() }));
}

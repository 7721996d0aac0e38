import { Argument, type Command } from 'commander';
import { packageFolder } from '../../platform/package-folder.js';
import { EngineSwitch } from '../../client/command/systemd/switch-engine.js';
import { UnitFiles } from '../../client/command/systemd/unit-files.js';
import { UNITS, systemdUnit, type UnitName } from '../../client/command/systemd/unit-text.js';
import type { CommandFamily } from '../../client/command/command-io.js';

export { systemdUnit };

/** The unit needs absolute paths: systemd searches few directories, and npm installs programs under any prefix. */
export const systemdFamily: CommandFamily = (program, { io }) => {
  const systemd = program
    .command('systemd')
    .summary("print the daemon's systemd unit, or choose the engine of corosync.service")
    .description(
      'Prints the systemd unit of the daemon, or that of "chorale notify", with the paths of this installation and of the ' +
        'Node.js that runs it. Regenerate it if either path changes.',
    )
    .addArgument(new Argument('[unit]', 'the unit to print').choices(UNITS).default(UNITS[0]))
    .action((unit: UnitName) => {
      io.write(systemdUnit(process.execPath, packageFolder(), unit));
      if (unit !== 'choraled' || !new UnitFiles('/', () => undefined).isReplaced) return;
      io.err(
        'chorale: warning: Chorale runs in corosync.service here, and this would be a second unit. ' +
          'To update the paths, run "chorale systemd replace-corosync".',
      );
    });
  const switchCommand = (name: string, run: (engine: EngineSwitch) => Promise<void>): Command =>
    systemd
      .command(name)
      .option('--root <directory>', 'change the system in this directory, such as an image')
      .action(({ root }: { root?: string }) => run(new EngineSwitch((line) => io.out(line), root)));
  switchCommand('replace-corosync', (engine) => engine.replaceCorosync())
    .summary('make corosync.service run Chorale')
    .description(
      'Makes corosync.service run Chorale, with a drop-in, so that pcs, crmsh and Pacemaker control it. choraled.service becomes ' +
        'a second name of that unit. The command starts and stops nothing, keeps whether the node starts at boot, and can be repeated. ' +
        'It also works where systemd is not running.',
    );
  switchCommand('restore-corosync', (engine) => engine.restoreCorosync())
    .summary('make corosync.service run Corosync again')
    .description(
      'Undoes "replace-corosync", or removes the alias that "systemctl enable choraled" has created. The command starts and stops ' +
        'nothing, keeps whether the node starts at boot, and can be repeated.',
    );
};

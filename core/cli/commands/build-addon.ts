import { spawnSync } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { messageOf } from '../../base/errors.js';
import type { CommandFamily, CommandIo } from '../../client/command/command-io.js';
import { failed } from '../../client/command/context.js';
import { isSupportedPlatform, loadNative, optionalNative } from '../../platform/native.js';
import { packageFolder } from '../../platform/package-folder.js';

export const buildAddonFamily: CommandFamily = (program, { io }) => {
  program
    .command('build-addon')
    .summary('compile the native addon, if no prebuilt one fits')
    .description(
      'Compiles the native addon in this installation of Chorale, unless one loads already. The prebuilt addon needs glibc 2.34, so ' +
        'Alpine and older distributions need this after each installation or upgrade. It takes a few minutes, and needs a C++17 ' +
        'compiler, make and Python 3.',
    )
    .action(() => buildAddon(io));
};

function buildAddon(io: CommandIo): void {
  if (optionalNative() !== undefined) return io.out('The native addon loads, so there is nothing to compile.');
  // The error of the loader says what Chorale needs.
  if (!isSupportedPlatform() || process.versions['bun'] !== undefined) loadNative();
  const folder = `${packageFolder()}native`;
  try {
    accessSync(folder, constants.W_OK);
  } catch (error) {
    throw failed(`the addon cannot be written (${messageOf(error)}): run this as the user who installed Chorale`);
  }
  io.out(`Compiling the native addon in ${folder}, which takes a few minutes.`);
  const { status } = spawnSync(process.execPath, [`${folder}/build.js`], { stdio: 'inherit' });
  if (status !== 0) throw failed('the native addon was not built: see the messages above');
  loadNative();
  io.out('The native addon is built.');
}

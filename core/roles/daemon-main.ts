import { messageOf } from '../base/errors.js';
import { startInBackground } from '../daemon/process/background.js';
import { readDaemonArguments } from '../daemon/process/options.js';
import { DaemonExit } from '../daemon/process/exit-codes.js';
import { isSupportedPlatform, loadNative } from '../platform/native.js';

/** Runs `choraled` and resolves to its exit code. Each mode imports lazily, which speeds up a start from the sources. */
export async function main(args: readonly string[]): Promise<number> {
  const call = readDaemonArguments(args, process.env);
  if ('variables' in call) Object.assign(process.env, call.variables);
  try {
    // Before the configuration, whose errors would hide this one.
    if (!isSupportedPlatform() && (call.kind === 'run' || call.kind === 'check')) loadNative();
  } catch (error) {
    return print(process.stderr, `choraled: ${messageOf(error)}\n`, DaemonExit.TRANSPORT);
  }
  switch (call.kind) {
    case 'text':
      return print(call.exitCode === 0 ? process.stdout : process.stderr, call.text, call.exitCode);
    case 'version': {
      const { versionText } = await import('../platform/version.js');
      return print(process.stdout, `${versionText()}\n`, 0);
    }
    case 'check': {
      const { checkConfiguration, collectPluginErrors } = await import('./check.js');
      collectPluginErrors();
      const { exitCode, lines } = await checkConfiguration(call.config, call.instance);
      return print(
        exitCode === 0 ? process.stdout : process.stderr,
        lines.map((line) => `${line}\n`).join(''),
        exitCode,
      );
    }
    case 'validate': {
      const { checkStandardInput, collectPluginErrors } = await import('./check.js');
      collectPluginErrors();
      return print(process.stdout, await checkStandardInput(), 0);
    }
    case 'run': {
      if (!call.options.foreground) return startInBackground(args);
      (await import('../daemon/loader/hold-package.js')).holdPackage();
      const { runDaemon } = await import('./run.js');
      return runDaemon(call.options);
    }
  }
}

/** Resolves once the text is written, so that the process can exit. */
function print(stream: NodeJS.WriteStream, text: string, exitCode: number): Promise<number> {
  return new Promise((resolve) => stream.write(text, () => resolve(exitCode)));
}

import { printable } from '../../../base/printable.js';
import { differentSettings, effectiveSettings } from '../../../daemon/config/effective.js';
import type { SettingValue } from '../../../daemon/config/directive-fields.js';
import { shownDifference, withoutFingerprints } from '../../../daemon/config/fingerprint.js';
import { thisHost } from '../../../daemon/config/host.js';
import { loadConfig, type LoadedConfig } from '../../../daemon/config/load.js';
import { CommandExit } from '../../../client/command/exit-codes.js';
import { show, type JsonOption } from '../../../client/command/options.js';
import type { CommandContext } from '../../../client/command/command-io.js';
import { usable } from './usable.js';

/** Prints the effective settings of a file. */
export async function printSettings(file: string, options: JsonOption, { io, daemon }: CommandContext): Promise<void> {
  const { config, warnings } = await load(file, daemon().instance, CommandExit.FAILED);
  const settings = Array.from(effectiveSettings(config), ([key, value]) => [key, withoutFingerprints(value)] as const);
  if (!options.json) for (const warning of warnings) io.err(`warning: ${warning}`);
  const { nodeId } = config.localNode;
  const values = Object.fromEntries(settings.map(([key, value]) => [key, plain(value)]));
  const data = { file: config.file, nodeId, settings: values, warnings };
  show(io, options, data, () => settings.map(([key, value]) => line(key, value)).join('\n'));
}

/** Prints the differences between the effective settings of two files, with the exit codes of diff. */
export async function compareSettings(
  first: string,
  second: string,
  options: JsonOption,
  { io, daemon, finish }: CommandContext,
): Promise<void> {
  const { instance } = daemon();
  const before = await load(first, instance, CommandExit.USAGE);
  const after = await load(second, instance, CommandExit.USAGE);
  const warnings = [...before.warnings, ...after.warnings];
  if (!options.json) for (const warning of warnings) io.err(`warning: ${warning}`);
  const differences = differentSettings(effectiveSettings(before.config), effectiveSettings(after.config)).map(
    shownDifference,
  );
  const same = differences.length === 0;
  const data = {
    files: [before.config.file, after.config.file],
    same,
    differences: differences.map((one) => ({ key: one.key, before: plain(one.before), after: plain(one.after) })),
    warnings,
  };
  show(io, options, data, () =>
    same
      ? ''
      : [
          `--- ${first}`,
          `+++ ${second}`,
          ...differences.flatMap(({ key, before: old, after: now }) => [
            ...(old === undefined ? [] : [`-${line(key, old)}`]),
            ...(now === undefined ? [] : [`+${line(key, now)}`]),
          ]),
        ].join('\n'),
  );
  if (!same) finish(CommandExit.FAILED);
}

function load(file: string, instance: string | undefined, exitCode: number): Promise<LoadedConfig> {
  return usable(loadConfig(file, { ...thisHost(instance), anyHost: true }), exitCode);
}

const line = (key: string, value: SettingValue): string => printable(`${key} = ${value}`);

/** Integers that JSON cannot represent exactly become strings. */
function plain(value: SettingValue | undefined): string | number | null {
  if (value === undefined) return null;
  if (typeof value !== 'bigint') return value;
  return value <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(value) : value.toString();
}

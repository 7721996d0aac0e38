import { duration } from '../../base/duration.js';
import { findDirective } from '../../base/directives/index.js';
import type { ClusterConfig } from '../../daemon/config/model.js';
import {
  LOW_DISK_BYTES,
  differingSettings,
  sharedSettings,
  type DiskSpace,
  type NodeReport,
} from '../../daemon/node-report.js';
import { ok, problem, warning, type Finding } from './finding.js';

const MIB = 1024 * 1024;
const FULL_BYTES = MIB;
const MAX_LISTED = 8;
const MAX_CLOCK_OFFSET_MS = 2000;

export function diskFinding({ stateDir, freeBytes, failure }: DiskSpace): Finding {
  const directory = `the state directory ${stateDir}`;
  const free = `${directory} has ${Math.floor(freeBytes / MIB)} MiB free`;
  const remedy = 'free space or inodes on its file system, or move system.state_dir';
  if (failure !== undefined) {
    return problem('state-directory', `${directory} cannot be written: ${failure}`, 'create, mount or repair it');
  }
  if (freeBytes < FULL_BYTES) return problem('state-directory', `${directory} is full`, remedy);
  return freeBytes < LOW_DISK_BYTES ? warning('state-directory', free, remedy) : ok('state-directory', free);
}

/** The findings about a running daemon's own files. */
export function fileFindings(config: ClusterConfig, { file, pending, isFileInvalid }: NodeReport): Finding[] {
  if (isFileInvalid) {
    const text = `${file} or the key file has errors, so the daemon would not start again`;
    return [problem('configuration', text, 'run "choraled -t" on that node, and correct them')];
  }
  const settings = pending.filter((name) => name !== 'key');
  const text = `${file} differs from the settings that the daemon uses, in ${listed(settings)}`;
  return [
    ...(settings.length > 0
      ? [problem('settings', text, `${settingsRemedy(config, settings)}; or undo the change`)]
      : []),
    ...(pending.includes('key') ? [keyFileFinding(config)] : []),
  ];
}

export function keyFileFinding({ system }: ClusterConfig): Finding {
  const change = system.manageConfig ? 'run "chorale key rotate"' : 'copy it to all nodes and run "chorale cfg reload"';
  const remedy = `restore the key file from another node; to change the key, ${change}`;
  return problem('key', 'the key file differs from the key that the daemon uses', remedy);
}

/** A push reaches only the members of the ring. */
function settingsRemedy({ system }: ClusterConfig, names: readonly string[], isMember = true): string {
  if (names.some((name) => name.endsWith('.mcastport') || findDirective(name)?.change === 'next start'))
    return 'when all nodes have the same file, restart them together, since one that restarts alone may be cut off';
  return system.manageConfig && isMember
    ? 'run "chorale config push" on the node that has the right file'
    : 'make the file the same on all nodes, and run "chorale cfg reload"';
}

/** Compares the settings that a peer uses with the local file. */
export function settingsFinding(config: ClusterConfig, nodeId: number, report: NodeReport, isMember: boolean): Finding {
  const names = differingSettings(config, report.settings);
  const remedy = settingsRemedy(config, names, isMember);
  if (report.nodeId !== nodeId)
    return problem('settings', `the daemon at its address is node ${report.nodeId}`, remedy);
  const own = sharedSettings(config);
  const differences = names.map(
    (name) => `${name} (${own[name] ?? 'not set'} here, ${report.settings[name] ?? 'not set'} there)`,
  );
  if (differences.length === 0) return ok('settings', 'it uses the same settings');
  return problem('settings', `its settings differ: ${listed(differences)}`, remedy);
}

/** The smallest possible offset of a clock that was read within this interval; negative: behind. A slow answer adds nothing. */
export function clockOffset(nowMs: number, [fromMs, toMs]: readonly [number, number]): number {
  return nowMs - Math.min(toMs, Math.max(fromMs, nowMs));
}

export function clockFinding(aheadMs: number): Finding {
  if (Math.abs(aheadMs) <= MAX_CLOCK_OFFSET_MS) return ok('clock', "its clock agrees with this node's");
  const text = `its clock is ${duration(Math.round(Math.abs(aheadMs) / 1000) * 1000)} ${aheadMs > 0 ? 'ahead of' : 'behind'} this node's`;
  return warning('clock', text, 'run NTP on all nodes: logs, and fencing tokens after a restore, rely on the clocks');
}

function listed(items: readonly string[]): string {
  const more = items.length > MAX_LISTED ? ` and ${items.length - MAX_LISTED} more` : '';
  return `${items.slice(0, MAX_LISTED).join(', ')}${more}`;
}

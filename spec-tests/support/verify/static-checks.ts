import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { attempt } from '../../../core/base/errors.js';

const ADDON = /^native\/(binding\.gyp|src\/|direct\/)/;
const SOURCE_FOLDERS = ['bench', 'core', 'examples', 'packaging', 'plugins', 'spec-tests'];

export interface Check {
  readonly title: string;
  readonly command: readonly string[];
  /** The later checks need its output. */
  readonly isBuild?: true;
}

/** The build, the types, the format and the lint. Only ESLint is slow enough to be limited to the changed files. */
export function staticChecksOf(changed: readonly string[]): Check[] {
  const checks: Check[] = [
    { title: 'Build and types', command: [process.execPath, 'packaging/build/main.js'], isBuild: true },
    { title: 'Format', command: ['node_modules/.bin/oxfmt', '--check'] },
    { title: 'Unused variables', command: ['node_modules/.bin/oxlint'] },
    { title: 'Import cycles', command: [process.execPath, 'packaging/lint/cycles.js', ...SOURCE_FOLDERS] },
  ];
  if (changed.some((file) => ADDON.test(file)))
    checks.unshift({ title: 'The addon', command: ['npm', 'run', '-s', 'build:native'], isBuild: true });
  const hasNewRules = changed.some((file) => file === 'eslint.config.js' || file.startsWith('packaging/lint/'));
  const linted = hasNewRules ? ['.'] : changed.filter((file) => /\.[cm]?[jt]s$/.test(file) && existsSync(file));
  if (linted.length > 0)
    checks.push({ title: 'Lint', command: ['node_modules/.bin/eslint', '--no-warn-ignored', ...linted] });
  return checks;
}

/**
 * Returns the titles of the checks that have failed, and of those without a result.
 *
 * @param endsAt on the clock of `performance.now`
 */
export async function runChecks(
  checks: readonly Check[],
  interruption: AbortSignal,
  endsAt: number,
  print: (line: string) => void = console.log,
): Promise<{ failed: string[]; left: string[] }> {
  const failed: string[] = [];
  const left = checks.map(({ title }) => title);
  for (const check of checks) {
    if (interruption.aborted || performance.now() >= endsAt) break;
    print(`== ${process.uptime().toFixed(0)} s: ${check.title}`);
    const result = await run(check, interruption, endsAt);
    if (result === 'stopped') break;
    left.shift();
    if (result === 'passed') continue;
    failed.push(check.title);
    if (check.isBuild) break;
  }
  return { failed, left };
}

async function run(
  { command }: Check,
  interruption: AbortSignal,
  endsAt: number,
): Promise<'passed' | 'failed' | 'stopped'> {
  // A build starts compilers. They stop with it because they share its own process group.
  const child = spawn(command[0]!, command.slice(1), { stdio: ['ignore', 'inherit', 'inherit'], detached: true });
  let isStopped = false;
  const stop = (): void => {
    isStopped = true;
    attempt(() => process.kill(-child.pid!, 'SIGTERM'));
  };
  const limit = setTimeout(stop, endsAt - performance.now());
  interruption.addEventListener('abort', stop);
  const [code] = (await once(child, 'close')) as [number | null];
  interruption.removeEventListener('abort', stop);
  clearTimeout(limit);
  if (isStopped) return 'stopped';
  return code === 0 ? 'passed' : 'failed';
}

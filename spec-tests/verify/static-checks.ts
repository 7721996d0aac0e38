import { existsSync } from 'node:fs';
import { spawnSync } from '../support/commands.js';

const MAX_STEP_MS = 600_000;
const ADDON = /^native\/(binding\.gyp|src\/|direct\/)/;
const SOURCE_FOLDERS = ['bench', 'core', 'examples', 'packaging', 'plugins', 'spec-tests'];

function passes(title: string, program: string, ...words: string[]): boolean {
  console.log(`== ${process.uptime().toFixed(0)} s: ${title}`);
  const { status } = spawnSync(program, words, { stdio: 'inherit', timeout: MAX_STEP_MS });
  if (status !== 0) console.log(`FAILED: ${title}`);
  return status === 0;
}

/** Builds, and checks the types, the format and the lint. Only ESLint is slow enough to be limited to the changed files. */
export function passesStaticChecks(changed: readonly string[]): boolean {
  if (changed.some((file) => ADDON.test(file)) && !passes('The addon', 'npm', 'run', '-s', 'build:native'))
    return false;
  if (!passes('Build and types', process.execPath, 'packaging/build/main.js')) return false;
  const hasNewRules = changed.some((file) => file === 'eslint.config.js' || file.startsWith('packaging/lint/'));
  const linted = hasNewRules ? ['.'] : changed.filter((file) => /\.[cm]?[jt]s$/.test(file) && existsSync(file));
  return [
    passes('Format', 'node_modules/.bin/oxfmt', '--check'),
    passes('Unused variables', 'node_modules/.bin/oxlint'),
    passes('Import cycles', process.execPath, 'packaging/lint/cycles.js', ...SOURCE_FOLDERS),
    linted.length === 0 || passes('Lint', 'node_modules/.bin/eslint', '--no-warn-ignored', ...linted),
  ].every(Boolean);
}

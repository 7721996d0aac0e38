import { execFileSync } from '../commands.js';

function git(command: string, ...words: string[]): string[] {
  return execFileSync('git', [command, '-z', ...words], { encoding: 'utf8', stdio: 'pipe' })
    .split('\0')
    .slice(0, -1);
}

/** Includes new and deleted files, and both names of one that has moved. Without `since`, a clean checkout gives its last commit. */
export function changedFiles(since?: string): string[] {
  const untracked = git('ls-files', '--others', '--exclude-standard');
  const files = [...git('diff', '--name-only', '--no-renames', since ?? 'HEAD', '--'), ...untracked];
  return files.length === 0 && since === undefined ? changedFiles('HEAD~') : files;
}

/** Throws if a path names no file of the checkout. */
export function filesBelow(paths: readonly string[]): string[] {
  return git('ls-files', '--cached', '--others', '--exclude-standard', '--error-unmatch', '--', ...paths);
}

import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { attempt } from '../../base/errors.js';
import { decodeText } from '../../base/text-encoding.js';

/*
 * Node.js caches a module by its URL forever. A reloaded plugin therefore gets a new URL, `file:...?fresh=N`. Its imports inherit that
 * mark, so that the whole plugin is reloaded and not only its entry file.
 */

const MARK = 'fresh';
const CHORALE = /^chorale(\/|$)/;

/** A plugin that has no Chorale of its own beside it imports the daemon's, as this file would. */
export function ownContext<Context>(specifier: string, context: Context, error: unknown): Context {
  if (!CHORALE.test(specifier)) throw error;
  return { ...context, parentURL: import.meta.url };
}

export function markedUrl(url: string, mark: string): string {
  const marked = new URL(url);
  marked.searchParams.set(MARK, mark);
  return marked.href;
}

/** Removes the marks from a Node.js error message. */
export function withoutMarks(text: string): string {
  return text.replace(/\?fresh=\w+/g, '');
}

export interface FreshRules {
  /** The directory of Chorale's own code, which is never reloaded. */
  readonly ownCode: string;
  /** The Unix time of the first plugin import. Installed packages that changed later are reloaded. */
  readonly sinceMs: number;
}

/** Maps the `url` that Node.js resolved for an import to the URL to load. */
export function freshUrl(
  specifier: string,
  parentUrl: string | undefined,
  url: string,
  { ownCode, sinceMs }: FreshRules,
): string {
  if (parentUrl === undefined || !url.startsWith('file:') || CHORALE.test(specifier)) return url;
  const mark = URL.canParse(parentUrl) ? new URL(parentUrl).searchParams.get(MARK) : null;
  if (mark === null) return url;
  const file = fileURLToPath(url);
  if (file.startsWith(ownCode + sep)) return url;
  const home = packageFolder(file);
  if (home === undefined || home === packageFolder(fileURLToPath(parentUrl))) return markedUrl(url, mark);
  const changed = changedMs(home);
  return changed > sinceMs ? markedUrl(url, `at${Math.ceil(changed)}`) : url;
}

/** The directory of the installed package that contains the file; undefined outside node_modules. */
export function packageFolder(file: string): string | undefined {
  return /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/s.exec(file)?.[0];
}

/** The latest change of any file in an installed package or its dependencies. */
export function changedMs(folder: string, seen = new Set<string>()): number {
  if (seen.has(folder) || !existsSync(folder)) return 0;
  seen.add(folder);
  let latest = newestIn(folder);
  for (const name of dependenciesOf(folder)) {
    const found = findUp(folder, `node_modules/${name}/`);
    if (found !== undefined) latest = Math.max(latest, changedMs(found, seen));
  }
  return latest;
}

/** Uses ctime, because installers can set mtime. */
function newestIn(folder: string): number {
  let latest = statSync(folder).ctimeMs;
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (entry.name === 'node_modules') continue;
    const path = join(folder, entry.name);
    if (entry.isDirectory()) latest = Math.max(latest, newestIn(path));
    else latest = Math.max(latest, statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0);
  }
  return latest;
}

function dependenciesOf(folder: string): string[] {
  const json = attempt(() => readPackageJson(folder)) ?? {};
  const kinds = [json['dependencies'], json['optionalDependencies'], json['peerDependencies']];
  return kinds.flatMap((names) => Object.keys(names ?? {})).filter((name) => name !== 'chorale');
}

/** The first existing `path` at or above a folder. */
export function findUp(folder: string, path: string): string | undefined {
  if (existsSync(join(folder, path))) return join(folder, path);
  return folder === dirname(folder) ? undefined : findUp(dirname(folder), path);
}

export function readPackageJson(folder: string): Readonly<Record<string, unknown>> {
  return JSON.parse(decodeText(readFileSync(join(folder, 'package.json')))) as Record<string, unknown>;
}

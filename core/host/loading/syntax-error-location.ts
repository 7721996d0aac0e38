import { execFile } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withoutMarks } from './fresh-url.js';

const MAX_FILES = 50;
const RELATIVE_IMPORT = /(?:\bfrom|\bimport|\brequire)\s*\(?\s*['"](\.{1,2}\/[^'"]+)['"]/g;
/** The first line of a Node.js stack trace with a location: `file:///x.js:3` or `/x.cjs:3`. */
const LOCATION = /^((?:file:\/\/)?\/.*):(\d+)$/m;

/**
 * The location of a syntax error, as `file:line`. Node.js does not report it for an imported ES module, so the plugin's files are
 * checked one by one in a child process. Undefined if none has the error.
 */
export async function syntaxErrorLocation(entry: string, error: SyntaxError): Promise<string | undefined> {
  const reported = locationIn(error.stack ?? '');
  if (reported !== undefined) return reported;
  for (const file of ownFiles(entry)) {
    const found = locationIn(await checkSyntax(file));
    if (found !== undefined) return found;
  }
  return undefined;
}

function locationIn(text: string): string | undefined {
  const [, file, line] = LOCATION.exec(withoutMarks(text).split('\n', 1)[0]!) ?? [];
  if (file === undefined) return undefined;
  return `${file.startsWith('file:') ? fileURLToPath(file) : file}:${line}`;
}

/** The error output of `node --check`; empty for a valid file. */
function checkSyntax(file: string): Promise<string> {
  return new Promise((done) => {
    execFile(process.execPath, ['--check', file], { timeout: 10_000 }, (_error, _stdout, stderr) => done(stderr));
  });
}

/** The entry file and its relative imports, breadth first. */
export function ownFiles(entry: string): Set<string> {
  const files = new Set([entry]);
  for (const file of files) {
    if (files.size >= MAX_FILES) break;
    for (const [, path] of readFileSync(file, 'utf8').matchAll(RELATIVE_IMPORT)) {
      const found = resolve(dirname(file), path!);
      if (statSync(found, { throwIfNoEntry: false })?.isFile()) files.add(found);
    }
  }
  return files;
}

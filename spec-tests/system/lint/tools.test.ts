import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { spawnSync } from '../../support/commands.js';

const ROOT = resolve(import.meta.dirname, '../../..');

/** Runs a tool on a folder with these files. Returns its output if it rejects them. */
function errorsOf(tool: string[], files: Record<string, string>): string | undefined {
  const cwd = mkdtempSync(join(tmpdir(), 'chorale-lint-'));
  try {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), `${text}\n`);
    const { status, stdout, stderr } = spawnSync(process.execPath, [...tool, '.'], { cwd, encoding: 'utf8' });
    return status === 0 ? undefined : stdout + stderr;
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

describe('the checks beside ESLint', () => {
  it('reject a cycle of run-time imports', () => {
    const check = (text: string) =>
      errorsOf([`${ROOT}/packaging/lint/cycles.js`], {
        'a.ts': "import './b.js';\nimport './c.js';",
        'b.ts': "import './c.js';",
        'c.ts': text,
      });
    for (const text of ["export { a } from './a.js';", "await import('./a.js');", "import { type A } from './a.js';"])
      expect(check(text), text).to.include('a.ts -> b.ts -> c.ts -> a.ts');
    expect(check("export type { a } from './a.js';")).to.equal(undefined);
  });

  it('reject an unused import, variable, parameter and error', () => {
    const check = (text: string) =>
      errorsOf([`${ROOT}/node_modules/.bin/oxlint`, '-c', `${ROOT}/.oxlintrc.json`], { 'a.ts': text });
    const errors = check("import a from 'x'; const b = 1; export function f(_c) { try {} catch (d) {} }");
    for (const name of ['a', 'b', '_c', 'd']) expect(errors).to.include(`'${name}'`);
    expect(check('export const second = (_a, b) => b;')).to.equal(undefined);
  });

  it('reject a file that is not formatted', () => {
    const check = (text: string) =>
      errorsOf([`${ROOT}/node_modules/.bin/oxfmt`, '--check', '-c', `${ROOT}/.oxfmtrc.json`], { 'a.ts': text });
    expect(check('export const a = "a"')).to.include('a.ts');
    expect(check("export const a = 'a';")).to.equal(undefined);
  });
});

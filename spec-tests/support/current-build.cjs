const { existsSync, readFileSync } = require('node:fs');
const { execFileSync } = require('node:child_process');
const { dirname, join, relative, resolve } = require('node:path');
const { isBuildCurrent } = require('../../packaging/build/stamp.cjs');

const ROOT = join(__dirname, '../..');

/** Whether a test or one of its helpers names the build. Other tests only import modules, which sources-hooks.mjs keeps current. */
function usesBuild(paths) {
  const files = new Set(paths.map((path) => resolve(path)));
  for (const file of files) {
    if (/^(core|plugins)\//.test(relative(ROOT, file))) continue;
    // A folder or a pattern.
    if (!file.endsWith('.ts') || !existsSync(file)) return true;
    const text = readFileSync(file, 'utf8');
    if (/\bdist\b/.test(text)) return true;
    for (const [, module] of text.matchAll(/^(?!import type ).* from '(\..*)\.js';$/gm))
      files.add(join(dirname(file), `${module}.ts`));
  }
  return false;
}

/** Updates dist/ if it is outdated and the tests in these files or folders use it. */
exports.buildFor = (paths) => {
  // A build would replace the files of the tests that run beside a nested Mocha, or beside a unit of the long tests.
  const isKept = process.env['CHORALE_KEEP_BUILD'] === 'true';
  process.env['CHORALE_KEEP_BUILD'] = 'true';
  if (isKept || !usesBuild(paths) || isBuildCurrent(ROOT)) return;
  console.error('These tests run built programs, so dist/ is updated first.');
  execFileSync(process.execPath, [join(ROOT, 'packaging/build/main.js'), '--no-check'], { stdio: ['ignore', 2, 2] });
};

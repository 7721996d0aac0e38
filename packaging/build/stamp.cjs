/** Records which sources a complete build came from. It compares contents, because Git and `cp` change modification times. */
const { createHash } = require('node:crypto');
const {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} = require('node:fs');
const { join } = require('node:path');

const FOLDERS = ['bench', 'core', 'examples', 'packaging', 'plugins', 'spec-tests'];
/** The manual pages quote commands.md. */
const OTHER_INPUTS = [
  'docs/reference/commands.md',
  'esbuild.config.js',
  'package.json',
  'package-lock.json',
  'tsconfig.json',
];
const SOURCE = /(?<!\.proto)\.(ts|js|proto|html|css|svg)$/;
const STAMP = 'dist/sources.stamp';
/** It changes when the compiler runs without the rest of the build. */
const COMPILER_STATE = 'dist/tsconfig.tsbuildinfo';
const DEPENDENCIES = 'dist/dependencies.stamp';

/** Tests write temporary programs under names that begin with a dot. */
function sourcesIn(root, folder) {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.name.startsWith('.') || entry.name === 'node_modules') return [];
    if (entry.isDirectory()) return sourcesIn(root, path);
    return SOURCE.test(path) ? [path] : [];
  });
}

function hashOf(root, files) {
  const hash = createHash('sha1');
  for (const file of files) hash.update(`\0${file}\0`).update(readFileSync(join(root, file)));
  return hash.digest('hex');
}

const hashOfSources = (root) =>
  hashOf(root, [...OTHER_INPUTS, ...FOLDERS.flatMap((folder) => sourcesIn(root, folder))].sort());
const stampOf = (root, sources) => `${sources} ${hashOf(root, [COMPILER_STATE])}\n`;

/** Some libraries are bundled into the compiler's output, which it would keep after their update. */
function resetForNewDependencies(root) {
  const file = join(root, DEPENDENCIES);
  const hash = hashOf(root, ['package-lock.json']);
  if (existsSync(file) && readFileSync(file, 'utf8') !== hash) rmSync(join(root, COMPILER_STATE), { force: true });
  mkdirSync(join(root, 'dist'), { recursive: true });
  writeFileSync(file, hash);
}

/**
 * The tests load a module's output if it is newer than its source. This makes it so for a source that was touched without a change,
 * and prevents it for one that was edited after the compiler began.
 */
exports.correctOutputTimes = (root, compilerBeganMs) => {
  for (const source of FOLDERS.flatMap((folder) => sourcesIn(root, folder))) {
    const output = join(root, 'dist', source.replace(/\.ts$/, '.js'));
    if (!source.endsWith('.ts') || !existsSync(output)) continue;
    const { ctimeMs } = statSync(join(root, source));
    const began = new Date(compilerBeganMs);
    if (ctimeMs >= compilerBeganMs || statSync(output).mtimeMs <= ctimeMs) utimesSync(output, began, began);
  }
};

/** Returns the function that marks the build as complete. A source that changes in between leaves it outdated. */
exports.beginBuild = (root) => {
  rmSync(join(root, STAMP), { force: true });
  resetForNewDependencies(root);
  const sources = hashOfSources(root);
  return () => writeFileSync(join(root, STAMP), stampOf(root, sources));
};

exports.isBuildCurrent = (root) =>
  [STAMP, COMPILER_STATE].every((file) => existsSync(join(root, file))) &&
  readFileSync(join(root, STAMP), 'utf8') === stampOf(root, hashOfSources(root));

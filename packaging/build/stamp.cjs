/** Records which sources a complete build came from. It compares contents, because Git and `cp` change modification times. */
const { createHash } = require('node:crypto');
const { existsSync, readFileSync, readdirSync, rmSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');

const FOLDERS = ['bench', 'core', 'examples', 'packaging', 'plugins', 'spec-tests'];
const SETTINGS = ['esbuild.config.js', 'package.json', 'package-lock.json', 'tsconfig.json'];
const SOURCE = /(?<!\.proto)\.(ts|js|proto|html|css|svg)$/;
const STAMP = 'dist/sources.stamp';
/** It changes when the compiler runs without the rest of the build. */
const COMPILER_STATE = 'dist/tsconfig.tsbuildinfo';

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
  hashOf(root, [...SETTINGS, ...FOLDERS.flatMap((folder) => sourcesIn(root, folder))].sort());
const stampOf = (root, sources) => `${sources} ${hashOf(root, [COMPILER_STATE])}\n`;

/** Returns the function that marks the build as complete. A source that changes in between leaves it outdated. */
exports.beginBuild = (root) => {
  rmSync(join(root, STAMP), { force: true });
  const sources = hashOfSources(root);
  return () => writeFileSync(join(root, STAMP), stampOf(root, sources));
};

exports.isBuildCurrent = (root) =>
  [STAMP, COMPILER_STATE].every((file) => existsSync(join(root, file))) &&
  readFileSync(join(root, STAMP), 'utf8') === stampOf(root, hashOfSources(root));

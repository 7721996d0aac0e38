import { readFileSync, readdirSync, writeFileSync } from 'node:fs';

/** esbuild begins each module of a bundle with a comment that has its path. */
const BUNDLED_PACKAGE = /^ *\/\/ (?:\S*?\/)?(node_modules\/(?:\S*\/node_modules\/)?(?:@[^/]+\/)?[^/]+)\//gm;

/** Writes the licences of the libraries whose code the package's bundles contain. */
export function writeLicences() {
  const scripts = ['dist/core', 'dist/plugins']
    .flatMap((folder) => readdirSync(folder, { recursive: true }).map((file) => `${folder}/${file}`))
    .filter((file) => /\.c?js$/.test(file));
  const folders = scripts.flatMap((file) =>
    Array.from(readFileSync(file, 'utf8').matchAll(BUNDLED_PACKAGE), ([, folder]) => folder),
  );
  const sections = [...new Set(folders)].sort().map(sectionOf);
  writeFileSync(
    'dist/THIRD-PARTY-LICENSES',
    ['The bundles in this folder contain these libraries.\n', ...sections].join('\n'),
  );
}

/** Some packages have no text, and only name their licence. */
function sectionOf(folder) {
  const { name, version, license, author } = JSON.parse(readFileSync(`${folder}/package.json`, 'utf8'));
  const files = readdirSync(folder).filter((file) => /^(licen[sc]e|notice|copyright)/i.test(file));
  const texts = files.map((file) => readFileSync(`${folder}/${file}`, 'utf8').trim());
  return `--- ${name} ${version} (${license})\n\n${texts.join('\n\n') || `By ${author?.name ?? author}.`}\n`;
}

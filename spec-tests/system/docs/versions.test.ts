import { readFileSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { RELEASES, SUPPORTED_RELEASES } from '../released/releases.js';

const ROOT = resolve(import.meta.dirname, '../../..');
const textOf = (file: string): string => readFileSync(join(ROOT, file), 'utf8');

/** The pages, and the sources of messages and doc comments. */
const FILES = [
  ...readdirSync(ROOT).filter((file) => file.endsWith('.md')),
  ...['bench', 'core', 'docs', 'examples', 'plugins'].flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((file) => `${folder}/${file}`),
  ),
].filter((file) => /(?<!\.proto|\.test|\.sim|\.lab)\.(md|ts)$/.test(file));

/** The commit of a release, or any other after a word that announces a version. */
const HASH = new RegExp(
  `${RELEASES.map(({ commit }) => commit).join('|')}|(?<=\\b(?:Chorale|commit|release) \\(?)[0-9a-f]{7,40}\\b`,
  'gi',
);

describe('the names of releases', () => {
  it('are told from commit hashes', () => {
    expect('Chorale bd1787d1 beside 9951e65b, release 0.3, client c43c01b1'.match(HASH)).to.deep.equal([
      'bd1787d1',
      '9951e65b',
    ]);
  });

  it('are version numbers wherever users read them', () => {
    expect(FILES).to.have.length.above(500);
    const hashes = FILES.flatMap((file) => (textOf(file).match(HASH) ?? []).map((hash) => `${file}: ${hash}`));
    expect(hashes).to.deep.equal([]);
  });

  it('have a date in the changelog', () => {
    const headings = textOf('CHANGELOG.md').match(/(?<=^## )(?!Unreleased$).*/gm)!;
    for (const heading of headings) expect(heading).to.match(/^[\d.]+ \(\d{4}-\d\d-\d\d\)$/);
    expect(headings.map((heading) => heading.split(' ')[0])).to.include.members(
      SUPPORTED_RELEASES.map(({ version }) => version),
    );
  });
});

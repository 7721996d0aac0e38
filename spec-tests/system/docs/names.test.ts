import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { expect } from 'chai';

const ROOT = resolve(import.meta.dirname, '../../..');
const FOLDERS = ['bench', 'core', 'docs', 'examples', 'native', 'packaging', 'plugins', 'spec-tests'];
/** Build output and the temporary folders of running tests are left out. */
const GENERATED = /^\/native\/(?:build|prebuilt)$|\/\.[^/]*$/;

function filesIn(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (GENERATED.test(path)) return [];
    return entry.isDirectory() ? [path, ...filesIn(path)] : [path];
  });
}

const FILES = FOLDERS.flatMap((folder) => filesIn(`/${folder}`));
const PAGES = [...readdirSync(ROOT), ...FILES.map((file) => file.slice(1))].filter((file) => file.endsWith('.md'));
const PROJECT_PATH = new RegExp(`(?<![\\w./-]|\\]\\()(?:${FOLDERS.join('|')})/[\\w./*-]*[\\w*]`, 'g');

const textOf = (page: string): string => readFileSync(join(ROOT, page), 'utf8');
/** Without programs and what they print: those have files of their own. */
const prose = (text: string): string => text.replace(/^```[^]*?^```/gm, '');

/** The anchors that headings get in a rendered page. */
function anchors(text: string): string[] {
  const headings = [...prose(text).matchAll(/^#+ (.*)$/gm)].map(([, heading]) => heading!);
  return headings.map((heading) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

describe('names in the documents', () => {
  for (const page of PAGES) {
    it(`${page}: links lead to existing files and headings`, () => {
      for (const [link, path, anchor] of prose(textOf(page)).matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)\s]*))?\)/g)) {
        const target = path === '' ? page : join(dirname(page), path!);
        expect(existsSync(join(ROOT, target)), `${link} in ${page}`).to.equal(true);
        if (anchor !== undefined) expect(anchors(textOf(target)), `${link} in ${page}`).to.include(anchor);
      }
    });

    it(`${page}: project paths exist`, () => {
      for (const [path] of prose(textOf(page)).matchAll(PROJECT_PATH)) {
        const pattern = new RegExp(`^/${path.replaceAll('.', '\\.').replaceAll('*', '[^/]*')}$`);
        const found = path.includes('*') ? FILES.some((file) => pattern.test(file)) : existsSync(join(ROOT, path));
        expect(found, `${path} in ${page}`).to.equal(true);
      }
    });
  }

  it('ARCHITECTURE.md: a file in backquotes is one file of the project', () => {
    const sources = FILES.filter((file) => !/^\/(?:spec-tests|native\/(?!src))/.test(file));
    const names = [...prose(textOf('ARCHITECTURE.md')).matchAll(/`([\w./-]+\.(?:cc|js|md|ts))`/g)];
    expect(names).to.have.length.above(30);
    for (const [, name] of names) {
      const found = existsSync(join(ROOT, name!)) ? [name] : sources.filter((file) => file.endsWith(`/${name}`));
      expect(found, name).to.have.length(1);
    }
  });

  it('ARCHITECTURE.md has every folder of core/', () => {
    const text = textOf('ARCHITECTURE.md');
    for (const folder of readdirSync(join(ROOT, 'core')))
      expect(text).to.match(new RegExp(`^\\| \`core/${folder}/`, 'm'));
  });

  it('docs/README.md links to every page of the manual', () => {
    const linked = [...textOf('docs/README.md').matchAll(/\]\(([^)#]+)/g)].map(([, path]) => join('docs', path!));
    const pages = PAGES.filter((page) => page.startsWith('docs/') && page !== 'docs/README.md');
    expect(pages).to.have.length.above(30);
    expect(linked).to.include.members(pages);
  });
});

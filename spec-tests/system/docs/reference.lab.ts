import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { IMPORT_PATHS } from '../../../packaging/docs/import-paths.js';
import { introductionOf, readExamples } from '../../../packaging/docs/texts.js';
import { publicCalls } from './public-calls.js';

describe('the API reference', () => {
  it('finds a call without a comment, unless it is private or internal', () => {
    const directory = mkdtempSync(join(tmpdir(), 'chorale-reference-'));
    const file = join(directory, 'index.d.ts');
    const members = ['/** Opens it. */', 'open(): void;', 'close(): void;', '/** @internal */', 'wire(): void;'];
    writeFileSync(file, ['export declare class Door {', ...members, 'private lock(): void;', '}'].join('\n'));
    try {
      expect(publicCalls(new Map([['house', file]]))).to.deep.equal([
        { name: 'house Door', isDocumented: false },
        { name: 'house Door.open', isDocumented: true },
        { name: 'house Door.close', isDocumented: false },
      ]);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  it('has a doc comment for every public function, class and method', () => {
    const calls = publicCalls(IMPORT_PATHS);
    expect(calls).to.have.length.above(900);
    const missing = calls.filter(({ isDocumented }) => !isDocumented).map(({ name }) => name);
    expect(missing, `\n${missing.join('\n')}\n`).to.have.length(0);
  });

  it('has an introduction to each import path, and finds its examples in the manual', () => {
    for (const path of IMPORT_PATHS.keys()) expect(introductionOf(path), path).to.have.length.above(40);
    expect(readExamples().map(({ call }) => call)).to.include.members(['connect', 'defineService']);
  });

  it('has every import path in the table of docs/reference/api.md', () => {
    const page = readFileSync(new URL('../../../docs/reference/api.md', import.meta.url), 'utf8');
    expect(page.match(/(?<=`)chorale[\w/]*(?=`)/g)).to.include.members([...IMPORT_PATHS.keys()]);
  });
});

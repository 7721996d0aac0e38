import { readFileSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';

const ROOT = resolve(import.meta.dirname, '../../..');
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const unindented = (text: string): string => text.replace(/^[ \t]+/gm, '');

describe('a code block of the manual that begins with the path of an example', () => {
  it('is a part of that file, which its own test runs', () => {
    const excerpts = readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
      .filter((page) => page.endsWith('.md'))
      .flatMap((page) => [...read(`docs/${page}`).matchAll(/^```\w+\n\/\/ (examples\/\S+)\n([^]*?)^```/gm)]);
    expect(excerpts).to.have.length.above(1);
    const stale = excerpts.filter(([, file, code]) => !unindented(read(file!)).includes(unindented(code!)));
    expect(stale.map(([, file]) => file)).to.deep.equal([]);
  });
});

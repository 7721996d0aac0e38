import { readFileSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { GENERATED } from '../../core/daemon/monitoring/generated.js';
import { ROWS, SECTIONS } from '../../core/daemon/monitoring/tables.js';

const ROOT = resolve(import.meta.dirname, '../../..');
const textOf = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

describe('the tables of conditions', () => {
  const sources = ['core', 'plugins']
    .flatMap((top) => readdirSync(join(ROOT, top), { recursive: true }).map((name) => `${top}/${name}`))
    .filter((path) => path.endsWith('.ts'))
    .map(textOf);

  for (const [path, text] of Object.entries(GENERATED)) {
    it(`give ${path}`, () => {
      expect(textOf(path), 'run: npx tsx spec-tests/core/daemon/monitoring/write.ts').to.equal(text);
    });
  }

  it('are all in the manual, with advice for each row', () => {
    const tables = sources.flatMap((text) => text.match(/= defineConditions\(/g) ?? []);
    expect(Object.values(SECTIONS).flat()).to.have.length(tables.length);
    expect(ROWS.filter(({ remedy, notes }) => !remedy && !notes)).to.deep.equal([]);
  });

  it('have each code once, and none that nothing raises', () => {
    const codes = ROWS.map(({ code }) => code);
    const raising = sources.filter((text) => text.includes('.raise(')).join();
    expect(codes.filter((code, at) => codes.indexOf(code) !== at || !raising.includes(`'${code}'`))).to.deep.equal([]);
  });
});

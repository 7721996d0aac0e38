import { readdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { expect } from 'chai';
import { TEST_FILE, findUnits, unitsOf, unmetNeeds } from './units.js';

const ROOT = resolve(import.meta.dirname, '../../../..');

describe('the selection of tests', () => {
  it('finds the units of the checkout, with their kinds', () => {
    const kinds = new Map(findUnits(ROOT).map(({ name, kind }) => [name, kind]));
    expect(kinds.get('spec-tests/plugins/ais/init-rows.sim.long.ts')).to.equal('simulation');
    expect(kinds.get('spec-tests/core/totem/net/sanitizers.long.ts')).to.equal('waiting');
  });

  it('runs a whole file alone for the title of a top-level suite, and otherwise only the marked tests', () => {
    const kindsOf = (text: string): string[] => unitsOf('a.long.ts', text).map(({ kind }) => kind);
    expect(kindsOf("describe('a @alone', () => {")).to.deep.equal(['alone']);
    expect(kindsOf("describe('a', () => {\n  it('b @alone'")).to.deep.equal(['waiting', 'alone']);
  });

  it('takes long suites and seeded files, and no others', () => {
    const importing = (name: string): string => `import { ${name} } from '../support/effort.js';`;
    expect(unitsOf('a.long.ts', '')).to.have.length(1);
    expect(unitsOf('a.test.ts', importing('seeds'))).to.have.length(1);
    expect(unitsOf('a.test.ts', importing('range'))).to.have.length(0);
  });

  it('divides a file into parts, and names what the machine lacks', () => {
    const units = unitsOf('a.long.ts', '// @parts 2\n// @needs sh no-such-program /etc $NO_SUCH_VARIABLE\n');
    expect(units.map(({ name }) => name)).to.deep.equal(['a.long.ts:1/2', 'a.long.ts:2/2']);
    expect(unmetNeeds(units[0]!)).to.deep.equal(['no-such-program', '$NO_SUCH_VARIABLE']);
  });

  it('leaves a quick test in the folder of each subsystem', () => {
    const files = readdirSync(join(ROOT, 'spec-tests'), { recursive: true, encoding: 'utf8' }).filter(
      (file) => TEST_FILE.test(file) && !/(^|\/)\.|\.long\.ts$/.test(file),
    );
    const quick = files.filter((file) => file.endsWith('.test.ts'));
    const foldersOf = (paths: string[]): string[] => [
      ...new Set(paths.map((path) => dirname(path).split('/', 2).join('/'))),
    ];
    expect(foldersOf(quick)).to.have.members(foldersOf(files));
  });
});

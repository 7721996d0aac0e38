import { readFileSync, readdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { expect } from 'chai';
import { findUnits, minutesOf, shardsOf, unitsOf, unmetNeeds } from './units.js';

const ROOT = resolve(import.meta.dirname, '../../../..');
const read = (...path: string[]): string => readFileSync(join(ROOT, ...path), 'utf8');

describe('the selection of tests', () => {
  it('puts each unit into one of the documented shards, and plans at most 15 minutes for a shard', () => {
    const units = findUnits(ROOT);
    const shards = shardsOf(units, Number(/--shard 1\/(\d+)/.exec(read('CONTRIBUTING.md'))![1]));
    expect(shards.flat()).to.have.members(units);
    expect(Math.max(...shards.map(minutesOf))).to.be.at.most(15);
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
    const files = readdirSync(join(ROOT, 'spec-tests'), { recursive: true, encoding: 'utf8' }).filter((file) =>
      /^[^.]+\.test\.ts$/.test(file),
    );
    const quick = files.filter((file) => !/^\/\/ @(slow|simulation)$/m.test(read('spec-tests', file)));
    const foldersOf = (paths: string[]): string[] => [
      ...new Set(paths.map((path) => dirname(path).split('/', 2).join('/'))),
    ];
    expect(foldersOf(quick)).to.have.members(foldersOf(files));
  });
});

import { existsSync, readdirSync } from 'node:fs';
import { expect } from 'chai';
import { testFilesOf, type Unit } from '../long/runner/units.js';
import { select } from './selection.js';
import { SUBJECTS, hasSubject, subjectsOf } from './subjects.js';

const CATALOGS = new Map([['ckpt', [{ file: 'plugins/ckpt/section.ts' }, { file: 'plugins/ckpt/index.ts' }]]]);

const namesOf = (units: readonly Unit[]): string[] => units.map(({ name }) => name);

describe('the selection of npm run verify', () => {
  it('has tests for every source folder, and no row or subject that matches nothing', () => {
    const tests = testFilesOf('.');
    const folders = ['core', 'plugins'].flatMap((top) =>
      readdirSync(top, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? `${top}/${entry.name}` : [])),
    );
    const subjects = [...folders, ...Object.keys(SUBJECTS)].flatMap((folder) => subjectsOf(`${folder}/file.ts`));
    expect(subjects.filter((subject) => !tests.some((test) => hasSubject(test, subject)))).to.deep.equal([]);
    expect(Object.keys(SUBJECTS).filter((folder) => !existsSync(folder))).to.deep.equal([]);
  });

  it("takes the mutations of a changed file, and only its folder's tests", () => {
    const { direct, related } = select(['plugins/ckpt/section.ts', 'plugins/ckpt/deleted.ts'], CATALOGS);
    expect(namesOf(direct)).to.deep.equal(['plugins/ckpt/section.ts:mutations']);
    expect(namesOf(related)).to.include('spec-tests/interop/ais-ckpt.test.ts:short');
    expect(namesOf(related).filter((name) => !/ckpt|whole/.test(name))).to.deep.equal([]);
  });

  it('takes the mutations of a changed catalog', () => {
    const catalog = 'spec-tests/sim/mutations/catalog/ckpt.ts';
    expect(namesOf(select([catalog], CATALOGS).direct)).to.deep.equal([`${catalog}:mutations`]);
  });

  it('takes a changed test alone, and only names a long one', () => {
    const changed = ['programs.test.ts', 'protos.test.ts', 'programs.long.ts'].map(
      (name) => `spec-tests/released/${name}`,
    );
    const { direct, related, long } = select(changed, CATALOGS);
    expect([namesOf(direct), related, long]).to.deep.equal([[`${changed[0]}:short`], [], [changed[2]]]);
  });

  for (const file of ['core/protocol/control.proto', 'plugins/lck/rules.ts', 'core/base/features.ts']) {
    it(`takes an upgrade for ${file}`, () => {
      expect(namesOf(select([file], CATALOGS).direct)).to.deep.equal([
        'spec-tests/released/rolling-upgrade.test.ts:short',
      ]);
    });
  }
});

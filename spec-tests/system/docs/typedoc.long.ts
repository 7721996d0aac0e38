// @cpus 1
import { execFile } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { CHECKOUT, IMPORT_PATHS } from '../../../packaging/docs/import-paths.js';

const OUTPUT = join(CHECKOUT, 'api-reference');

describe('npm run docs', function () {
  this.timeout(600_000);
  before(() => promisify(execFile)('npm', ['run', 'docs'], { cwd: CHECKOUT }));

  it('writes a module for each import path', () => {
    const pages = [...IMPORT_PATHS.keys()].map((path) => `${path.replaceAll('/', '_')}.html`);
    expect(readdirSync(join(OUTPUT, 'modules'))).to.have.members(pages);
  });

  it('begins with the table of import paths, and has introductions and examples', () => {
    const page = (name: string): string => readFileSync(join(OUTPUT, `${name}.html`), 'utf8');
    expect(page('index')).to.include('<table>').and.include('href="modules/chorale_sdk_engine.html"');
    expect(page('modules/chorale_lck')).to.include('shared and exclusive locks');
    expect(page('functions/chorale_sdk.defineService')).to.match(/Example[^]*seats[^]*Type Parameters/);
  });

  it('has the calls with their names in C, and no internal member', () => {
    const page = readFileSync(join(OUTPUT, 'classes/chorale_ckpt.CkptCheckpoint.html'), 'utf8');
    expect(page).to.include('saCkptCheckpointWrite');
    expect(page).to.include('id="track"').and.not.include('id="changecount"');
  });
});

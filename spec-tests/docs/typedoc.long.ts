// @minutes 1
// @busy
import { execFile } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { CHECKOUT, IMPORT_PATHS } from '../../packaging/docs/import-paths.js';

const OUTPUT = join(CHECKOUT, 'api-reference');

describe('npm run docs', function () {
  this.timeout(600_000);
  before(() => promisify(execFile)('npm', ['run', 'docs'], { cwd: CHECKOUT }));

  it('writes a module for each import path', () => {
    const pages = [...IMPORT_PATHS.keys()].map((path) => `${path.replaceAll('/', '_')}.html`);
    expect(readdirSync(join(OUTPUT, 'modules'))).to.have.members(pages);
  });

  it('has the calls with their names in C, and no internal member', () => {
    const page = readFileSync(join(OUTPUT, 'classes/chorale_ckpt.CkptCheckpoint.html'), 'utf8');
    expect(page).to.include('saCkptCheckpointWrite');
    expect(page).to.include('id="track"').and.not.include('id="changecount"');
  });
});

import { join } from 'node:path';
import { expect } from 'chai';
import { spawnSync } from './commands.js';
import { CHECKOUT, programFile } from './program-file.js';

function search(code: number, ...words: string[]): string {
  const program = programFile(join(CHECKOUT, 'spec-tests/support/search.ts'));
  const { status, stdout, stderr } = spawnSync(process.execPath, [...program, ...words], {
    cwd: CHECKOUT,
    encoding: 'utf8',
  });
  expect(status, stdout + stderr).to.equal(code);
  return stdout + stderr;
}

describe('npm run search', () => {
  it('lists the searches, and starts none without a name', () => {
    expect(search(2, '--seed', '1')).to.match(/^ {2}mutations /m);
  });

  it('runs one history for a seed of the fence search', () => {
    expect(search(0, 'fence', '--seed', '1', '--no-mixed')).to.include('0 of 1 histories');
  });

  it('selects long tests by any other name', () => {
    expect(search(0, 'net/sanitizers', '--list')).to.equal('spec-tests/core/totem/net/sanitizers.long.ts\n');
  });
});

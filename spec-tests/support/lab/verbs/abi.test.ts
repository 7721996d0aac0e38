import { join } from 'node:path';
import { expect } from 'chai';
import { spawnSync } from '../../commands.js';
import { canBuildCard } from './card.js';

describe('the addon’s declarations of libibverbs', () => {
  it('have the layout of the installed header', function () {
    if (process.env['CI'] !== 'true' && !canBuildCard) this.skip();
    const source = join(import.meta.dirname, 'abi.cc');
    const { status, stderr } = spawnSync('c++', ['-std=c++17', '-fsyntax-only', source], { encoding: 'utf8' });
    expect(status, stderr).to.equal(0);
  });
});

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { inCheckout } from '../../../../bench/checkout.js';
import { PATIENCE_MS } from '../../../support/wait.js';

const PROGRAM = `
  import { cachedDataVersionTag } from 'node:v8';
  const { optimizeEarly, withDefaultThreshold } = await import(process.argv[1]);
  const before = cachedDataVersionTag();
  optimizeEarly();
  console.log(withDefaultThreshold(cachedDataVersionTag) === before, cachedDataVersionTag() !== before);`;

describe('early optimization', () => {
  it('changes a flag that V8 knows, and keeps the code caches valid', async () => {
    const words = ['--input-type=module', '-e', PROGRAM, inCheckout('dist/core/daemon/loader/early-optimization.js')];
    const isEarly = [20, 22].includes(parseInt(process.versions.node));
    expect(await promisify(execFile)(process.execPath, words, { env: {} })).to.deep.equal({
      stdout: `true ${isEarly}\n`,
      stderr: '',
    });
  }).timeout(PATIENCE_MS);
});

import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { builtOnce } from './build-cache.js';

const MODULE = new URL('../../dist/spec-tests/support/build-cache.js', import.meta.url);

describe('the builds of the long tests', () => {
  let cwd: string;
  beforeEach(() => (cwd = mkdtempSync(join(tmpdir(), 'chorale-cache-'))));
  afterEach(() => rmSync(cwd, { recursive: true }));

  it('are made once for each input, also by processes that ask at the same time', async () => {
    const read = async (input: string): Promise<string> => {
      const script = `import('${MODULE.href}').then(({ builtFrom }) => {
        const path = builtFrom('thing', ['${input}'], (folder) => {
          child_process.execSync('printf ${input} >> builds; sleep 0.3; printf ${input} > ' + folder + '/file');
          return folder + '/file';
        });
        process.stdout.write(fs.readFileSync(path));
      })`;
      const env = { ...process.env, TMPDIR: cwd };
      return (await promisify(execFile)(process.execPath, ['-e', script], { cwd, env })).stdout;
    };
    expect(await Promise.all(['a', 'a', 'b'].map(read))).to.deep.equal(['a', 'a', 'b']);
    expect(readFileSync(join(cwd, 'builds'), 'utf8')).to.be.oneOf(['ab', 'ba']);
  });

  it('keep nothing of a build that failed or was killed', () => {
    const path = join(cwd, 'thing');
    expect(() => builtOnce(path, () => expect.fail('no compiler'))).to.throw('no compiler');
    expect(existsSync(path)).to.equal(false);
    mkdirSync(`${path}.partial/half`, { recursive: true });
    expect(readdirSync(builtOnce(path, (folder) => folder))).to.deep.equal([]);
  });
});

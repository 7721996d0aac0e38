import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { readTokens } from '../../core/monitoring/http/secrets.js';

const HEX = '0f'.repeat(32);
const BASE64 = Buffer.alloc(32, 7).toString('base64');

function tokensOf(...lines: string[]): string[] {
  const folder = mkdtempSync(join(tmpdir(), 'chorale-'));
  try {
    writeFileSync(join(folder, 'token'), lines.join('\n'));
    return readTokens('access.token_file', join(folder, 'token'));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

describe('a token file', () => {
  for (const mark of ['#', '//', '////', ';', '--', ' // ']) {
    it(`has no token in a line that begins with "${mark}"`, () => {
      expect(tokensOf(mark + HEX, mark + BASE64, `${mark}OLD`, HEX)).to.deep.equal([HEX]);
    });
  }

  it('may have random tokens that begin like a comment', () => {
    const tokens = [`//${BASE64.slice(2)}`, `//${BASE64.slice(2, 32)}`, `--${BASE64.slice(2, 43)}`, ';x7!Kq$2m(Zp9&Lw'];
    expect(tokensOf(...tokens)).to.deep.equal(tokens);
  });

  it('is refused with a block comment', () => {
    expect(() => tokensOf('/*', HEX, '*/', BASE64)).to.throw('block comment');
  });
});

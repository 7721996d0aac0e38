import { isUtf8 } from 'node:buffer';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { plainJson } from '../../../core/base/plain-json.js';
import { printable, printableName } from '../../../core/base/printable.js';

describe('names and text for display', () => {
  it('keep valid UTF-8, and escape control characters, bidirectional controls and invalid bytes', () => {
    const shown = {
      Größe: 'Größe',
      '鍵🔑': '鍵🔑',
      'a\\,b': 'a\\,b',
      'a\u202eb': 'a\\xe2\\x80\\xaeb',
      'a\n': 'a\\x0a',
    };
    for (const [name, text] of Object.entries(shown)) {
      const bytes = Buffer.from(name);
      expect([printable(name), printableName(bytes), printableName(bytes.toString('latin1'))]).to.deep.equal([
        text,
        text,
        text,
      ]);
    }
    expect(printableName(Buffer.from('Größe', 'latin1'))).to.equal('Gr\\xf6\\xdfe');
  });

  it('can be turned back into the bytes of the name', async () => {
    const part = fc.oneof(
      fc.uint8Array({ maxLength: 4 }),
      fc.constantFrom('\\', 'x', '41', '\ufeff').map((text) => Buffer.from(text)),
      fc.string({ unit: 'binary', maxLength: 2 }).map((text) => Buffer.from(text)),
    );
    await fc.assert(
      fc.property(fc.array(part), (parts) => {
        const name = Buffer.concat(parts);
        const text = printableName(name);
        const pieces = text.split(/\\x(..)/).map((piece, i) => Buffer.from(piece, i % 2 === 0 ? 'utf8' : 'hex'));
        expect(Buffer.concat(pieces)).to.deep.equal(name);
        if (isUtf8(name) && !/\t|\\x/.test(name.toString())) expect(text).to.equal(printable(name.toString()));
      }),
      { numRuns: 500, seed: 16 },
    );
  });

  it('keep their value in JSON, where the same characters are escaped', () => {
    expect(plainJson({ 'ö\u202e': '\x9b\n' })).to.equal('{"ö\\u202e":"\\u009b\\n"}');
  });
});

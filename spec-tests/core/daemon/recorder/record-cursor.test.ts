import { expect } from 'chai';
import * as fc from 'fast-check';
import { BadRecord, RecordCursor } from '../../../../core/daemon/recorder/record-cursor.js';

/** A number as recordings have it: seven bits a byte, low ones first. */
function numbered(number: number): number[] {
  return number < 0x80 ? [number] : [(number % 0x80) | 0x80, ...numbered(Math.floor(number / 0x80))];
}

function cursorOver(bytes: readonly number[], cuts: readonly number[]): RecordCursor {
  const places = [...new Set([0, ...cuts.map((cut) => cut % (bytes.length + 1)), bytes.length])].sort((a, b) => a - b);
  const pieces = places.slice(1).map((end, i) => Uint8Array.from(bytes.slice(places[i], end)));
  return new RecordCursor(() => pieces.shift());
}

describe('a cursor over a recording', () => {
  it('reads the same records however the file is cut into pieces, and can go back over a tag and its number', async () => {
    const records = fc.array(
      fc.record({ tag: fc.nat(255), number: fc.maxSafeNat(), field: fc.uint8Array({ maxLength: 100 }) }),
      { maxLength: 20 },
    );
    const property = fc.property(records, fc.array(fc.nat(3000), { maxLength: 40 }), (all, cuts) => {
      const bytes = all.flatMap(({ tag, number, field }) => [
        tag,
        ...numbered(number),
        ...numbered(field.length),
        ...field,
      ]);
      const cursor = cursorOver(bytes, cuts);
      const kept: [Uint8Array, Uint8Array][] = [];
      for (const { tag, number, field } of all) {
        expect(cursor.peek()).to.equal(tag);
        const { at } = cursor;
        cursor.at++;
        cursor.number();
        cursor.at = at;
        expect([cursor.tag(), cursor.number()]).to.deep.equal([tag, number]);
        kept.push([cursor.field(), field]);
      }
      expect(cursor.done).to.equal(true);
      expect(cursor.peek()).to.equal(-1);
      expect(cursor.position).to.equal(bytes.length);
      // Who holds a request holds its bytes: what is read later does not change them.
      for (const [read, written] of kept) expect([...read]).to.deep.equal([...written]);
    });
    await fc.assert(property);
  });

  it('says where the bytes end in the middle of a record', () => {
    for (const bytes of [[], [0x80], [5, 1, 2]]) {
      const cursor = cursorOver(bytes, [1]);
      const read = (): unknown => (bytes.length === 0 ? cursor.tag() : cursor.field());
      expect(read).to.throw(BadRecord).with.property('cut', true);
    }
  });
});

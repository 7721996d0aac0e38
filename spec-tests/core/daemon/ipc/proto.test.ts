import { expect } from 'chai';
import * as fc from 'fast-check';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import protobuf from 'protobufjs';
import { generateCodec } from '../../../../core/cli/proto.js';
import { ProtoError } from '../../../../core/cli/proto-source.js';
import { Chunk } from '../../../../core/replication/messages.proto.js';
import { Everything, Load, Loads } from './fixtures/everything.proto.js';
import { Importing } from './fixtures/importing.proto.js';
import { anything, uint32 } from './fixtures/arbitrary.js';

const FIXTURE = resolve(import.meta.dirname, 'fixtures/everything.proto');

describe('codecs from .proto files', () => {
  describe('what they take as bytes', () => {
    const text = new TextEncoder().encode('hi 42é!');
    const padded = Uint8Array.of(9, 9, ...text, 9, 9).buffer;
    /** A plain field, the last field of `parts`, and a repeated field. */
    const encoders = {
      'Load.data': (data: Uint8Array) => Load.decode(Load.encode({ kind: 1, data })).data,
      'Load.data in parts': (data: Uint8Array) => Load.decode(Buffer.concat(Load.parts({ kind: 1, data }))).data,
      'Chunk.records': (data: Uint8Array) =>
        Chunk.decode(Chunk.encode({ ...Chunk.decode(new Uint8Array(0)), records: [data] })).records[0],
    };

    for (const [field, roundTrip] of Object.entries(encoders)) {
      it(`${field}: a string as UTF-8, and any binary view`, () => {
        for (const value of [
          'hi 42é!',
          text.slice().buffer,
          new DataView(padded, 2, 8),
          new Uint16Array(padded, 2, 4),
        ]) {
          expect(roundTrip(value as never)).to.deep.equal(text);
        }
      });

      it(`${field}: nothing else`, () => {
        for (const value of [42, [1, 2], { length: 1 }, null, undefined]) {
          expect(() => roundTrip(value as never)).to.throw(TypeError, `${field.split(' ')[0]} must be a string`);
        }
      });
    }

    it('the same for a message to decode', () => {
      const encoded = Uint8Array.of(9, 9, ...Load.encode({ kind: 1, data: text }), 9, 9).buffer;
      for (const read of [Load.decode, Load.view]) {
        for (const value of [encoded.slice(2, -2), new DataView(encoded, 2, 12), new Uint16Array(encoded, 2, 6)]) {
          expect(read(value as never)).to.deep.equal({ kind: 1, data: text });
        }
        expect(() => read(12 as never)).to.throw(TypeError, 'Load must be a string');
      }
    });
  });

  describe('against protobufjs itself', () => {
    const reference = protobuf.parse(readFileSync(FIXTURE, 'utf8')).root.lookupType('Everything');
    it('reads what it wrote', async () => {
      await fc.assert(
        fc.property(anything, (message) => {
          expect(Everything.decode(Everything.encode(message))).to.deep.equal(message);
        }),
      );
    });

    it('writes what protobufjs reads, and reads what protobufjs writes', async () => {
      await fc.assert(
        fc.property(anything, (message) => {
          const { aFixed64, aSfixed64 } = message;
          const longs = { aFixed64: longOf(aFixed64, true), aSfixed64: longOf(aSfixed64, false) };
          const theirs = reference.encode(reference.create({ ...message, ...longs })).finish();
          expect(Everything.decode(theirs)).to.deep.equal(message);
          const ours = reference.decode(Everything.encode(message));
          expect(Everything.decode(reference.encode(ours).finish())).to.deep.equal(message);
        }),
      );
    });

    it('reads packed and unpacked numbers, and passes over fields it does not know', () => {
      // many_sint64 = 1 and 2 unpacked, field 30 as text, field 31 as a number.
      const bytesOf = Uint8Array.of(0x98, 1, 2, 0x98, 1, 4, 0xf2, 1, 2, 0x41, 0x42, 0xf8, 1, 9);
      expect(Everything.decode(bytesOf).manySint64).to.deep.equal([1, 2]);
    });

    it('tells -0 from nothing', () => {
      const message = { ...Everything.decode(new Uint8Array(0)), aDouble: -0 };
      expect(Object.is(Everything.decode(Everything.encode(message)).aDouble, -0)).to.equal(true);
    });

    it('gives bytes that are the reader’s to keep', () => {
      const encoded = Everything.encode({ ...Everything.decode(new Uint8Array(0)), aBytes: Uint8Array.of(1, 2, 3) });
      const decoded = Everything.decode(encoded);
      encoded.fill(0);
      expect([...decoded.aBytes]).to.deep.equal([1, 2, 3]);
    });

    it('shows bytes where they are, if asked to', () => {
      const encoded = new Uint8Array(
        Everything.encode({ ...Everything.decode(new Uint8Array(0)), aBytes: Uint8Array.of(1, 2, 3) }),
      );
      const view = Everything.view(encoded);
      encoded.fill(9);
      expect([...view.aBytes]).to.deep.equal([9, 9, 9]);
      expect(view.aBytes).not.to.be.instanceOf(Buffer);
      expect(Everything.view(Buffer.from(encoded.buffer, 0, 0)).aBytes).not.to.be.instanceOf(Buffer);
    });

    it('makes the same message in parts, and copies no long field at any depth', async () => {
      const data = fc.constantFrom(0, 1, 1023, 1024, 20_000).map((length) => new Uint8Array(length).fill(length % 251));
      const load = fc.record({ kind: uint32, data });
      const loads = fc.record({ first: data, all: fc.array(load, { maxLength: 4 }), last: uint32 });
      const outer = fc.tuple(loads, loads).map(([one, inner]) => ({ ...one, inner }));
      const fieldsOf = ({ first, all, inner }: Loads): Uint8Array[] => [
        first,
        ...all.map((one) => one.data),
        ...(inner ? fieldsOf(inner) : []),
      ];
      await fc.assert(
        fc.property(outer, (message) => {
          const parts = Loads.parts(message);
          for (const field of fieldsOf(message)) expect(parts.includes(field)).to.equal(field.length >= 1024);
          expect(Buffer.concat(parts).equals(Loads.encode(message))).to.equal(true);
        }),
      );
      await fc.assert(
        fc.property(anything, (message) => Buffer.concat(Everything.parts(message)).equals(Everything.encode(message))),
      );
    });

    it('refuses random and cut off bytes as malformed, and nothing else', async () => {
      const attempt = (message: Uint8Array): void => {
        try {
          Everything.decode(message);
        } catch (error) {
          expect((error as Error).name).to.equal('MalformedMessage');
        }
      };
      await fc.assert(fc.property(fc.uint8Array({ maxLength: 100 }), attempt), { numRuns: 3000 });
      await fc.assert(
        fc.property(anything, fc.nat(), (message, cut) => {
          const whole = Everything.encode(message);
          attempt(whole.subarray(0, cut % (whole.length + 1)));
        }),
      );
      expect(() => Everything.decode(Uint8Array.of(0x72, 5, 0x41))).to.throw(/^malformed Everything: /);
    });

    it('is not led astray by messages nested without end', () => {
      let nested: Uint8Array = new Uint8Array(0);
      for (let i = 0; i < 5000; i++) {
        const writer = protobuf.Writer.create();
        nested = writer.uint32(18).bytes(nested).finish();
      }
      const message = protobuf.Writer.create().uint32(138).bytes(nested).finish();
      try {
        Everything.decode(message);
      } catch (error) {
        expect((error as Error).name).to.equal('MalformedMessage');
      }
    });

    it('refuses whole numbers that a JavaScript number cannot hold', () => {
      const message = Everything.decode(new Uint8Array(0));
      expect(() => Everything.encode({ ...message, anInt64: 2 ** 53 })).to.throw(RangeError);
      const tooLarge = protobuf.Writer.create().uint32(72).uint64('9007199254740993').finish();
      expect(() => Everything.decode(tooLarge)).to.throw(/not an integer below 2\^53/);
    });
  });

  it('have maps and imported types, as protobufjs has them', () => {
    const reference = protobuf.loadSync(resolve(FIXTURE, '../importing.proto')).lookupType('Importing');
    const message: Importing = {
      counts: new Map(Object.entries({ '': -1, zero: 0 })),
      loads: new Map([[7, { kind: 1, data: Uint8Array.of(2) }]]),
      at: { seconds: 1_800_000_000, nanos: 5 },
      details: { fields: new Map([['a', { boolValue: false }]]) },
    };
    const theirs = reference.decode(Importing.encode(message));
    expect(theirs.toJSON()).to.deep.include({ counts: { '': -1, zero: 0 }, loads: { 7: { kind: 1, data: 'Ag==' } } });
    expect(Importing.decode(reference.encode(theirs).finish())).to.deep.equal(message);
    const withoutValue = Importing.decode(Uint8Array.of(18, 2, 8, 7));
    expect(withoutValue.loads.get(7)).to.deep.equal({ kind: 0, data: new Uint8Array(0) });
  });

  const refusals: readonly [what: string, proto: string, text: RegExp][] = [
    ['a syntax error', 'message {', /x\.proto: /],
    ['a file without messages', '', /declares no message/],
    ['carriage returns alone', 'message A {}\r// B\rmessage B {}', /carriage return alone/],
    ['a missing import', 'import "other.proto"; message A {}', /imports other\.proto/],
    ['a type that is not there', 'message A { Missing m = 1; }', /Missing/],
    ['a name twice', 'message A { message B {} } message B {} message A_B {}', /two declarations need the name A_B/],
    ['a number twice', 'message A { bool a = 1; oneof o { bool b = 2; } bool c = 2; }', /duplicate id 2/],
  ];
  for (const [what, proto, text] of refusals) {
    it(`cannot be made from ${what}`, () => {
      expect(() => generateCodec(`syntax = "proto3"; ${proto}`, 'x.proto')).to.throw(ProtoError, text);
    });
  }

  it('cannot be made from a required field', () => {
    const proto = 'syntax = "proto2"; message A { required int32 x = 1; }';
    expect(() => generateCodec(proto, 'x.proto')).to.throw(ProtoError, /write syntax = "proto3"/);
  });
});

/** A 64-bit integer as protobufjs takes it. */
function longOf(value: bigint, unsigned: boolean): { low: number; high: number; unsigned: boolean } {
  return { low: Number(BigInt.asIntN(32, value)), high: Number(BigInt.asIntN(32, value >> 32n)), unsigned };
}

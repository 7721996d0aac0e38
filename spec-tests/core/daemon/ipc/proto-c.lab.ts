import { expect } from 'chai';
import * as fc from 'fast-check';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { generateC } from '../../../../core/cli/proto-c.js';
import { execFileSync, spawnSync } from '../../../support/commands.js';
import { anything } from './fixtures/arbitrary.js';
import { Everything } from './fixtures/everything.proto.js';

const FIXTURES = resolve(import.meta.dirname, 'fixtures');
const NATIVE = resolve(import.meta.dirname, '../../../../native/ais');
const NONE = 0xffff_ffff;

describe('codecs for C from .proto files', function () {
  let folder: string | undefined;
  let program: string;

  before(function () {
    if (spawnSync('cc', ['--version']).status !== 0 && process.env['CI'] !== 'true') this.skip();
    folder = mkdtempSync(join(tmpdir(), 'proto-c-'));
    program = join(folder, 'rewrite');
    const proto = readFileSync(join(FIXTURES, 'everything.proto'), 'utf8');
    const { header, source } = generateC(proto, 'everything.proto', 'everything');
    writeFileSync(join(folder, 'everything.h'), header);
    writeFileSync(join(folder, 'everything.c'), source);
    const sources = [join(folder, 'everything.c'), join(FIXTURES, 'rewrite.c')];
    const runtime = ['proto_read.c', 'proto_write.c'].map((file) => join(NATIVE, 'src', file));
    const includes = [folder, join(NATIVE, 'src')].map((one) => `-I${one}`);
    const checks = ['-std=c11', '-g', '-Wall', '-Wextra', '-Werror', '-fsanitize=address,undefined'];
    execFileSync('cc', [...checks, ...includes, '-o', program, ...sources, ...runtime], { stdio: 'inherit' });
  });

  after(() => {
    if (folder !== undefined) rmSync(folder, { recursive: true });
  });

  /** What the program makes of each message; undefined: it says that it is none. */
  function rewritten(messages: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    const input = messages.flatMap((message) => [length(message.length), message]);
    const { status, stdout, stderr } = spawnSync(program, { input: Buffer.concat(input), maxBuffer: 1 << 28 });
    expect(stderr.toString()).to.equal('');
    expect(status).to.equal(0);
    const written: (Uint8Array | undefined)[] = [];
    for (let at = 0; at < stdout.length;) {
      const size = stdout.readUInt32LE(at);
      at += 4;
      written.push(size === NONE ? undefined : Uint8Array.from(stdout.subarray(at, at + size)));
      if (size !== NONE) at += size;
    }
    return written;
  }

  it('read what TypeScript wrote, and write the same', async () => {
    const messages = (await fc.sample(anything, { numRuns: 1000 })).map((message) =>
      Uint8Array.from(Everything.encode(message)),
    );
    expect(rewritten(messages)).to.deep.equal(messages);
  });

  it('leave long bytes in place, at any depth and number', () => {
    const empty = Everything.decode(new Uint8Array(0));
    const long = new Uint8Array(70_000).fill(7);
    const manyInner = [{ name: 'x'.repeat(600), children: [{ name: 'y'.repeat(5000), children: [] }] }];
    const message = Everything.encode({ ...empty, aBytes: long, manyBytes: [long, long, long, long], manyInner });
    expect(rewritten([message])).to.deep.equal([Uint8Array.from(message)]);
  });

  it('read packed and unpacked numbers, and pass over fields they do not know', () => {
    const mixed = Uint8Array.of(0x98, 1, 2, 0x98, 1, 4, 0xf2, 1, 2, 0x41, 0x42, 0xf8, 1, 9);
    expect(rewritten([mixed])).to.deep.equal([Uint8Array.of(0x9a, 1, 2, 2, 4)]);
  });

  it('refuse what is cut off or no message at all, and read no byte outside', async () => {
    const cut = (await fc.sample(fc.tuple(anything, fc.nat()), { numRuns: 500 })).map(([message, at]) => {
      const whole = Everything.encode(message);
      return Uint8Array.from(whole.subarray(0, at % (whole.length + 1)));
    });
    const random = await fc.sample(fc.uint8Array({ maxLength: 100 }), { numRuns: 1000 });
    expect(rewritten([...cut, ...random])).to.have.length(1500);
    // Bytes that say they are longer than the message.
    expect(rewritten([Uint8Array.of(0x72, 5, 0x41)])).to.deep.equal([undefined]);
  });

  it('refuse messages nested without end', () => {
    let nested = Buffer.alloc(0);
    for (let i = 0; i < 5000; i++) nested = Buffer.concat([Uint8Array.of(18), varint(nested.length), nested]);
    expect(rewritten([Buffer.concat([Uint8Array.of(138, 1), varint(nested.length), nested])])).to.deep.equal([
      undefined,
    ]);
  });

  it('have a list of entries for a map', () => {
    const proto = 'syntax = "proto3"; message A { map<string, int32> m = 1; }';
    expect(generateC(proto, 'x.proto', 'x').header).to.match(/const struct x_\w+entry \*items; size_t count; } m;/);
  });
});

function length(value: number): Uint8Array {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

function varint(value: number): Uint8Array {
  const bytes: number[] = [];
  for (; value >= 0x80; value >>>= 7) bytes.push((value & 0x7f) | 0x80);
  return Uint8Array.of(...bytes, value);
}

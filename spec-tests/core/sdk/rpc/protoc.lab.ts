import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { transformSync } from 'esbuild';
import { generateC } from '../../../../core/cli/proto-c.js';
import { generateCodec } from '../../../../core/cli/proto.js';
import type { Codec } from '../../../../core/client/protocol/operations.js';
import { execFileSync, spawnSync } from '../../../support/commands.js';
import { RandomMessages } from './random-messages.js';

const ROOT = resolve(import.meta.dirname, '../../../..');
const SEEDS = 2;

describe('generated codecs and protoc', function () {
  let folder = '';
  const run = (program: string, args: string[], input?: Uint8Array): Buffer =>
    execFileSync(program, args, { cwd: folder, maxBuffer: 1 << 28, ...(input && { input }) });

  before(function () {
    if (spawnSync('protoc', ['--version']).status !== 0 && process.env['CI'] !== 'true') this.skip();
    folder = mkdtempSync(join(tmpdir(), 'protoc-'));
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  it('both accept the options of a service', () => {
    const paths = [join(ROOT, 'packaging/proto'), import.meta.dirname].map((path) => `-I${path}`);
    expect(run('protoc', [...paths, 'tally.proto', '-o', 'tally.set'])).to.have.length(0);
    expect(readFileSync(join(folder, 'tally.set')).toString()).to.contain('Watch');
  });

  for (let seed = 1; seed <= SEEDS; seed++) {
    it(`read and write the same, with seed ${seed}`, async () => {
      const random = new RandomMessages(seed);
      const { proto } = random;
      const { known, withUnknown } = random.batch(150);
      writeFileSync(join(folder, 'x.proto'), proto);
      const textOf = (bytes: Uint8Array): Buffer => run('protoc', ['--decode=Everything', 'x.proto'], bytes);
      const text = textOf(known);
      const canonical = run('protoc', ['--encode=Everything', 'x.proto'], text);

      const module = join(folder, `x${seed}.mjs`);
      writeFileSync(module, transformSync(generateCodec(proto, 'x.proto', [], true), { loader: 'ts' }).code);
      const { Everything } = (await import(module)) as { Everything: Codec<unknown> };

      const { header, source } = generateC(proto, 'x.proto', 'everything');
      writeFileSync(join(folder, 'everything.h'), header);
      writeFileSync(join(folder, 'everything.c'), source);
      const runtime = join(ROOT, 'native/ais/src');
      const sources = [join(ROOT, 'spec-tests/core/daemon/ipc/fixtures/rewrite.c'), 'everything.c'];
      sources.push(join(runtime, 'proto_read.c'), join(runtime, 'proto_write.c'));
      run('cc', ['-Wall', '-Wextra', '-Werror', '-I.', `-I${runtime}`, '-o', 'rewrite', ...sources]);
      const length = new Uint8Array(Uint32Array.of(withUnknown.length).buffer);

      for (const [language, bytes] of Object.entries({
        TypeScript: Everything.encode(Everything.decode(withUnknown)),
        C: run('./rewrite', [], Buffer.concat([length, withUnknown])).subarray(4),
      })) {
        expect(textOf(bytes).toString(), language).to.equal(text.toString());
        expect(canonical.equals(bytes), `the bytes of ${language}`).to.equal(true);
      }
    });
  }
});

import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { CHORALE, run } from '../../cli/processes.js';
import { spawnSync } from '../../../support/commands.js';

const MODULES = resolve(import.meta.dirname, '../../../../node_modules');
const NAMES =
  'Record Map Codec Wide AllHead ArrayBuffer DataView Error Number Object RangeError String TextEncoder TypeError';
const PROTO = `syntax = "proto3";
message Empty {}
${NAMES.replace(/\w+/g, 'message $& { string text = 1; }')}
message All { uint32 u = 1; int32 i = 2; uint64 l = 3; fixed64 f = 4; repeated uint32 r = 5; double d = 6; bytes b = 7; }`;

describe('chorale proto', () => {
  it('writes codecs that compile with the names of globals, and refuse integers that would wrap', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'chorale-proto-'));
    try {
      const compilerOptions = { strict: true, module: 'nodenext', target: 'es2022', skipLibCheck: true, types: [] };
      symlinkSync(MODULES, join(directory, 'node_modules'));
      writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
      writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
      writeFileSync(join(directory, 'x.proto'), PROTO);
      expect(await run(CHORALE, ['proto', join(directory, 'x.proto')])).to.include({ code: 0 });
      const tsc = [join(MODULES, 'typescript-native/bin/tsc'), '-p', directory];
      expect(spawnSync(process.execPath, tsc, { encoding: 'utf8' })).to.include({ stdout: '', status: 0 });
      const { All } = await import(join(directory, 'x.proto.js'));
      const limits = { ...All.decode(new Uint8Array(0)), u: 2 ** 32 - 1, i: -(2 ** 31), f: 2n ** 64n - 1n };
      expect(All.decode(All.encode(limits))).to.deep.equal(limits);
      for (const wrong of [{ u: -1 }, { u: 2 ** 32 }, { i: 2 ** 31 }, { l: -1 }, { f: -1n }, { r: [-1] }])
        expect(() => All.encode({ ...limits, ...wrong })).to.throw(RangeError, `All.${Object.keys(wrong)} must be`);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});

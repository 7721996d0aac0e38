import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { CHORALE, run } from '../../cli/processes.js';
import { spawnSync } from '../../../support/commands.js';

const ROOT = resolve(import.meta.dirname, '../../../..');
const MODULES = join(ROOT, 'node_modules');
const NAMES =
  'Record Map Codec Wide AllHead ArrayBuffer DataView Error Number Object RangeError String TextEncoder TypeError ' +
  'class default symbol undefined nested finish protobuf Uint8Array r er readAll Promise';
const PROTO = `syntax = "proto3";
import "chorale.proto";
message Empty {}
// A comment with /* and ??/
message Words { bool int = 1; optional bool class = 2; repeated bool new = 3; uint32 size_t = 4; Words constructor = 5; }
message Open { message Request { bool a = 1; } enum State { ON = 0; } Request request = 1; State state = 2; }
message Shut { message Request { string b = 1; } enum State { OFF = 0; } Request request = 1; map<string, State> states = 2; }
service Door {
  option (chorale.id) = 60;
  rpc Delete(Open.Request) returns (Shut.Request) { option (chorale.ordered) = 1; }
  rpc Connect(class) returns (stream .default) { option (chorale.local) = 2; }
  rpc ToString(Empty) returns (Promise) { option (chorale.local) = 3; }
}
${NAMES.replace(/\w+/g, 'message $& { string text = 1; }')}
message All { uint32 u = 1; int32 i = 2; uint64 l = 3; fixed64 f = 4; repeated uint32 r = 5; double d = 6; bytes b = 7; }`;

describe('chorale proto', () => {
  it('writes codecs that compile with keywords, the names of globals and equal nested names, and refuse integers that would wrap', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'chorale-proto-'));
    try {
      const compilerOptions = { strict: true, module: 'nodenext', target: 'es2022', skipLibCheck: true, types: [] };
      mkdirSync(join(directory, 'node_modules'));
      symlinkSync(join(MODULES, 'protobufjs'), join(directory, 'node_modules/protobufjs'));
      symlinkSync(ROOT, join(directory, 'node_modules/chorale'));
      writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
      writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
      writeFileSync(join(directory, 'x.proto'), PROTO);
      expect(await run(CHORALE, ['proto', join(directory, 'x.proto')])).to.include({ code: 0 });
      const tsc = [join(MODULES, 'typescript-native/bin/tsc'), '-p', directory];
      expect(spawnSync(process.execPath, tsc, { encoding: 'utf8' })).to.include({ stdout: '', status: 0 });
      expect(await run(CHORALE, ['proto', '--c', join(directory, 'x'), join(directory, 'x.proto')])).to.include({
        code: 0,
      });
      const check = ['-fsyntax-only', '-Wall', '-Wextra', '-Werror', `-I${directory}`];
      symlinkSync(join(ROOT, 'native/ais/rpc'), join(directory, 'chorale'));
      check.push(`-I${join(ROOT, 'native/ais/src')}`);
      for (const files of [['x.c'], ['-xc++', 'x.h']])
        expect(spawnSync('cc', [...check, ...files], { cwd: directory, encoding: 'utf8' })).to.include({
          stderr: '',
          status: 0,
        });
      const { All, Words, Shut_Request } = await import(join(directory, 'x.proto.js'));
      expect(Words.encode({ int: false, new: [], sizeT: 0 })).to.have.length(0);
      expect(Shut_Request.decode(Shut_Request.encode({ b: 'b' }))).to.deep.equal({ b: 'b' });
      const limits = { ...All.decode(new Uint8Array(0)), u: 2 ** 32 - 1, i: -(2 ** 31), f: 2n ** 64n - 1n };
      expect(All.decode(All.encode(limits))).to.deep.equal(limits);
      for (const wrong of [{ u: -1 }, { u: 2 ** 32 }, { i: 2 ** 31 }, { l: -1 }, { f: -1n }, { r: [-1] }])
        expect(() => All.encode({ ...limits, ...wrong })).to.throw(RangeError, `All.${Object.keys(wrong)} must be`);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});

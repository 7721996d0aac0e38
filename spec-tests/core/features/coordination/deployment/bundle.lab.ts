import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { bundleService, withoutBundler } from '../../../../../core/features/coordination/cli/bundle.js';
import { importBundle } from '../../../../../core/features/coordination/daemon/deployment/bundles.js';

const SERVICE = "defineService({ name: 'a', changes: { add() {} } })";
const MODULE = `import { defineService } from 'chorale/sdk';\nexport default ${SERVICE};\n`;

describe('the bundle of a service', () => {
  let directory: string;
  before(() => (directory = mkdtempSync(join(tmpdir(), 'chorale-bundle-'))));
  after(() => rmSync(directory, { recursive: true }));

  function write(name: string, text: string): string {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  }
  const plain = (name: string, text: string) => importBundle([withoutBundler(name, text).code]);

  it('needs no esbuild for one ES or CommonJS module', async () => {
    expect(await plain('a.js', `import 'node:crypto';\n${MODULE}`)).to.include({ name: 'a', version: 1 });
    const script = `require('node:crypto'); const { defineService } = require('chorale/sdk'); module.exports = ${SERVICE};`;
    expect(await plain('a.cjs', script)).to.include({ name: 'a' });
  });

  it('warns of __filename only if the code depends on it', async () => {
    const usesOf = async (text: string) => (await bundleService(write('place.cjs', `exports.a = ${text};`))).fileUses;
    expect(await usesOf("typeof __filename !== 'undefined' ? __filename : undefined")).to.deep.equal([]);
    expect(await usesOf('__filename')).to.have.length(1);
  });

  it('says when it needs esbuild, and where a syntax error is', async () => {
    await assert.rejects(plain('a.js', `import 'zod';\n${MODULE}`), /"zod" is not in the bundle.*esbuild/);
    expect(() => withoutBundler('a.ts', MODULE)).to.throw('npm install esbuild');
    expect(() => withoutBundler('a.mjs', `${MODULE}const = 1;`)).to.throw('a.mjs:3: SyntaxError');
  });

  it("includes CommonJS packages, but not the project's copy of Chorale", async () => {
    write('node_modules/chorale/sdk.js', 'throw new Error("the wrong copy");');
    write('node_modules/old/index.js', "module.exports = require('path').basename('/x/named');");
    const file = write('a.ts', `import name from 'old';\n${MODULE.replace("'a'", 'name as string')}`);
    expect(await importBundle([(await bundleService(file)).code])).to.include({ name: 'named' });
  });

  it('names the line of the source that throws', async () => {
    const { code } = await bundleService(write('b.ts', `${MODULE}\ntype T = 1;\nthrow new Error('no');`));
    await assert.rejects(importBundle([code]), /Error: no \(b\.ts:5\)/);
  });
});

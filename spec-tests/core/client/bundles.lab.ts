import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { build } from 'esbuild';
import { execFileSync } from '../../support/commands.js';

const CHECKOUT = resolve(import.meta.dirname, '../../..');
const { exports } = JSON.parse(readFileSync(join(CHECKOUT, 'package.json'), 'utf8')) as { exports: object };
/** `chorale/sdk/cli` is for the commands of plugins, which `chorale` itself loads. */
const LIBRARIES = Object.keys(exports).filter((path) => !['./package.json', './sdk/cli'].includes(path));

const PROGRAM = `
  ${LIBRARIES.map((path, i) => `import * as library${i} from 'chorale${path.slice(1)}'; globalThis.used = library${i};`).join('\n')}
  import { connect, startNode } from 'chorale';
  const report = (error) => console.log(error.code, error.message);
  (async () => {
    const node = await startNode({ instance: 'bundled' }).catch(report);
    const client = await connect({ instance: 'bundled' }).catch(report);
    await node?.map.set('color', 'red');
    if (client) console.log((await client.map.get('color')).value);
    await client?.close();
    await node?.close();
  })();`;

describe('a program that is bundled with all libraries', () => {
  let directory: string;
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'chorale-bundle-'))));
  afterEach(() => rmSync(directory, { recursive: true }));

  for (const format of ['cjs', 'esm'] as const) {
    it(`says that it needs the installed package, and works with it (${format})`, async () => {
      const outfile = join(directory, 'out', format === 'cjs' ? 'program.cjs' : 'program.mjs');
      const stdin = { contents: PROGRAM, resolveDir: CHECKOUT };
      await build({
        stdin,
        outfile,
        format,
        bundle: true,
        minify: true,
        platform: 'node',
        tsconfigRaw: {},
        logLevel: 'error',
      });
      const env = { CHORALE_RUN_DIR: directory, TMPDIR: directory };
      const run = (): string => execFileSync(process.execPath, [outfile], { env, encoding: 'utf8' });
      // Without the addon, connect() uses the stream socket.
      expect(run()).to.match(
        /^START_FAILED .*install the package.*--external:chorale.*\nUNAVAILABLE no daemon listens at \S+\.stream/,
      );

      mkdirSync(join(directory, 'node_modules'));
      symlinkSync(CHECKOUT, join(directory, 'node_modules/chorale'));
      expect(run()).to.equal('red\n');
    });
  }
});

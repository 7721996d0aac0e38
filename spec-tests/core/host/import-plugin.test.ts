import { expect } from 'chai';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { PluginError } from '../../../core/host/contract/errors.js';
import { importPlugin } from '../../../core/host/loading/import-plugin.js';

/** A plugin as plain JavaScript: it needs nothing from Chorale to be one. */
const source = (name: string, id = 40): string =>
  `export default { name: '${name}', version: '1.0.0', sdk: 1, service: { id: ${id}, name: '${name}' }, create: () => ({}) };`;

describe('import of plugins', () => {
  let directory: string;
  const write = (path: string, text: string): string => {
    const file = join(directory, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
    return file;
  };
  const load = async (specifier: string, from = directory): Promise<string> =>
    (await importPlugin(specifier, { directory: from })).name;
  const refused = async (specifier: string, from = directory): Promise<{ code: string; text: string }> => {
    const error: unknown = await importPlugin(specifier, { directory: from }).catch((thrown: unknown) => thrown);
    expect(error).to.be.instanceOf(PluginError);
    return { code: (error as PluginError).code, text: (error as PluginError).message };
  };

  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-plugins-'));
    write('package.json', '{ "type": "module" }');
  });
  after(() => rmSync(directory, { recursive: true }));

  it('finds a file by a path relative to the configuration, by its absolute path and by its URL', async () => {
    const file = write('etc/one.js', source('one'));
    expect(await load('./etc/one.js')).to.equal('one');
    expect(await load('../one.js', join(directory, 'etc/conf.d'))).to.equal('one');
    expect(await load(file)).to.equal('one');
    expect(await load(pathToFileURL(file).href)).to.equal('one');
  });

  it('finds a service of its own by its name, and by the one that openais gave it', async () => {
    expect(await load('chorale/clm')).to.equal('clm');
    expect((await importPlugin('chorale/clm', { directory, fresh: true })).name, 'in a running node').to.equal('clm');
    expect(await load('openais_clm')).to.equal('clm');
    const { code, text } = await refused('openais_nothing');
    expect(code).to.equal('PLUGIN_NOT_FOUND');
    expect(text).to.include('chorale/nothing');
  });

  it('finds a folder by its package.json or its index.js', async () => {
    write('folder/index.js', source('folder'));
    // Editors of Windows save a byte-order mark.
    write('built/package.json', '\ufeff{ "type": "module", "main": "out/main.js" }');
    write('built/out/main.js', source('built'));
    expect(await load('./folder')).to.equal('folder');
    expect(await load('./built')).to.equal('built');
  });

  it('finds a package at or above the configuration, through its exports', async () => {
    write('node_modules/plain/package.json', '{ "type": "module" }');
    write('node_modules/plain/index.js', source('plain'));
    const exports = { '.': { require: './no.cjs', import: { default: './esm.js' } }, './engine': './engine.js' };
    write('node_modules/@org/fancy/package.json', JSON.stringify({ type: 'module', exports }));
    write('node_modules/@org/fancy/esm.js', source('fancy'));
    write('node_modules/@org/fancy/engine.js', source('fancy-engine'));
    write('node_modules/short/package.json', '{ "type": "module", "exports": "./main.js" }');
    write('node_modules/short/main.js', source('short'));
    expect(await load('plain', join(directory, 'deep/inside'))).to.equal('plain');
    expect(await load('@org/fancy')).to.equal('fancy');
    expect(await load('@org/fancy/engine')).to.equal('fancy-engine');
    expect(await load('short')).to.equal('short');
    expect((await refused('@org/fancy/other')).text).to.match(/"\.\/other" in the exports of .* does not exist/);
  });

  it('takes a CommonJS plugin', async () => {
    const plugin = source('common').replace('export default', 'module.exports =');
    write('common.cjs', plugin);
    write('transpiled.cjs', plugin.replace('module.exports', 'exports.default').replace("'common'", "'transpiled'"));
    expect(await load('./common.cjs')).to.equal('common');
    expect(await load('./transpiled.cjs')).to.equal('transpiled');
  });

  describe('again, when its files have changed', () => {
    /** Loads a plugin whose name is put together from its modules. */
    const fresh = async (specifier: string): Promise<string> =>
      (await importPlugin(specifier, { directory, fresh: true })).name;
    const named = (name: string): string => source('x').replace("name: 'x'", `name: ${name}`);

    it('reads them only if asked to', async () => {
      const file = write('changing.js', source('before'));
      expect(await load('./changing.js')).to.equal('before');
      writeFileSync(file, source('after'));
      expect(await load('./changing.js')).to.equal('before');
      expect(await fresh('./changing.js')).to.equal('after');
    });

    it('reads all that the plugin has: modules, data, what is imported later, CommonJS', async () => {
      const build = (version: string): void => {
        write('whole/lib/deep.js', `export const deep = 'deep${version}';`);
        write('whole/engine.js', `export { deep } from './lib/deep.js'; export const engine = 'engine${version}';`);
        write('whole/data.json', `{ "data": "data${version}" }`);
        write('whole/later.js', `export const later = 'later${version}';`);
        write('whole/old.cjs', `module.exports = 'old${version}-' + require('./older.cjs');`);
        write('whole/older.cjs', `module.exports = 'older${version}';`);
      };
      const parts = '[engine, deep, data.data, (await import("./later.js")).later, old].join("-")';
      write(
        'whole/index.js',
        `import { deep, engine } from './engine.js'; import data from './data.json' with { type: 'json' };
         import old from './old.cjs'; ${named(parts)}`,
      );
      build('1');
      expect(await load('./whole')).to.equal('engine1-deep1-data1-later1-old1-older1');
      for (const version of ['2', '3']) {
        build(version);
        const expected = ['engine', 'deep', 'data', 'later', 'old', 'older'].map((part) => part + version).join('-');
        expect(await fresh('./whole')).to.equal(expected);
      }
    });

    it('reads all files of a plugin in TypeScript, where the daemon runs with a loader for it', async () => {
      write('typed-parts/name.ts', "export const name: string = 'first';");
      write('typed-parts/index.ts', `import { name } from './name.js'; ${named('name')}`);
      expect(await load('./typed-parts/index.ts')).to.equal('first');
      write('typed-parts/name.ts', "export const name: string = 'second';");
      expect(await fresh('./typed-parts/index.ts')).to.equal('second');
    });

    it('reads a plugin in CommonJS, and leaves the old one as it was if the new one is broken', async () => {
      const text = (version: number): string =>
        source(`v${version}`).replace('export default', 'module.exports =').replace('({})', "require('./late.cjs')");
      write('common/late.cjs', 'module.exports = 1;');
      write('common/index.cjs', text(1));
      const old = await importPlugin('./common/index.cjs', { directory });
      expect(old.create!(undefined as never)).to.equal(1);
      write('common/late.cjs', 'module.exports = 2;');
      write('common/index.cjs', `require('./late.cjs'); throw new Error('not yet');`);
      expect((await fresh('./common/index.cjs').catch(String)) as unknown).to.match(/not yet/);
      expect(old.create!(undefined as never), 'what the old version loaded').to.equal(1);
      write('common/index.cjs', text(2));
      expect(await fresh('./common/index.cjs')).to.equal('v2');
    });

    it('leaves the parts of other plugins alone', async () => {
      const text = (name: string): string =>
        source(name).replace('export default', 'module.exports =').replace('({})', "require('./state.cjs')");
      for (const name of ['one', 'two']) {
        write(`${name}/package.json`, '{}');
        write(`${name}/state.cjs`, 'module.exports = {};');
        write(`${name}/index.cjs`, text(name));
      }
      const other = await importPlugin('./two/index.cjs', { directory });
      const state = other.create!(undefined as never);
      const own = (await importPlugin('./one/index.cjs', { directory })).create!(undefined as never);
      const next = await importPlugin('./one/index.cjs', { directory, fresh: true });
      expect(other.create!(undefined as never)).to.equal(state);
      expect(next.create!(undefined as never)).to.not.equal(own);
    });

    it('keeps one instance of Chorale, and of installed packages until they change', async () => {
      const count = (name: string): string =>
        `globalThis.loaded ??= []; globalThis.loaded.push('${name}'); export const ${name} = '${name}';`;
      const loaded = (): string[] => (globalThis as unknown as { loaded: string[] }).loaded.splice(0);
      write('app/node_modules/still/index.js', count('still'));
      write('app/node_modules/still/package.json', '{ "type": "module", "main": "index.js" }');
      write('app/node_modules/outer/index.js', `import 'inner'; ${count('outer')}`);
      const outer = { type: 'module', main: 'index.js', dependencies: { inner: '1' } };
      write('app/node_modules/outer/package.json', JSON.stringify(outer));
      write('app/node_modules/inner/index.js', count('inner'));
      write('app/node_modules/inner/package.json', '{ "type": "module", "main": "index.js" }');
      write('app/own.js', count('own'));
      write('app/index.js', `import 'still'; import 'outer'; import './own.js'; ${source('app')}`);
      await fresh('./app');
      expect(loaded()).to.have.members(['still', 'inner', 'outer', 'own']);
      await fresh('./app');
      expect(loaded()).to.deep.equal(['own']);
      // The time of change, by which it is seen, is the clock's of the file system.
      await new Promise((resolve) => setTimeout(resolve, 20));
      write('app/node_modules/inner/index.js', count('inner'));
      await fresh('./app');
      expect(loaded()).to.have.members(['inner', 'outer', 'own']);
      await fresh('./app');
      expect(loaded()).to.deep.equal(['own']);
    });

    it('reads a CommonJS module again that only re-exports another, as the entry of protobufjs does', async () => {
      write('facade/index.js', `import library from './library.cjs'; ${named('library.name')}`);
      write('facade/library.cjs', `module.exports = require('./inner.cjs');`);
      write('facade/cycle.cjs', `exports.inner = require('./inner.cjs');`);
      for (const name of ['first', 'second', 'third']) {
        write('facade/inner.cjs', `exports.early = '${name}'; exports.name = require('./cycle.cjs').inner.early;`);
        expect(await fresh('./facade')).to.equal(name);
      }
    });

    it('reads an installed plugin again with its own files', async () => {
      write('node_modules/installed/package.json', '{ "type": "module" }');
      write('node_modules/installed/index.js', `import { name } from './name.js'; ${named('name')}`);
      write('node_modules/installed/name.js', `export const name = 'first';`);
      expect(await load('installed')).to.equal('first');
      write('node_modules/installed/name.js', `export const name = 'second';`);
      expect(await fresh('installed')).to.equal('second');
    });
  });

  it('takes a path as people type it: without ./, of a folder, with spaces and any letters', async () => {
    write('typed/dist/index.js', source('typed'));
    write('typed/größe und %20 #1?/index.js', source('letters'));
    expect(await load('typed/dist/index.js')).to.equal('typed');
    expect(await load('typed/dist')).to.equal('typed');
    for (const name of ['größe und %20 #1?', './größe und %20 #1?/index.js']) {
      expect(await load(name, join(directory, 'typed'))).to.equal('letters');
      expect((await importPlugin(name, { directory: join(directory, 'typed'), fresh: true })).name).to.equal('letters');
    }
    const typedIn = join(directory, 'typed');
    expect((await importPlugin('dist/index.js', { directory, typedIn })).name).to.equal('typed');
    expect((await importPlugin('./typed', { directory, typedIn }).catch(String)) as string).to.match(
      /there is no plugin at .*typed\/typed or .*|has no plugin/,
    );
  });

  it('finds what Node.js imports: a main without an extension, and patterns and lists in exports', async () => {
    const install = (name: string, fields: object, file: string): void => {
      write(`node_modules/${name}/package.json`, JSON.stringify({ name, type: 'module', ...fields }));
      write(`node_modules/${name}/${file}`, source(name));
    };
    install('bare', { main: 'dist/index' }, 'dist/index.js');
    install('directory', { main: 'lib' }, 'lib/index.js');
    install('stale', { main: 'gone.js' }, 'index.js');
    install('list', { exports: [{ import: './a.js' }, './b.js'] }, 'a.js');
    install('pattern', { exports: { './*': { import: './dist/*.js' }, './private': null } }, 'dist/one.js');
    write('node_modules/pattern/dist/private.js', source('private'));
    for (const name of ['bare', 'directory', 'stale', 'list']) {
      expect(await load(name)).to.equal(name);
      expect(await load(`./node_modules/${name}`)).to.equal(name);
    }
    expect(await load('pattern/one')).to.equal('pattern');
    for (const name of ['pattern/two', 'pattern/private'])
      expect((await refused(name)).code).to.equal('PLUGIN_NOT_FOUND');
    install('pattern', { exports: { './one': './next.js' } }, 'next.js');
    write('node_modules/pattern/next.js', source('upgraded'));
    expect(await load('pattern/one')).to.equal('upgraded');
  });

  it('says where it looked for what is not there', async () => {
    const file = await refused('./missing.js');
    expect(file.code).to.equal('PLUGIN_NOT_FOUND');
    expect(file.text).to.contain(join(directory, 'missing.js')).and.contain('relative to');
    const missing = await refused('chorale-plugin-that-nobody-has');
    expect(missing.code).to.equal('PLUGIN_NOT_FOUND');
    expect(missing.text).to.match(/there is no package "chorale-plugin-that-nobody-has".*npm install.*write \.\//);
    mkdirSync(join(directory, 'empty'));
    expect((await refused('./empty')).text).to.match(/has no plugin: .*index\.js does not exist\. Build it/);
  });

  it('passes on what is wrong in the file', async () => {
    write('broken.js', 'export default {;');
    write('throwing.js', "throw new Error('no licence');");
    write('deep.js', "import './deeper.js'; export default {};");
    write('deeper.js', '\nexport const = 1;');
    write('importing.js', "import 'left-pad-of-nobody'; export default {};");
    write('broken/package.json', '{');
    for (const [specifier, text] of [
      ['./broken.js', /cannot be imported: Unexpected token.*\(.*\/broken\.js:1\)/],
      ['./deep.js', /cannot be imported: Unexpected token.*\(.*\/deeper\.js:2\)/],
      ['./throwing.js', /cannot be imported: no licence\. Correct the plugin/],
      ['./importing.js', /left-pad-of-nobody/],
      ['./broken', /package\.json cannot be read/],
    ] as const) {
      const error = await refused(specifier);
      expect(error.code).to.equal('PLUGIN_IMPORT_FAILED');
      expect(error.text).to.match(text);
    }
  });

  it('says what was found instead of a plugin', async () => {
    write('named.js', 'export const plugin = 1; export const other = 2;');
    write('number.js', 'export default 5;');
    write('low.js', source('low', 5));
    expect(await refused('./named.js')).to.deep.include({ code: 'PLUGIN_NOT_A_PLUGIN' });
    expect((await refused('./named.js')).text).to.contain('exports other, plugin, but no default');
    expect((await refused('./number.js')).text).to.contain('the number 5 is not a plugin');
    const low = await refused('./low.js');
    expect(low.code).to.equal('PLUGIN_ID_OUT_OF_RANGE');
    expect(low.text).to.match(/service\.id is 5; 0 to 31 are Corosync's\. Give one from 51 to 63/);
  });
});

import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { fingerprintOf } from '../../../core/host/loading/fingerprint.js';

const FILES = {
  'index.mjs': "import './rules.cjs'; import 'node:fs'; import 'protobufjs'; // from './host.json'",
  'rules.cjs':
    "/**\n * Not from './host.json'.\n */ require('rates'); log(`from './token'`, \"from './host.json'\"); require('./addon.node');",
  'host.json': '{}',
  token: 'secret',
  'addon.node': 'machine code',
  'node_modules/rates/index.js': 'exports.rate = 1;',
  'node_modules/protobufjs/index.js': '',
  'client.mjs': '',
};

describe("the hash of a plugin's files", () => {
  let directory: string;
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'chorale-fingerprint-'))));
  afterEach(() => rmSync(directory, { recursive: true }));

  /** Returns the entry of a new copy. */
  function install(changed?: keyof typeof FILES): string {
    const folder = mkdtempSync(join(directory, 'plugin-'));
    for (const [name, text] of Object.entries(FILES)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), name === changed ? `${text}\n` : text);
    }
    return join(folder, 'index.mjs');
  }
  const hashWith = (changed?: keyof typeof FILES): Promise<string> => fingerprintOf(install(changed));

  it('changes with each file that the plugin imports', async () => {
    for (const file of ['index.mjs', 'rules.cjs', 'addon.node', 'node_modules/rates/index.js'] as const)
      expect(await hashWith(file), file).not.to.equal(await hashWith());
  });

  it("does not depend on the directory, on other files, or on Chorale's libraries", async () => {
    for (const file of ['client.mjs', 'node_modules/protobufjs/index.js'] as const)
      expect(await hashWith(file), file).to.equal(await hashWith());
  });

  it('does not depend on a file that only a comment or a string names', async () => {
    for (const file of ['host.json', 'token'] as const) expect(await hashWith(file), file).to.equal(await hashWith());
  });

  for (const [name, text] of Object.entries({
    'after a string that looks like a comment': "const url = 'see //host'; import './part.mjs';",
    'after a template that looks like a comment': "log(`\n/* `); import './part.mjs'; /* end */",
    'after a regular expression with a quote': "/['`]/.test(name); export * from './part.mjs';",
    'with a comment in the call': "await import(/* optional */ './part.mjs');",
    'by a template': 'await import(`./part.mjs`);',
    "by a bundler's function": "__require('./part.mjs');",
    'with a space in its name': "import './a part.mjs';",
    'after a decorator': "@injectable() class A { b!: number }\nimport { c } from './part.mjs';",
    'as the output of TypeScript': "import './typed.mjs';",
  }))
    it(`changes with a file that is imported ${name}`, async () => {
      const hashOf = (part: string): Promise<string> => {
        for (const file of ['part.mjs', 'a part.mjs', 'typed.mts']) writeFileSync(join(directory, file), part);
        return fingerprintOf(join(directory, 'index.mjs'));
      };
      writeFileSync(join(directory, 'index.mjs'), text);
      expect(await hashOf('1')).not.to.equal(await hashOf('2'));
    });

  it('includes the imports of an entry that is a symbolic link', async () => {
    symlinkSync(install(), join(directory, 'link.mjs'));
    expect(await fingerprintOf(join(directory, 'link.mjs'))).to.equal(await hashWith());
  });

  it('has the addon that is loaded, and not the file that has replaced it', async () => {
    const entry = realpathSync(install());
    const addon = join(dirname(entry), 'addon.node');
    const before = await fingerprintOf(entry);
    const { cache } = createRequire(entry);
    cache[addon] = {} as NodeJS.Module;
    try {
      writeFileSync(addon, 'other machine code');
      expect(await fingerprintOf(entry)).to.equal(before);
    } finally {
      Reflect.deleteProperty(cache, addon);
    }
    expect(await fingerprintOf(entry)).not.to.equal(before);
  });
});

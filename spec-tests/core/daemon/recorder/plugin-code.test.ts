import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect } from 'chai';
import { silentLogger } from '../../../../core/base/logger.js';
import { fromJson } from '../../../../core/daemon/recorder/format.js';
import { CodeCollector, type PluginFiles } from '../../../../core/daemon/recorder/plugin-code.js';
import type { Plugin } from '../../../../core/host/contract/plugin.js';

describe("a plugin's code in a recording", () => {
  let directory: string;
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'plugin-code-'))));
  afterEach(() => rmSync(directory, { recursive: true }));

  /** The names of the recorded files; undefined if the code is left out. */
  async function recorded(files: Record<string, string>, limitBytes = 2 ** 26): Promise<string[] | undefined> {
    for (const [name, text] of Object.entries({ 'package.json': '{}', ...files }))
      writeFileSync(join(directory, name), text);
    const collector = new CodeCollector(silentLogger, limitBytes);
    const place = join(directory, 'index.mjs');
    await collector.wrap(() => Promise.resolve({} as Plugin))(place, { directory });
    const { packed } = collector.latest.get(place)!;
    if (packed === undefined) return undefined;
    const plugin = fromJson(gunzipSync(Buffer.from(packed, 'base64')).toString()) as PluginFiles;
    return [...plugin.files.keys()].map((path) => basename(path));
  }

  it('lacks a secret file that a comment names', async () => {
    const files = {
      'index.mjs': "import './rules.mjs'; // The password comes from './password'.",
      'rules.mjs': '',
      password: 'secret',
    };
    expect(await recorded(files)).to.have.members(['index.mjs', 'package.json', 'rules.mjs']);
  });

  it('is left out if it would fill the recording', async () => {
    const files = { 'index.mjs': `// ${randomBytes(2 ** 20).toString('base64')}` };
    expect(await recorded(files)).to.include('index.mjs');
    expect(await recorded(files, 2 ** 20)).to.equal(undefined);
  });
});

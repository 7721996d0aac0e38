import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { fingerprintOf } from '../../../core/host/loading/fingerprint.js';

const FILES = {
  'index.mjs': "import './rules.cjs'; import 'node:fs'; import 'protobufjs'; // from './missing.js'",
  'rules.cjs': "require('rates');",
  'node_modules/rates/index.js': 'exports.rate = 1;',
  'node_modules/protobufjs/index.js': '',
  'client.mjs': '',
};

describe("the hash of a plugin's files", () => {
  async function hashWith(changed?: keyof typeof FILES): Promise<string> {
    const directory = mkdtempSync(join(tmpdir(), 'chorale-fingerprint-'));
    for (const [name, text] of Object.entries(FILES)) {
      mkdirSync(dirname(join(directory, name)), { recursive: true });
      writeFileSync(join(directory, name), name === changed ? `${text}\n` : text);
    }
    return fingerprintOf(join(directory, 'index.mjs')).finally(() => rmSync(directory, { recursive: true }));
  }

  it('changes with each file that the plugin imports', async () => {
    for (const file of ['index.mjs', 'rules.cjs', 'node_modules/rates/index.js'] as const)
      expect(await hashWith(file), file).not.to.equal(await hashWith());
  });

  it("does not depend on the directory, on other files, or on Chorale's libraries", async () => {
    for (const file of ['client.mjs', 'node_modules/protobufjs/index.js'] as const)
      expect(await hashWith(file), file).to.equal(await hashWith());
  });
});

import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { programFile } from '../../support/program-file.js';
import { execFileSync } from '../../support/commands.js';

const LIBRARIES = ['cpg', 'quorum', 'votequorum', 'cfg', 'cmap', 'confdb', 'evs', 'sam', 'sdk/library', 'sdk/engine'];
const SERVICES = ['clm', 'lck', 'evt', 'ckpt', 'msg', 'tmr', 'amf'];

/** The files of core/ that a program has loaded that imports this. */
function filesOf(name: string): string[] {
  const directory = mkdtempSync(join(tmpdir(), 'chorale-loaded-'));
  try {
    // V8 lists every script that ran.
    const env = { ...process.env, NODE_V8_COVERAGE: directory };
    execFileSync(process.execPath, [...programFile(join(import.meta.dirname, 'import-one.ts')), name], { env });
    return readdirSync(directory).flatMap((file) => {
      const { result } = JSON.parse(readFileSync(join(directory, file), 'utf8')) as { result: { url: string }[] };
      return result.flatMap(({ url }) => /(?<!spec-tests)\/core\/(.+)/.exec(url)?.[1] ?? []);
    });
  } finally {
    rmSync(directory, { recursive: true });
  }
}

describe('what an application loads', () => {
  for (const name of [...LIBRARIES, ...SERVICES]) {
    it(`chorale/${name}: nothing of the ring, the network or the daemon`, () => {
      const files = filesOf(`chorale/${name}`);
      expect(files.join('\n')).to.match(name === 'sdk/engine' ? /^host\//m : /^client\/protocol\//m);
      expect(
        files.filter((file) => /^(totem|host\/sync|daemon(?!\/config)|cli|sdk\/testing)\//.test(file)),
      ).to.deep.equal([]);
    });
  }
});

// @slow
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { programFile } from '../support/program-file.js';
import { execFileSync } from '../support/commands.js';

const LIBRARIES = ['cpg', 'quorum', 'votequorum', 'cfg', 'cmap', 'confdb', 'evs', 'sam', 'sdk/library', 'sdk/engine'];
const SERVICES = ['clm', 'lck', 'evt', 'ckpt', 'msg', 'tmr', 'amf'];

/** The rooms of core/ whose files a program has loaded that imports this. */
function roomsOf(name: string): string[] {
  const directory = mkdtempSync(join(tmpdir(), 'chorale-loaded-'));
  try {
    // V8 lists every script that ran.
    const env = { ...process.env, NODE_V8_COVERAGE: directory };
    execFileSync(process.execPath, [...programFile(join(import.meta.dirname, 'import-one.ts')), name], { env });
    const urls = readdirSync(directory).flatMap((file) => {
      const { result } = JSON.parse(readFileSync(join(directory, file), 'utf8')) as { result: { url: string }[] };
      return result.map(({ url }) => /\/core\/(\w+)\//.exec(url)?.[1]);
    });
    return [...new Set(urls.filter((room) => room !== undefined))].sort();
  } finally {
    rmSync(directory, { recursive: true });
  }
}

describe('what an application loads', () => {
  for (const name of [...LIBRARIES, ...SERVICES]) {
    it(`chorale/${name}: nothing of the ring, the network or the daemon`, () => {
      const rooms = roomsOf(`chorale/${name}`);
      expect(rooms).to.include(name === 'sdk/engine' ? 'host' : 'protocol');
      for (const room of ['totem', 'net', 'sync', 'daemon', 'cli', 'sim']) expect(rooms).to.not.include(room);
    });
  }
});

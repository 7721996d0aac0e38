import { rejects } from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ConfigFile } from '../../../../core/features/management/daemon/config-file.js';
import { localConfigHost } from '../../../../core/features/management/daemon/config-host.js';
import { FileHistory } from '../../../../core/features/management/daemon/file-history.js';
import { temporaryDirectory } from '../../../../core/platform/loopback-layout.js';

describe('management: a push whose installation ends halfway', () => {
  let directory: string;
  let path: string;
  const textOf = (version: number): string => `totem {\nconfig_version: ${version}\ntoken: ${version}000\n}\n`;
  const versionOf = (bytes: Buffer): number => Number(/config_version: (\d+)/.exec(String(bytes))![1]);

  beforeEach(async () => {
    directory = await temporaryDirectory('chorale-installation-');
    writeFileSync((path = join(directory, 'corosync.conf')), textOf(1));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  async function historyOf(file: ConfigFile): Promise<FileHistory> {
    const [stored, bytes] = [await file.history(), await file.read()];
    const earlier = Array.isArray(stored) ? stored.map((old) => ({ version: versionOf(old), bytes: old })) : stored;
    return FileHistory.of(earlier, { version: versionOf(bytes), bytes }, async () => ['changed']);
  }

  async function push(file: ConfigFile, version: number): Promise<string | undefined> {
    const bytes = Buffer.from(textOf(version));
    await file.prepare(version, bytes);
    await file.prepareHistory(version, (await (await historyOf(file)).with({ version, bytes }, {})).bytes);
    return file.install(version);
  }

  for (const [target, inUse] of [
    ['corosync.conf.history', 2],
    ['corosync.conf', 2],
    ['corosync.conf.previous', 3],
  ] as const) {
    it(`offers no older file than the replaced one, if it ends before ${target} is replaced`, async () => {
      const [file, { files }] = [new ConfigFile(path), localConfigHost];
      await push(file, 2);
      const rename: typeof files.rename = (from, to) =>
        String(to).endsWith(`/${target}`) ? Promise.reject(new Error('power cut')) : files.rename(from, to);
      const pushed = push(new ConfigFile(path, { ...files, rename }), 3);
      if (inUse === 3) expect(await pushed).to.include('power cut');
      else await rejects(pushed, /power cut/);
      expect(readFileSync(path, 'utf8')).to.equal(textOf(inUse));
      const history = await historyOf(file);
      expect(String(history.before(history.undoable!))).to.equal(textOf(inUse - 1));
      expect((await file.previous())?.toString()).to.be.oneOf([undefined, textOf(inUse - 1)]);
    });
  }
});

import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { expect } from 'chai';
import { spawnSync } from '../../../support/commands.js';

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));
const TSX = pathToFileURL(createRequire(import.meta.url).resolve('tsx')).href;

describe('net: finding the native addon', () => {
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-native-'));
    writeFileSync(join(directory, 'package.json'), '{"type":"module"}');
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  /** Loads the addon from a copy of its loader at `place` of an otherwise empty package; what it printed or threw. */
  function load(place: string, before = ''): string {
    const module = join(directory, place);
    mkdirSync(dirname(module), { recursive: true });
    for (const file of ['native', 'package-folder', 'held-files'].map((name) => place.replace('native', name)))
      copyFileSync(join(ROOT, file), join(directory, file));
    const script = join(directory, 'script.mts');
    writeFileSync(
      script,
      `${before}
       const { loadNative } = await import(${JSON.stringify(module)});
       try { console.log(typeof loadNative().Arena, loadNative() === loadNative()); }
       catch (error) { console.log((error as Error).message); }`,
    );
    const { stdout, stderr, status } = spawnSync(process.execPath, ['--import', TSX, script], { encoding: 'utf8' });
    expect(status, stderr).to.equal(0);
    return stdout.trim();
  }

  function placeAddon(content?: string): void {
    const release = join(directory, 'native/build/Release');
    mkdirSync(release, { recursive: true });
    if (content === undefined) {
      copyFileSync(join(ROOT, 'native/build/Release/chorale.node'), join(release, 'chorale.node'));
    } else {
      writeFileSync(join(release, 'chorale.node'), content);
    }
  }

  it('works from the sources and from the build, once', () => {
    placeAddon();
    expect(load('core/platform/native.ts')).to.equal('function true');
    expect(load('dist/core/platform/native.js')).to.equal('function true');
  });

  it('takes the one that came with the package where none was built, or where that does not load', () => {
    const prebuilt = join(directory, 'native/prebuilt');
    mkdirSync(prebuilt, { recursive: true });
    copyFileSync(join(ROOT, 'native/build/Release/chorale.node'), join(prebuilt, `linux-${process.arch}.node`));
    expect(load('dist/core/platform/native.js')).to.equal('function true');
    placeAddon('not a library');
    expect(load('dist/core/platform/native.js')).to.equal('function true');
  });

  it('says how to build it where it is missing', () => {
    expect(load('core/platform/native.ts')).to.match(/has not been built in .*: run "chorale build-addon"/);
  });

  it('says what is wrong with one that does not load', () => {
    placeAddon('not a library');
    expect(load('core/platform/native.ts')).to.match(/does not load on this \w+ machine .*run "chorale build-addon"/);
  });

  for (const [key, value] of [
    ['platform', 'darwin'],
    ['arch', 'riscv64'],
  ] as const) {
    it(`refuses ${key} ${value} in a sentence`, () => {
      placeAddon();
      const foreign = `Object.defineProperty(process, '${key}', { value: '${value}' });`;
      expect(load('core/platform/native.ts', foreign)).to.match(
        new RegExp(`needs Linux on x86-64 or arm64, not .*${value}`),
      );
    });
  }

  it('refuses Bun, which the addon would crash', () => {
    placeAddon();
    expect(load('core/platform/native.ts', "process.versions.bun = '1.5.0';")).to.match(/needs Node\.js .*Bun/);
  });

  it('is refused by its build, too', () => {
    for (const name of ['binding.gyp', 'build.js']) copyFileSync(join(ROOT, 'native', name), join(directory, name));
    const env = { ...process.env, npm_config_arch: 'ia32' };
    const { status, stderr } = spawnSync(process.execPath, [join(directory, 'build.js')], { encoding: 'utf8', env });
    expect(status).to.not.equal(0);
    expect(stderr).to.match(/Linux x86-64 and arm64 only/);
  });
});

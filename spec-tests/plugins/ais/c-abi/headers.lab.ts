import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { spawnSync } from '../../../support/commands.js';

const HEADERS = fileURLToPath(new URL('../../../../native/ais/include', import.meta.url));
const LAYOUT = fileURLToPath(new URL('layout', import.meta.url));
const NAMES = readdirSync(HEADERS).sort();
const FAMILIES = { openais: [], OpenSAF: ['-DSA_AIS_OPENSAF'] } as const;

/** What the compiler says of a source: nothing if it is right. */
function check(compiler: readonly string[], words: readonly string[], source: string): string {
  const [command, ...flags] = compiler;
  const all = [...flags, '-Wall', '-Wextra', '-Werror', '-fsyntax-only', `-I${HEADERS}`, `-I${LAYOUT}`, ...words, '-'];
  return spawnSync(command!, all, { input: source, encoding: 'utf8' }).stderr;
}

const including = (names: readonly string[]): string => names.map((name) => `#include "${name}"\n`).join('');

describe('the C headers of the AIS services', () => {
  // Without the C library's own headers, which are not there for every processor.
  const PROCESSORS: readonly (readonly [name: string, compiler: readonly string[]])[] = [
    ['this processor', ['cc']],
    ['i386', ['gcc', '-m32']],
    ['arm64', ['aarch64-linux-gnu-gcc']],
  ];
  const facts = including(readdirSync(LAYOUT).filter((name) => name.endsWith('.c')));
  for (const [processor, compiler] of PROCESSORS) {
    const [command, ...flags] = compiler;
    const compiles = spawnSync(command!, [...flags, '-xc', '-c', '-o', '/dev/null', '-'], { input: '' }).status === 0;
    if (!compiles) continue;
    for (const [family, defined] of Object.entries(FAMILIES)) {
      it(`have the constants, types, places and sizes of ${family} on ${processor} (ABI-01)`, () => {
        const words = ['-xc', '-std=gnu11', '-ffreestanding', ...defined];
        expect(check(compiler, words, facts)).to.equal('');
      });
    }
  }

  const LANGUAGES = ['c99', 'c11', 'c17', 'c++11', 'c++17'] as const;
  for (const [family, defined] of Object.entries(FAMILIES)) {
    it(`compile without a warning alone and in any order, for ${family} (ABI-02)`, () => {
      for (const language of LANGUAGES) {
        const words = [language.startsWith('c++') ? '-xc++' : '-xc', `-std=${language}`, '-pedantic', ...defined];
        const orders = [NAMES, [...NAMES].reverse(), ...(language === 'c99' ? NAMES.map((name) => [name]) : [])];
        for (const order of orders) expect(check(['cc'], words, including(order)), `${language} ${order}`).to.equal('');
      }
    });
  }
});

import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import { inlineConstants } from '../../packaging/bundle/inline-constants.js';

const ESM = 'var __esm = (module) => Object.values(module)[0];\n';

/** The script's last line after inlining, without spaces. The script must keep its result, lines and columns. */
function lastLine(script: string): string {
  const inlined = inlineConstants(script);
  const lengths = (text: string): number[] => text.split('\n').map(({ length }) => length);
  expect(lengths(inlined)).to.deep.equal(lengths(script));
  expect(JSON.stringify(runInNewContext(inlined))).to.equal(JSON.stringify(runInNewContext(script)));
  return inlined.split('\n').at(-1)!.replaceAll(' ', '');
}

describe("inlining the constants of the daemon's bundle", () => {
  it('replaces numbers, sums and products', () => {
    const script = 'var FIRST = 0x10; var SECOND = (FIRST + 1) * 2 << 1; var NONE = -1;\n[FIRST, SECOND, 1-NONE]';
    expect(lastLine(script)).to.equal('[16,68,1-(-1)]');
  });

  it('replaces constants and members of enumerations in a module that is evaluated on demand', () => {
    const module = 'var SIZE, Kind; __esm({ "a.js"() { SIZE = 45; Kind = { DATA: 1, LAST: SIZE }; } })();';
    expect(lastLine(`${ESM}${module}\n[SIZE, Kind.DATA, Kind.LAST, Kind.OTHER, Kind]`)).to.equal(
      '[45,1,45,Kind.OTHER,Kind]',
    );
  });

  it('keeps property names, and values that would not parse or fit', () => {
    const uses = '[{SIZE},{SIZE:SIZE}.SIZE,SIZE.toString(),Kind.A.toFixed(),MB,(({SIZE:a})=>a)({})]';
    expect(lastLine(`var SIZE = 4; var MB = 1 << 20; var Kind = { A: 1 };\n${uses}`)).to.equal(
      uses.replace('SIZE:SIZE', 'SIZE:4'),
    );
  });

  for (const change of [
    'SIZE = 2',
    'SIZE += 2',
    'SIZE++',
    '[SIZE] = [2]',
    '({ SIZE } = { SIZE: 2 })',
    'for (SIZE of [2]);',
  ]) {
    it(`keeps a variable after ${change}`, () => {
      expect(lastLine(`var SIZE = 1; ${change};\nSIZE`)).to.equal('SIZE');
    });
  }

  for (const change of ['Kind.A = 2', 'Kind["A"]++', 'delete Kind.A']) {
    it(`keeps an object after ${change}`, () => {
      expect(lastLine(`var Kind = { A: 1 }; ${change};\nKind.A`)).to.equal('Kind.A');
    });
  }

  it('keeps a variable that is set later, or only sometimes', () => {
    expect(lastLine('var SIZE; function set() { SIZE = 1; }\n[SIZE]')).to.equal('[SIZE]');
    expect(lastLine(`${ESM}var SIZE; __esm({ "a.js"() { if (false) SIZE = 1; } })();\n[SIZE]`)).to.equal('[SIZE]');
  });

  it('keeps a name that has two meanings', () => {
    expect(lastLine('var SIZE = 1;\n((SIZE)=>SIZE)(2)')).to.equal('((SIZE)=>SIZE)(2)');
    expect(lastLine('function f() { var JSON = 1; }\ntypeof JSON')).to.equal('typeofJSON');
  });
});

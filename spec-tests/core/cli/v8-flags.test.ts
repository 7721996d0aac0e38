import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { execFileSync } from '../../support/commands.js';
import { programFile } from '../../support/program-file.js';

const NEW_SPACE = fileURLToPath(new URL('new-space.ts', import.meta.url));
const BUSY_NEW_SPACE = fileURLToPath(new URL('busy-new-space.ts', import.meta.url));
const BUFFER_CHURN = fileURLToPath(new URL('buffer-churn.ts', import.meta.url));
const MIB = 1024 * 1024;

interface Sizes {
  readonly started: number;
  readonly duringThreadStart: number;
  readonly afterThread: number;
}

describe("V8's memory for a daemon's new objects", function () {
  this.timeout(20_000);

  const sizes = (...options: readonly string[]): Sizes => {
    const node = ['--expose-gc', ...options, ...programFile(NEW_SPACE)];
    const env = { ...process.env, NODE_OPTIONS: '' };
    return JSON.parse(execFileSync(process.execPath, node, { encoding: 'utf8', env })) as Sizes;
  };

  it('grows to 8 MiB while a daemon starts, and stays so during and after the start of a thread', () => {
    expect(sizes()).to.deep.equal({ started: 8 * MIB, duringThreadStart: 8 * MIB, afterThread: 8 * MIB });
  });

  it('stays below that where less is asked for', () => {
    expect(sizes('--max-semi-space-size=1').started).to.be.lessThan(4 * MIB);
  });

  const busySizes = (...options: readonly string[]): number[] => {
    const node = ['--expose-gc', ...options, ...programFile(BUSY_NEW_SPACE)];
    const env = { ...process.env, NODE_OPTIONS: '' };
    return JSON.parse(execFileSync(process.execPath, node, { encoding: 'utf8', env })) as number[];
  };

  it('has semispaces of 8 MiB under load, also after V8 has shrunk those of an idle daemon', () => {
    expect(busySizes()).to.deep.equal([8, 1, 8]);
  });

  it('keeps a smaller limit under load', () => {
    expect(busySizes('--max-semi-space-size=2')).to.deep.equal([2, 1, 2]);
  });

  it('frees long messages soon, and without full collections', () => {
    const output = execFileSync(process.execPath, programFile(BUFFER_CHURN), { encoding: 'utf8' });
    const { full, garbage } = JSON.parse(output) as { full: number; garbage: number };
    // The limit grows with the heap, up to 16 MiB, and the loader of sources has a large one.
    expect(garbage).to.be.below(24 * MIB);
    // Loading the modules may have begun one.
    expect(full).to.be.at.most(1);
  });
});

describe("a daemon's loop over a long value", function () {
  this.timeout(20_000);

  it('is fully optimized, although its caller was compiled for short values', () => {
    const file = fileURLToPath(new URL('long-loop.ts', import.meta.url));
    const node = ['--allow-natives-syntax', '--no-concurrent-recompilation', ...programFile(file)];
    expect(execFileSync(process.execPath, node, { encoding: 'utf8' }).trim()).to.equal('true');
  });
});

describe("a program's long results", function () {
  this.timeout(20_000);

  const run = (name: string, options: string[], ...args: string[]): string => {
    const file = fileURLToPath(new URL(name, import.meta.url));
    const env = { ...process.env, NODE_OPTIONS: '' };
    return execFileSync(process.execPath, [...options, ...programFile(file), ...args], {
      encoding: 'utf8',
      env,
    }).trim();
  };

  for (const length of [70_000, 2_500_000, 8_000_000]) {
    it(`cause no full collections at ${length} bytes`, () => {
      // V8 compacts the heap of a new process once, at a time of its choice.
      expect(Number(run('long-results.ts', [], String(length)))).to.be.at.most(1);
    });
  }

  it('cause hardly any full collections near the limit of a small heap', () => {
    expect(Number(run('long-results.ts', ['--max-old-space-size=64'], '2000000', '35'))).to.be.at.most(3);
  });

  const flagsOf = (options: string[], role = 'program'): Record<'during' | 'after', string[]> =>
    JSON.parse(run('growth-flag.ts', options, role)) as Record<'during' | 'after', string[]>;
  const WIDE = ['--heap-growing-percent=N', '--no-concurrent-array-buffer-sweeping'];

  it('change two flags of V8, and restore them afterwards', () => {
    const after = ['--heap-growing-percent=0', '--concurrent-array-buffer-sweeping'];
    expect(flagsOf([])).to.deep.equal({ during: WIDE, after });
  });

  it("change them in a service's process too, which keeps sweeping on its own thread", () => {
    const { during, after } = flagsOf([], 'service');
    expect(during).to.deep.equal(WIDE);
    expect(after).not.to.include('--concurrent-array-buffer-sweeping');
  });

  it("leave the program's own flags of V8 alone", () => {
    for (const own of [
      '--heap-growing-percent=20',
      '--heap_growing_percent=20',
      '--no-concurrent-array-buffer-sweeping',
      '--single-threaded',
      '--single_threaded_gc',
      '--predictable',
    ])
      expect(flagsOf([own]), own).to.deep.equal({ during: [], after: [] });
  });
});

describe("a client library's use of --expose-gc", function () {
  this.timeout(20_000);

  const typeOfGc = (other: string): string => {
    const file = fileURLToPath(new URL('collector-flag.ts', import.meta.url));
    const env = { ...process.env, NODE_OPTIONS: '' };
    return execFileSync(process.execPath, [...programFile(file), other], { encoding: 'utf8', env }).trim();
  };

  it('leaves the flag as it was', () => {
    expect([typeOfGc('nobody'), typeOfGc('the program')]).to.deep.equal(['undefined', 'function']);
  });

  it('survives that another thread clears the flag at the same time', () => {
    expect(typeOfGc('a thread')).to.equal('undefined');
  });
});

describe("the heap limit of a daemon's thread", () => {
  it('holds beside --max-old-space-size, which the daemon keeps', function () {
    this.timeout(20_000);
    const file = fileURLToPath(new URL('heap-limits.ts', import.meta.url));
    const env = { ...process.env, NODE_OPTIONS: '--max-old-space-size=3000' };
    const [own, thread] = JSON.parse(
      execFileSync(process.execPath, programFile(file), { encoding: 'utf8', env }),
    ) as number[];
    expect(own).to.be.within(3000 * MIB, 3300 * MIB);
    expect(thread).to.be.within(64 * MIB, 300 * MIB);
  });
});

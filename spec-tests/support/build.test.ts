import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { execFileSync } from './commands.js';
import { cpuSeconds } from './file-times.js';

const { beginBuild, correctOutputTimes, isBuildCurrent } = createRequire(import.meta.url)(
  '../../packaging/build/stamp.cjs',
) as {
  beginBuild(root: string): () => void;
  correctOutputTimes(root: string, compilerBeganMs: number): void;
  isBuildCurrent(root: string): boolean;
};

describe('a build', () => {
  const inputs = [
    'core/a.ts',
    'plugins/a.proto',
    'docs/reference/commands.md',
    'esbuild.config.js',
    'package.json',
    'package-lock.json',
    'tsconfig.json',
    'dist/tsconfig.tsbuildinfo',
  ];
  let root: string;
  const change = (file: string): void => appendFileSync(join(root, file), 'x');

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'chorale-stamp-'));
    for (const folder of [
      'bench',
      'core',
      'dist/core',
      'docs/reference',
      'examples',
      'packaging',
      'plugins',
      'spec-tests',
    ])
      mkdirSync(join(root, folder), { recursive: true });
    inputs.forEach(change);
    beginBuild(root)();
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it('stays current when a source is touched, or a test writes a temporary program', () => {
    utimesSync(join(root, 'core/a.ts'), 2e9, 2e9);
    writeFileSync(join(root, 'spec-tests/.program.ts'), '');
    expect(isBuildCurrent(root)).to.equal(true);
  });

  it('is outdated by a changed, new or deleted input', () => {
    for (const file of [...inputs, 'core/new.ts']) {
      change(file);
      expect(isBuildCurrent(root), file).to.equal(false);
      const markComplete = beginBuild(root);
      change('dist/tsconfig.tsbuildinfo');
      markComplete();
    }
    rmSync(join(root, 'core/a.ts'));
    expect(isBuildCurrent(root)).to.equal(false);
  });

  it('compiles everything again only after an update of the dependencies', () => {
    const isIncrementalAfter = (file: string): boolean => {
      change(file);
      beginBuild(root);
      return existsSync(join(root, 'dist/tsconfig.tsbuildinfo'));
    };
    expect(['core/a.ts', 'package-lock.json'].map(isIncrementalAfter)).to.deep.equal([true, false]);
  });

  it('leaves an output newer than its source, unless that was edited during the compilation', () => {
    change('dist/core/a.js');
    const output = join(root, 'dist/core/a.js');
    const editedMs = statSync(join(root, 'core/a.ts')).ctimeMs;
    correctOutputTimes(root, editedMs - 1000);
    expect(statSync(output).mtimeMs).to.be.below(editedMs);
    correctOutputTimes(root, editedMs + 1000);
    expect(statSync(output).mtimeMs).to.be.above(editedMs);
  });

  it('is outdated if it was interrupted, or a source changed meanwhile', () => {
    const markComplete = beginBuild(root);
    expect(isBuildCurrent(root)).to.equal(false);
    change('core/a.ts');
    markComplete();
    expect(isBuildCurrent(root)).to.equal(false);
  });
});

describe('a stack trace', () => {
  it('names the line in the source', () => {
    const [, file, line] = /\((.*):(\d+):\d+\)/.exec(new Error('here').stack!)!;
    expect(readFileSync(file!, 'utf8').split('\n')[Number(line) - 1]).to.include('new Error');
  });
});

describe('the CPU time of a test file', () => {
  it('includes its child processes', () => {
    const before = cpuSeconds();
    execFileSync(process.execPath, ['-e', 'while (process.cpuUsage().user < 150_000);']);
    expect(cpuSeconds() - before).to.be.above(0.12);
  });
});

import { cpSync, existsSync, readFileSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Project } from '../install/project.js';
import { execFileSync } from '../../support/commands.js';
import { SUPPORTED_RELEASES } from './releases.js';

const CHECKOUT = resolve(import.meta.dirname, '../../..');
const SEED_SUPPORT = 'spec-tests/support/effort.ts';
const OUTSIDE_IMPORT = /from '\.\.\/\.\.\/(?!spec-tests\/support\/effort\.js)|'\.\.\/\.\.'/;
const COMPILER_OPTIONS = {
  target: 'es2022',
  lib: ['es2023', 'esnext.disposable'],
  module: 'nodenext',
  types: ['node', 'mocha'],
  strict: true,
  exactOptionalPropertyTypes: true,
  noImplicitOverride: true,
  experimentalDecorators: true,
  skipLibCheck: true,
};

/** A project with today's package, and a folder with the unchanged `examples` of each supported release. */
export class ReleasedPrograms extends Project {
  async compile(): Promise<void> {
    this.link('@types', 'chai', 'commander', 'fast-check', 'inversify', 'mocha', 'protobufjs');
    for (const { commit } of SUPPORTED_RELEASES) {
      const options = { cwd: CHECKOUT, maxBuffer: Infinity };
      const input = execFileSync('git', ['archive', `--prefix=${commit}/`, commit, 'examples'], options);
      execFileSync('tar', ['-xC', this.folder], { input });
      cpSync(join(CHECKOUT, SEED_SUPPORT), join(this.folder, commit, SEED_SUPPORT));
      // These use the release's other test support or its daemon's sources, which are not part of its package.
      for (const test of this.filesOf(commit, /\.(test|sim|lab)\.ts$/))
        if (OUTSIDE_IMPORT.test(readFileSync(test, 'utf8'))) rmSync(test);
    }
    const protos = SUPPORTED_RELEASES.flatMap(({ commit }) => this.filesOf(commit, /\.proto$/));
    await this.output('chorale', 'proto', ...protos.filter((file) => !existsSync(`${file}.ts`)));
    this.write('tsconfig.json', JSON.stringify({ compilerOptions: COMPILER_OPTIONS }));
    await this.output('tsc');
    // The examples are compiled in place, but a test may start its program from the release's build.
    for (const { commit } of SUPPORTED_RELEASES) symlinkSync('.', join(this.folder, commit, 'dist'));
  }

  private filesOf(commit: string, name: RegExp): string[] {
    const examples = join(this.folder, commit, 'examples');
    const files = readdirSync(examples, { recursive: true, encoding: 'utf8' });
    return files.filter((file) => name.test(file)).map((file) => join(examples, file));
  }

  /** Runs the examples' own tests, on simulated clusters. */
  test(name: RegExp, ...options: string[]): Promise<string> {
    const files = SUPPORTED_RELEASES.flatMap(({ commit }) => this.filesOf(commit, name));
    return this.output('node', 'node_modules/mocha/bin/mocha.js', '--timeout=0', '--fail-zero', ...options, ...files);
  }
}

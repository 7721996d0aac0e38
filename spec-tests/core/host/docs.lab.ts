import { expect } from 'chai';
import { execFile } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { SimulatedCluster } from 'chorale/testing';
import { requestMessage } from '../../../core/client/protocol/client-message.js';
import { PLUGIN_ERROR_CODES } from '../../../core/host/contract/errors.js';
import { importPlugin } from '../../../core/host/loading/import-plugin.js';

const ROOT = resolve(import.meta.dirname, '../../..');
const ENGINES = ['low-level', 'replicated', 'durable', 'session'].map((kind) => `plugins/${kind}-engine`);
const TEXT = ['services/deploying', 'services/definition', 'plugins/common', 'plugins/integration', ...ENGINES]
  .map((page) => readFileSync(join(ROOT, `docs/reference/${page}.md`), 'utf8'))
  .join('\n');

const PACKAGE = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
  readonly dependencies: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, string | { readonly types: string; readonly default: string }>>;
};

/** Writes the page's files where they say that they are. */
function writeBlocks(directory: string): void {
  for (const [, code] of TEXT.matchAll(/```(?:js|ts)\n([^]*?)```/g)) {
    const name = /^\/\/ (\S+)\n/.exec(code!)?.[1];
    expect(name, `a block without a file name:\n${code}`).to.be.a('string');
    const file = join(directory, name!);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, code!);
  }
}

/** Writes the TypeScript programs of other pages that show how the package is used. */
function writePrograms(directory: string): void {
  for (const page of ['docs/reference/libraries/clients.md', 'docs/reference/libraries/cluster-map.md']) {
    const programs = [...readFileSync(join(ROOT, page), 'utf8').matchAll(/```ts\n([^]*?)```/g)];
    expect(programs, page).to.not.have.length(0);
    for (const [at, [, program]] of programs.entries()) {
      // With `process` it needs Node's types, as clients.md says.
      if (!program!.includes('process.'))
        writeFileSync(join(directory, `${page.replaceAll('/', '-')}-${at}.ts`), program!);
    }
  }
}

/** What `npm install` of the package gives to the compiler: its declarations, and what it depends on. */
function install(folder: string): void {
  const modules = join(folder, 'node_modules');
  for (const name of Object.keys(PACKAGE.dependencies)) {
    mkdirSync(dirname(join(modules, name)), { recursive: true });
    symlinkSync(join(ROOT, 'node_modules', name), join(modules, name));
  }
  for (const part of ['dist/core', 'dist/plugins'])
    cpSync(join(ROOT, part), join(modules, 'chorale', part), {
      recursive: true,
      filter: (path) => !/\.(js|map)$/.test(path),
    });
  cpSync(join(ROOT, 'package.json'), join(modules, 'chorale/package.json'));
}

/** What the compiler prints. */
function typescript(cwd: string, ...args: string[]): Promise<string> {
  return new Promise((done) => {
    execFile(
      process.execPath,
      [join(ROOT, 'node_modules/typescript-native/bin/tsc'), ...args],
      { cwd },
      (_error, stdout) => done(stdout),
    );
  });
}

describe('the plugin reference', () => {
  let directory: string;

  before(() => {
    // Inside the checkout, where `chorale/sdk` is found.
    directory = mkdtempSync(join(ROOT, 'spec-tests/core/host/.docs-'));
    writeBlocks(directory);
  });
  after(() => rmSync(directory, { recursive: true }));

  it('builds as typed where Chorale is installed: with its dependencies and no other package', async function () {
    const folder = mkdtempSync(join(tmpdir(), 'chorale-docs-'));
    try {
      install(folder);
      writeBlocks(folder);
      writePrograms(folder);
      cpSync(join(ROOT, 'examples/baton'), join(folder, 'baton'), {
        recursive: true,
        filter: (path) => !path.endsWith('.test.ts'),
      });
      writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
      // Every export and the declarations that it reaches, except `sdk/cli`: its API has Node's streams, as integration.md says.
      const names = Object.keys(PACKAGE.exports).filter((name) => !name.endsWith('.json') && name !== './sdk/cli');
      expect(names).to.include('./sdk');
      const imports = names.map((name, i) => `import * as library${i} from 'chorale${name.slice(1)}';`);
      const used = names.map((_, i) => `library${i}`).join(', ');
      writeFileSync(join(folder, 'everything.ts'), `${imports.join('\n')}\nexport const all = [${used}];\n`);

      const [, settings] = /^npx tsc (--init .*)$/m.exec(TEXT)!;
      expect(await typescript(folder, ...settings!.split(' '))).to.match(/Created a new tsconfig/);
      expect(await typescript(folder, '--skipLibCheck', 'false')).to.equal('');
      expect(existsSync(join(folder, 'dist/baton/index.js'))).to.equal(true);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('has a notice board that is the same on every node', async () => {
    const board = await importPlugin('./board.mjs', { directory });
    const cluster = new SimulatedCluster({ nodes: [1, 2], plugins: () => [board] });
    cluster.start();
    await cluster.formed(1, 2);
    cluster
      .node(1)
      .connect('board')
      .send(requestMessage(0, Buffer.from('lost: one token')));
    cluster
      .node(2)
      .connect('board')
      .send(requestMessage(0, Buffer.from('found')));
    await cluster.run(2000);
    const boards = [1, 2].map((nodeId) => (cluster.node(nodeId).dump()['services'] as { board: string[] }).board);
    expect([...boards[0]!].sort()).to.deep.equal(['1: lost: one token', '2: found']);
    expect(boards[1]).to.deep.equal(boards[0]);
  });

  it('names only error codes that there are', () => {
    for (const [code] of TEXT.matchAll(/PLUGIN_[A-Z_]+/g)) expect(PLUGIN_ERROR_CODES).to.include(code);
  });
});

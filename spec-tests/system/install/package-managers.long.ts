// @needs g++ make python3
// @cpus 1
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { Project, WITHOUT_ADDONS } from '../install/project.js';
import { COUNTER, develops, embeds, simulates } from '../install/uses.js';

const CHECKOUT = resolve(import.meta.dirname, '../../..');
/** The same version as the program that `WITHOUT_ADDONS` names. */
const ESBUILD = `esbuild@${JSON.parse(readFileSync(join(CHECKOUT, 'node_modules/esbuild/package.json'), 'utf8')).version}`;

describe('the tarball', () => {
  let tools: Project;
  let project: Project;
  let tarball: string;
  const tool = (name: string): string => join(tools.folder, 'node_modules/.bin', name);

  before(async () => {
    tools = new Project();
    tarball = join(tools.folder, await tools.output('npm', 'pack', '--ignore-scripts', '--silent', CHECKOUT));
    await tools.output('npm', 'install', '--no-audit', 'pnpm@12', '@yarnpkg/cli-dist@4', 'bun@1');
  });
  after(() => tools.close());
  beforeEach(() => (project = new Project()));
  afterEach(() => project.close());

  it('installs with npm, writes its code cache at the first start, and compiles its addon on request', async () => {
    await project.output('npm', 'install', '--no-audit', tarball);
    const { packages } = JSON.parse(readFileSync(join(project.folder, 'package-lock.json'), 'utf8'));
    const hindrances = Object.entries<object>(packages).filter(([, fields]) =>
      ['hasInstallScript', 'os', 'cpu'].some((field) => field in fields),
    );
    expect(hindrances).to.deep.equal([]);
    await embeds(project);

    const installed = join(project.folder, 'node_modules/chorale');
    const caches = () => readdirSync(join(installed, 'dist/core/daemon/bundle')).filter((file) => /cache/.test(file));
    expect(caches()).to.deep.equal([]);
    await project.output('node_modules/.bin/choraled', '-v');
    expect(await project.output('chorale', 'build-addon')).to.include('nothing to compile');
    expect(caches()).to.deep.equal(['commands.js.cache', 'daemon.js.cache']);

    project.write('counter.ts', `${COUNTER}\nexport enum Unit { One }`);
    expect((await project.run('chorale', 'dev', 'counter.ts')).stderr).to.match(/npm install .*esbuild/);

    writeFileSync(join(installed, `native/prebuilt/linux-${process.arch}.node`), 'for another C library');
    expect((await project.run('chorale', 'demo', '--plain')).stderr).to.include('run "chorale build-addon"');
    project.env = { CXXFLAGS: '-O0' };
    await project.output('chorale', 'build-addon');
    rmSync(join(project.folder, 'embedded'), { recursive: true });
    await embeds(project);
  });

  it('installs with npm for macOS, where its types, its simulator and its development node work', async () => {
    await project.output('npm', 'install', '--no-audit', '--os=darwin', '--cpu=arm64', '--ignore-scripts', ESBUILD);
    await project.output('npm', 'install', '--no-audit', '--os=darwin', '--cpu=arm64', tarball);
    project.env = WITHOUT_ADDONS;
    await simulates(project);
    await develops(project, 'darwin');
    project.write(
      'typed.ts',
      `import { connect } from 'chorale';
       import { defineService } from 'chorale/sdk';
       const service = defineService({ name: 'typed', changes: { one: () => 1 } });
       export const wrong: string = await (await connect()).service(service).one();`,
    );
    const types = ['--typeRoots', join(CHECKOUT, 'node_modules/@types'), '--types', 'node'];
    const tsc = [join(CHECKOUT, 'node_modules/typescript/bin/tsc'), '--noEmit', '--strict', '--module', 'nodenext'];
    const { stdout } = await project.run('node', ...tsc, ...types, 'typed.ts');
    expect(stdout).to.match(/^typed\.ts\(4,.*'number' is not assignable to type 'string'\.$/);
  });

  it('installs with pnpm', async () => {
    project.programs['pnpm'] = [tool('pnpm'), `--store-dir=${join(tools.folder, 'store')}`];
    await project.output('pnpm', 'add', tarball);
    await embeds(project);
    await project.output('pnpm', 'add', '--ignore-scripts', ESBUILD);
    await develops(project, 'linux');
  });

  it("installs with Yarn, and works under Plug'n'Play", async () => {
    project.write('yarn.lock', '');
    project.env = {
      YARN_NPM_REGISTRY_SERVER: await project.output('npm', 'config', 'get', 'registry'),
      YARN_GLOBAL_FOLDER: join(tools.folder, 'yarn'),
      YARN_ENABLE_TELEMETRY: '0',
    };
    project.programs = { node: [tool('yarn'), 'node'], chorale: [tool('yarn'), 'chorale'] };
    await project.output(tool('yarn'), 'add', `chorale@file:${tarball}`, ESBUILD);
    expect(await project.script('console.log(process.versions.pnp !== undefined)')).to.equal('true');
    await embeds(project);
    await simulates(project);
    await develops(project, 'linux');
  });

  it('installs with Bun, whose runtime reaches a node but cannot embed one', async () => {
    project.env = { BUN_INSTALL_CACHE_DIR: join(tools.folder, 'bun'), DO_NOT_TRACK: '1' };
    await project.output(tool('bun'), 'add', tarball);
    await embeds(project);
    await project.develop();
    project.programs['node'] = [tool('bun')];
    const text = await project.script(`import { connect, startNode } from 'chorale';
      await startNode().catch(({ code, message }) => console.log(code, message));
      const cluster = await connect();
      await cluster.map.set('color', 'red');
      console.log((await cluster.map.get('color')).value);
      await cluster.close();`);
    expect(text).to.match(/^START_FAILED .*needs Node\.js .*Bun.*\nred$/);
  });
});

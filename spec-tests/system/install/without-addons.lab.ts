import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../../core/platform/free-port.js';
import { eventually } from '../../support/wait.js';
import { Project, WITHOUT_ADDONS } from './project.js';
import { COUNTER, develops, simulates } from './uses.js';

const CHECKOUT = resolve(import.meta.dirname, '../../..');
const NEEDS_LINUX = 'this part of Chorale needs Linux on x86-64 or arm64, not darwin';

describe('on another platform, without addons', () => {
  let project: Project;

  beforeEach(() => {
    project = new Project();
    mkdirSync(join(project.folder, 'node_modules'));
    symlinkSync(CHECKOUT, join(project.folder, 'node_modules/chorale'));
    for (const name of ['chorale', 'choraled'])
      project.programs[name] = [process.execPath, join(CHECKOUT, `dist/core/cli/${name}.js`)];
    project.env = WITHOUT_ADDONS;
  });
  afterEach(() => project.close());

  it('the simulator runs', () => simulates(project));

  it('the development node runs a service in TypeScript, and keeps its state', () => develops(project, 'darwin'));

  it('the commands reach the development node, and a second node is refused', async () => {
    const dev = await project.develop('--state-dir', 'state');
    expect((await project.run('chorale', 'dev')).stderr).to.include('another node already serves');
    project.programs['elsewhere'] = ['env', 'CHORALE_RUN_DIR=other', ...project.programs['chorale']!];
    expect((await project.run('elsewhere', 'dev', '--state-dir', 'state')).stderr).to.match(/another node .*uses/);

    expect(await project.output('chorale', 'status')).to.match(/quorate|quorum/i);
    const locked = await project.run('chorale', 'lock', 'a', '--', 'sh', '-c', 'echo $CHORALE_LOCK_NAME; exit 7');
    expect(locked).to.include({ code: 7, stdout: 'a' });
    expect(locked.stderr).to.include('production needs Linux');
    expect((await project.run('chorale', 'lock', 'a', '--', './missing')).code).to.equal(127);
    dev.child.kill('SIGINT');
    expect(await dev.finished).to.include({ code: 0, stderr: '' });
    expect(project.temporaryFiles).to.deep.equal([]);
  });

  it('the development node serves JSON over HTTP, to the owner of its token', async () => {
    const port = await freePort(['127.0.0.1']);
    project.write('counter.js', COUNTER);
    const dev = await project.develop('counter.js', '--http', `${port}`);
    const token = readFileSync(/ is in (.*)\.$/m.exec(dev.out.text)![1]!, 'utf8').trim();
    const add = (bearer: string): Promise<Response> =>
      fetch(`http://127.0.0.1:${port}/v1/services/counter/add`, {
        method: 'POST',
        headers: { authorization: `Bearer ${bearer}` },
      });
    await eventually('the server', () =>
      add('wrong').then(
        ({ status }) => status === 401,
        () => false,
      ),
    );
    expect(await (await add(token)).json()).to.deep.equal({ result: 1 });
    expect((await fetch(`http://127.0.0.1:${port}/metrics`)).status).to.equal(200);
  });

  it('all else says that it needs Linux', async () => {
    for (const words of [
      'choraled -f -c missing.conf',
      'chorale demo --plain',
      'chorale cpg groups',
      'chorale doctor',
      'chorale dev chorale/fence',
      'chorale dev chorale/amf',
    ]) {
      const [program, ...args] = words.split(' ');
      const { code, stderr } = await project.run(program!, ...args);
      expect(code, words).to.equal(1);
      expect(stderr, words).to.match(new RegExp(`^${program}: .*${NEEDS_LINUX}.*$`, 'm'));
    }
    const text = await project.script(`import { startNode } from 'chorale';
      import { openCpg } from 'chorale/cpg';
      for (const open of [startNode, openCpg]) await open().catch(({ message }) => console.log(message));`);
    expect(text).to.match(new RegExp(`^${NEEDS_LINUX}.*\\n${NEEDS_LINUX}.*$`));
  });
});

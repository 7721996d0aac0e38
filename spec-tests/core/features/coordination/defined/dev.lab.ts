import { once } from 'node:events';
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { expect } from 'chai';
import { connect } from 'chorale';
import { defineService } from 'chorale/sdk';
import { freePort } from '../../../../../core/platform/free-port.js';
import { Lines } from '../../../cli/lines.js';
import { CHORALE, run, start } from '../../../cli/processes.js';
import { eventually } from '../../../../support/wait.js';

const SERVICE = `import { defineService } from 'chorale/sdk';
import step from './step.mjs';
export default defineService({
  name: 'sum',
  id: 51,
  changes: { add: ({ state }) => (state.set('sum', (state.get('sum') ?? 0) + step), state.get('sum')) },
  reads: {
    key: ({ settings }) => settings.key,
    stray({ log }) {
      log.info('about to stray');
      Promise.reject(new Error('not awaited'));
      setTimeout(() => missing);
    },
  },
});`;

describe('chorale dev', () => {
  it('is awaited by connect(), reloads a changed import, survives mistakes, and refuses a second node', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'chorale-dev-'));
    const env = { CHORALE_RUN_DIR: directory, TMPDIR: directory };
    const save = (file: string, text: string): void => {
      writeFileSync(join(directory, 'new'), text);
      renameSync(join(directory, 'new'), join(directory, file));
    };
    save('sum.mjs', SERVICE);
    save('step.mjs', 'export default 1;');
    const connecting = connect({
      path: join(directory, 'choraled.sock'),
      timeoutMs: Infinity,
      signal: AbortSignal.timeout(120_000),
    });
    save('key', 'a secret');
    const setting = `key_from_file=${relative('.', join(directory, 'key'))}`;
    const dev = start(CHORALE, ['dev', join(directory, 'sum.mjs'), '--set', setting], env);
    const [out, err, closed] = [new Lines(dev.stdout), new Lines(dev.stderr), once(dev, 'close')];
    try {
      const cluster = await connecting;
      expect(await cluster.call('sum', 'key')).to.equal('a secret');
      const sum = cluster.service(
        defineService({ name: 'sum', id: 51, changes: { add: () => 0 }, reads: { stray: () => 0 } }),
      );
      expect(await sum.add()).to.equal(1);
      await out.find(/ready, with sum/);
      const again = await run(CHORALE, ['service', 'deploy', join(directory, 'sum.mjs')], env);
      expect(again.stdout).to.include('This code was deployed already');
      await sum.stray();
      await err.find(/sum.stray on node 1: about to stray/);
      expect(err.text).not.to.match(/^notice/m);
      await err.find(/is ignored.* service sum.*not awaited/);
      await err.find(/is ignored.*missing is not defined/);
      save('step.mjs', 'export default (;');
      await err.find(/keeps its previous code/);
      expect(await sum.add()).to.equal(2);
      save('step.mjs', 'export default 10;');
      await eventually('the second deployment', () => out.text.match(/sum serves version 1/g)?.length === 2);
      expect(await sum.add()).to.equal(12);
      save('sum.mjs', SERVICE.replace('id: 51', '$&, version: 2, migrate: () => missing'));
      await err.find(/keeps its previous code.*the migration .* has failed/);
      save('sum.mjs', SERVICE.replace('id: 51', '$&, version: 2'));
      await out.find(/sum serves version 2/);
      save('sum.mjs', SERVICE);
      await err.find(/keeps its previous code.*no migration leads back/);
      expect(await sum.add()).to.equal(22);
      expect((await run(CHORALE, ['dev'], env)).stderr).to.match(/another node already serves/);
      await cluster.close();
      dev.kill('SIGINT');
      expect(await closed).to.deep.equal([0, null]);
    } finally {
      dev.kill('SIGKILL');
      await closed;
      rmSync(directory, { recursive: true });
    }
  });

  it('lets its token call a service that is deployed later, and names the remedy for a missing one', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'chorale-dev-'));
    const env = { CHORALE_RUN_DIR: directory, TMPDIR: directory };
    writeFileSync(join(directory, 'sum.mjs'), SERVICE);
    writeFileSync(join(directory, 'step.mjs'), 'export default 1;');
    const port = await freePort(['127.0.0.1']);
    const dev = start(CHORALE, ['dev', '--http', `${port}`], env);
    const [out, closed] = [new Lines(dev.stdout), once(dev, 'close')];
    try {
      await out.find(/is ready/);
      const token = readFileSync(/ is in (.*)\.$/m.exec(out.text)![1]!, 'utf8').trim();
      const post = (route: string): Promise<Response> =>
        fetch(`http://127.0.0.1:${port}/v1/services/${route}`, {
          method: 'POST',
          headers: { authorization: `Bearer ${token}` },
        });
      const missing = await eventually('the server', () => post('sum/add').catch(() => undefined));
      expect(missing.status).to.equal(404);
      expect(await missing.text()).to.include('chorale service deploy');
      expect(await run(CHORALE, ['service', 'deploy', join(directory, 'sum.mjs')], env)).to.include({ code: 0 });
      expect(await (await post('sum/add')).json()).to.deep.equal({ result: 1 });
      for (const other of ['control', 'cpg']) expect((await post(`${other}/add`)).status, other).to.equal(404);
      expect((await run(CHORALE, ['amf'], env)).stderr).to.include('"service" section with "name: chorale/amf"');
    } finally {
      dev.kill('SIGKILL');
      await closed;
      rmSync(directory, { recursive: true });
    }
  });
});

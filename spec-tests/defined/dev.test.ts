// @slow
import { once } from 'node:events';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect } from 'chorale';
import { defineService } from 'chorale/sdk';
import { Lines } from '../cli/lines.js';
import { CHORALE, run, start } from '../cli/processes.js';

const SERVICE = `import { defineService } from 'chorale/sdk';
import step from './step.mjs';
export default defineService({
  name: 'sum',
  id: 51,
  changes: { add: ({ state }) => (state.set('sum', (state.get('sum') ?? 0) + step), state.get('sum')) },
  reads: {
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
    const dev = start(CHORALE, ['dev', join(directory, 'sum.mjs')], env);
    const [out, err, closed] = [new Lines(dev.stdout), new Lines(dev.stderr), once(dev, 'close')];
    try {
      await out.find(/ready, with sum/).catch(() => expect.fail(err.text));
      const cluster = await connecting;
      const sum = cluster.service(
        defineService({ name: 'sum', id: 51, changes: { add: () => 0 }, reads: { stray: () => 0 } }),
      );
      expect(await sum.add()).to.equal(1);
      await sum.stray();
      await err.find(/sum.stray on node 1: about to stray/);
      expect(err.text).not.to.match(/^notice/m);
      await err.find(/is ignored.* service sum.*not awaited/);
      await err.find(/is ignored.*missing is not defined/);
      save('step.mjs', 'export default (;');
      await err.find(/keeps its previous code/);
      expect(await sum.add()).to.equal(2);
      save('step.mjs', 'export default 10;');
      await out.find(/restarted/);
      expect(await sum.add()).to.equal(12);
      save('sum.mjs', SERVICE.replace('id: 51', '$&, version: 2, migrate: () => missing'));
      await err.find(/sum 2 does not serve: the migration .* has failed/);
      save('sum.mjs', SERVICE.replace('id: 51', '$&, version: 2'));
      await out.find(/sum 2 serves/);
      save('sum.mjs', SERVICE);
      await err.find(/is older than the state.* sum 2 is restored/);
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
});

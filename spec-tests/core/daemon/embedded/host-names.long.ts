import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { reservePort } from '../../../../core/platform/free-port.js';

const MOUNT = 'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf && exec "$@"';

describe('embedded nodes that are given by host name', function () {
  this.timeout(90_000);
  before(function () {
    if (process.getuid!() !== 0) this.skip();
  });

  /** Runs a program with a hosts file of its own. `publish` gives names the last byte of their loopback address. */
  async function run(totem: object, steps: string): Promise<string> {
    const directory = mkdtempSync(join(tmpdir(), 'chorale-names-'));
    writeFileSync(join(directory, 'hosts'), '');
    writeFileSync(join(directory, 'nsswitch.conf'), 'hosts: files\n');
    const program = `
      import { writeFileSync } from 'node:fs';
      import { startNode } from 'chorale';
      const publish = (hosts) => writeFileSync('${directory}/hosts', Object.entries(hosts).map(([name, n]) => '127.0.0.' + n + ' ' + name + '\\n').join(''));
      const totem = ${JSON.stringify({ host_timeout: 0, ...totem })};
      const start = (name) => startNode({ name, nodes: ['a', 'b', 'c'], key: 'k'.repeat(32), port: ${reservePort()}, totem, stateDir: '${directory}/' + name });
      const patient = { timeoutMs: 60000 };
      publish({ a: 1 });
      const a = await start('a');
      publish({ a: 1, b: 2 });
      const b = await start('b');
      await b.map.set('color', 'red', patient);
      await b.close();
      ${steps}
      console.log((await last.map.get('color', patient)).value);
      await Promise.all([a.close(), last.close()]);`;
    const command = ['-m', 'sh', '-c', MOUNT, directory, process.execPath, '--input-type=module', '-e', program];
    try {
      return (
        await promisify(execFile)('unshare', command, {
          cwd: new URL('../../../../', import.meta.url),
          timeout: 80_000,
        })
      ).stdout;
    } finally {
      rmSync(directory, { recursive: true });
    }
  }

  it("start without a peer's address, and follow its new one and their own", async () => {
    expect(await run({}, `publish({ a: 11, b: 12 }); const last = await start('b');`)).to.equal('red\n');
  });

  it('use an address that the name of a stopped node still has', async () => {
    expect(await run({}, `publish({ a: 1, b: 3, c: 3 }); const last = await start('b');`)).to.equal('red\n');
  });

  it('find a peer again over udpu', async () => {
    expect(await run({ transport: 'udpu' }, `publish({ a: 1, b: 12 }); const last = await start('b');`)).to.equal(
      'red\n',
    );
  });
});

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readlinkSync } from 'node:fs';
import { expect } from 'chai';
import { programFile } from '../../support/program-file.js';
import { CHORALED, TestCluster } from './processes.js';

describe('cli: choraled started by cman_tool join', () => {
  let cluster: TestCluster;
  before(async () => (cluster = await TestCluster.make()));
  after(() => cluster.close());

  /** What the daemon writes to the pipe until it closes it. */
  const told = async (...args: string[]): Promise<string> => {
    const env = { ...process.env, ...cluster.env, CMAN_PIPE: '3' };
    const child = spawn(process.execPath, [...programFile(CHORALED), '-f', ...args], {
      env,
      stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
    });
    const ended = new Promise((resolve) => child.once('close', resolve));
    let text = '';
    for await (const bytes of child.stdio[3] as AsyncIterable<Buffer>) text += bytes.toString();
    child.kill();
    await ended;
    return text.replace(`${child.pid}`, 'PID');
  };

  for (const [how, variables] of [
    ['-d -z', { CMAN_DEBUG: '255', CMAN_NOSTDERR_DEBUG: 'true' }],
    ['without -d', { CMAN_DEBUG: '0' }],
  ] as const)
    it(`lets go of the standard error of cman_tool ${how} while it runs`, async () => {
      const env = { ...process.env, ...cluster.env, CMAN_PIPE: '3', ...variables };
      const child = spawn(process.execPath, [...programFile(CHORALED), '-f', ...cluster.daemonArguments(1)], {
        env,
        stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
      });
      const ended = once(child, 'close');
      try {
        await once(child.stdio[3]!, 'data');
        expect(readlinkSync(`/proc/${child.pid}/fd/2`)).to.equal('/dev/null');
      } finally {
        child.kill();
        await ended;
      }
    });

  it('tells it that the daemon runs, or why not, up to a zero', async () => {
    expect(await told(...cluster.daemonArguments(1))).to.equal('SUCCESS: PID\0');
    expect(await told('-c', '/there/is/none')).to.match(/^\/there\/is\/none: the configuration cannot be read: .*\0$/);
  });
});

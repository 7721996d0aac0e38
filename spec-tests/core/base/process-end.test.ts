import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { expect } from 'chai';
import { endOf } from '../../../core/platform/child-end.js';
import { eventually } from '../../support/wait.js';

const MODULE = new URL('../../../dist/core/platform/process-end.js', import.meta.url).href;
/** More than a pipe holds. */
const BYTES = 4_000_000;

function writer(end: string) {
  const script = `import { flushAndExit } from '${MODULE}';
    for (const stream of [process.stdout, process.stderr]) stream.write('x'.repeat(${BYTES}));
    setInterval(() => {}, 1000);
    ${end}`;
  return spawn(process.execPath, ['--input-type=module', '-e', script]);
}

describe('the end of a process', () => {
  it('flushAndExit writes all output, and keeps the exit code', async () => {
    const child = writer('process.exitCode = 3; flushAndExit();');
    const [out, err] = await Promise.all([text(child.stdout), text(child.stderr), endOf(child)]);
    expect([out.length, err.length, child.exitCode]).to.deep.equal([BYTES, BYTES, 3]);
  });

  it('flushAndExit gives up on a reader that is stuck or gone', async () => {
    const [stuck, gone] = [writer('flushAndExit(4, 10);'), writer('flushAndExit(5);')];
    gone.stdout.destroy();
    gone.stderr.resume();
    await Promise.all([endOf(stuck), endOf(gone)]);
    expect([stuck.exitCode, gone.exitCode]).to.deep.equal([4, 5]);
  });

  it('endOf waits for output that comes after the exit', async () => {
    const child = spawn('bash', ['-c', '(read -r <&3; echo late) &'], { stdio: ['ignore', 'pipe', 'ignore', 'pipe'] });
    let output = '';
    child.stdout!.on('data', (chunk: Buffer) => (output += chunk.toString()));
    await eventually('the exit', () => child.exitCode === 0);
    child.stdio[3]!.destroy();
    await endOf(child);
    expect(output).to.equal('late\n');
  });
});

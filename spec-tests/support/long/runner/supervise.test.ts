import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect } from 'chai';

describe("a unit's supervisor", () => {
  it('outlives a real-time signal from one of its processes', async () => {
    const unit = ['bash', '-c', 'kill -s RTMIN+1 $PPID'];
    const supervisor = spawn(join(import.meta.dirname, 'supervise'), unit, {
      env: { ...process.env, NETLAB: 'unused' },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    const [output, [code]] = await Promise.all([text(supervisor.stdout), once(supervisor, 'close')]);
    expect(output).to.include('CPU time');
    expect(code).to.equal(0);
  });
});

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { temporaryDirectory } from '../../../../core/platform/loopback-layout.js';

describe("Mocha with the project's settings", () => {
  it('does not exit with 0 when it is interrupted', async () => {
    const directory = await temporaryDirectory('chorale-mocha-');
    try {
      const file = join(directory, 'endless.test.ts');
      writeFileSync(file, "it('waits', () => new Promise(() => console.log('started')));\n");
      const mocha = spawn(process.execPath, ['node_modules/mocha/bin/mocha.js', file], {
        env: { ...process.env, MOCHA_WORKER_ID: undefined },
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      const ended = once(mocha, 'close');
      const [output] = (await Promise.race([once(mocha.stdout, 'data'), ended])) as unknown[];
      mocha.kill('SIGINT');
      expect(String(output)).to.include('started');
      expect((await ended)[0]).to.not.equal(0);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { expect } from 'chai';
import { eventually } from '../../support/wait.js';

const moduleOf = (path: string): string => JSON.stringify(new URL(`../../../dist/core/${path}.js`, import.meta.url));
const PROGRAM = `
  import { watchForLargeMemory } from ${moduleOf('daemon/process/large-memory')};
  import { loadNative } from ${moduleOf('platform/native')};
  let check;
  watchForLargeMemory({ timer: (expired) => ((check = expired), { start() {} }) }, loadNative(), console);
  process.stdin.on('data', (megabytes) => {
    globalThis.kept = Buffer.alloc(Number(megabytes) << 20, 1);
    check();
    console.log();
  });`;

describe('a daemon with a large state', () => {
  it('leaves its memory to a child that holds none of its sockets, and ends after it', async () => {
    // The peak RSS of a parent is inherited, and must not count.
    const ballast = Buffer.alloc(200 << 20, 1);
    const daemon = spawn(process.execPath, ['--input-type=module', '-e', PROGRAM], { stdio: 'pipe' });
    ballast.fill(0, 0, 1);
    const childrenWith = async (megabytes: number): Promise<string> => {
      daemon.stdin.write(`${megabytes}`);
      await once(daemon.stdout, 'data');
      return readFileSync(`/proc/${daemon.pid}/task/${daemon.pid}/children`, 'utf8').trim();
    };
    try {
      expect(await childrenWith(1)).to.equal('');
      const child = await childrenWith(200);
      const status = (): string => readFileSync(`/proc/${child}/status`, 'utf8');
      await eventually('its name', () => status().includes('chorale-memory'));
      expect(Number(/VmRSS:\s*(\d+)/.exec(status())![1])).to.be.above(200 * 1024);
      expect(readdirSync(`/proc/${child}/fd`)).to.have.length(1);
      daemon.kill('SIGKILL');
      await eventually('its end', () => {
        try {
          return !status().includes('VmRSS');
        } catch {
          return true;
        }
      });
    } finally {
      daemon.kill('SIGKILL');
    }
  });
});

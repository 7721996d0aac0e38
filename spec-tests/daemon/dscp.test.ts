import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { silentLogger } from '../../core/base/logger.js';
import { loadConfig } from '../../core/config/load.js';
import { openNodeTransport } from '../../core/daemon/node-transport.js';
import { execFileSync } from '../support/commands.js';

describe('the type of service of the ring’s sockets', () => {
  const port = 22_000 + (process.pid % 10_000);
  let directory: string;
  before(() => (directory = mkdtempSync(join(tmpdir(), 'chorale-dscp-'))));
  after(() => rmSync(directory, { recursive: true }));

  for (const [transport, line, expected] of [
    ['knet', '', '0x10'],
    ['knet', 'ip_dscp: af41', '0x88'],
    ['udpu', 'ip_dscp: af41', '0x88'],
  ]) {
    it(`is ${expected} on ${transport} with "${line}"`, async () => {
      const file = join(directory, 'node.conf');
      const totem = `totem {\nversion: 2\ntransport: ${transport}\n${line}\ninterface {\nmcastport: ${port}\n}\n}`;
      writeFileSync(file, `${totem}\nnodelist {\nnode {\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}\n`);
      const opened = await openNodeTransport((await loadConfig(file)).config, {}, () => silentLogger);
      try {
        const sockets = execFileSync('ss', ['-Huan', '--tos', 'sport', `${port}`], { encoding: 'utf8' });
        expect(sockets).to.include(`tos:${expected}`);
      } finally {
        opened.transport.close();
      }
    });
  }
});

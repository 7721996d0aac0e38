import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { silentLogger } from '../../../core/base/logger.js';
import { loadConfig } from '../../../core/daemon/config/load.js';
import { LeaseRelay } from '../../../core/totem/net/lease-relay.js';
import { LeaseSockets } from '../../../core/daemon/leases/lease-sockets.js';
import { failureDetectorOptionsOf } from '../../../core/daemon/node-options.js';
import { openNodeTransport } from '../../../core/daemon/node-transport.js';
import { TcpFailureDetector } from '../../../core/totem/net/failure-detector/tcp-failure-detector.js';
import { reservePort } from '../../../core/platform/free-port.js';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';

describe('the type of service of the ring’s sockets', () => {
  const port = reservePort();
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

  it('is that of ip_dscp on lease sockets and on the TCP connections between daemons', async () => {
    const file = join(directory, 'node.conf');
    const totem = `totem {\nversion: 2\nip_dscp: af41\ninterface {\nmcastport: ${port}\n}\n}`;
    writeFileSync(file, `${totem}\nnodelist {\nnode {\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}\n`);
    const [link] = failureDetectorOptionsOf((await loadConfig(file)).config).links;
    const daemons = [1, 2].map((id) => {
      const peers = [{ nodeId: 3 - id, addresses: [`127.0.0.${3 - id}`] }];
      return new TcpFailureDetector({ links: [{ ...link!, localAddress: `127.0.0.${id}` }], peers }, silentLogger);
    });
    const leases = new LeaseSockets(
      () => undefined,
      (text) => expect.fail(text),
      new LeaseRelay(1, () => undefined),
    );
    try {
      leases.configure({ links: [link!], peers: [], keys: [null] });
      expect(execFileSync('ss', ['-Huan', '--tos', 'sport', `${port}`], { encoding: 'utf8' })).to.include('tos:0x88');
      for (const daemon of daemons) daemon.open(() => undefined);
      await eventually('both connections', () => daemons.every((daemon, i) => daemon.hasLivenessConnection(2 - i)));
      const filter = `sport = ${port} or dport = ${port}`;
      const sockets = execFileSync('ss', ['-Htn', '--tos', 'state', 'established', filter], { encoding: 'utf8' });
      expect(sockets.match(/tos:\w+/g)).to.deep.equal(Array(4).fill('tos:0x88'));
    } finally {
      leases.configure({ links: [], peers: [], keys: [] });
      for (const daemon of daemons) daemon.close();
    }
  });
});

import { expect } from 'chai';
import { silentLogger } from '../../../../core/base/logger.js';
import { embeddedConfig } from '../../../../core/daemon/embedded/config.js';
import { RejectedPackets } from '../../../../core/daemon/encryption/rejected-packets.js';
import { decodeReport, encodedReport } from '../../../../core/daemon/node-report.js';
import { readKeys } from '../../../../core/daemon/node-transport.js';
import { examine } from '../../../../core/cli/doctor/index.js';
import { measurePath } from '../../../../core/cli/doctor/path.js';
import { askDaemon } from '../../../../core/cli/doctor/ports.js';
import { LivenessConnections } from '../../../../core/totem/net/failure-detector/liveness-connections.js';
import { reservePort } from '../../../../core/platform/free-port.js';
import { eventually } from '../../../support/wait.js';

/** spec-tests/core/cli/doctor/doctor.long.ts produces each finding on real hosts. */
describe('chorale doctor', () => {
  it('finds the exact MTU of a path', async () => {
    const mtus = [161, 576, 1499, 1500, 8999, 9000];
    const paths = await Promise.all(
      mtus.map((mtu) => measurePath(async (size) => (size <= mtu ? 1 : undefined), 9000)),
    );
    expect(paths.map((path) => path!.mtu)).to.deep.equal(mtus);
  });

  it('gets reports without displacing the liveness connection from its host', async () => {
    const port = reservePort();
    const open = (localAddress: string, peer: string): LivenessConnections => {
      const connections = new LivenessConnections({ localAddress, port }, () => expect.fail('an exit'), expect.fail, {
        report: async () => localAddress,
      });
      connections.setPeers(new Map([[2, peer]]));
      return connections;
    };
    const both = [open('127.0.0.1', '127.0.0.2'), open('127.0.0.2', '127.0.0.1')];
    try {
      await eventually('the connections', () => both.every((one) => one.has(2)));
      for (let i = 0; i < 20; i++) {
        const answer = await askDaemon({ localAddress: '127.0.0.1', address: '127.0.0.2', port });
        expect([answer, both[0]!.has(2)]).to.deep.equal([{ kind: 'chorale', line: '127.0.0.2' }, true]);
      }
      expect(await askDaemon({ localAddress: '127.0.0.3', address: '127.0.0.2', port })).to.deep.equal({
        kind: 'closed',
      });
    } finally {
      for (const one of both) one.close();
    }
  });

  it('shows a report only to nodes with the key, and takes no other text for one', async () => {
    const self = { id: 7, name: 'seven', addresses: ['127.0.0.1'] };
    const nodeWith = async (key?: Uint8Array) => {
      const settings = {
        self,
        nodes: [self],
        port: 5405,
        hasAddress: true,
        stateDir: '/',
        totem: {},
        services: [],
        logLevel: 'info',
      } as const;
      const { config } = await embeddedConfig({ ...settings, ...(key && { key }) });
      return { config, keys: readKeys(config, silentLogger) };
    };
    const [own, other, clear] = await Promise.all([
      nodeWith(new Uint8Array(128)),
      nodeWith(new Uint8Array(128).fill(1)),
      nodeWith(),
    ]);
    const line = await encodedReport(own.config, own.keys);
    expect(Buffer.from(line, 'base64').toString()).not.to.contain('seven');
    expect(decodeReport(line, own.keys)).to.nested.include({
      nodeId: 7,
      'settings.nodelist\\.node(7)\\.name': 'seven',
    });
    expect([decodeReport(line, other.keys), decodeReport(line, clear.keys)]).to.deep.equal(['other key', 'other key']);
    const cleartext = await encodedReport(clear.config, clear.keys);
    expect(decodeReport(cleartext, own.keys)).to.equal('cleartext');
    expect(decodeReport(cleartext, clear.keys)).to.include({ nodeId: 7 });
    for (const text of [
      '',
      'bye',
      '{',
      '{}',
      '{"nodeId":1,"settings":{"a":1},"file":"","pending":[],"disk":{"stateDir":"","freeBytes":0}}',
    ]) {
      expect(decodeReport(text, own.keys), text).to.equal(undefined);
    }
  });

  it("blames a former member's key only for packets after its departure", () => {
    const rejected = new RejectedPackets({ now: () => 0, cipher: () => 'aes256', log: silentLogger });
    const packet = { address: '10.0.0.3', port: 5405, packets: 1, undecryptable: Buffer.alloc(1) };
    rejected.add(packet);
    rejected.memberLeft([packet.address]);
    expect(rejected.view.undecryptable).to.have.length(0);
    rejected.add(packet);
    expect(rejected.view.undecryptable).to.have.length(1);
  });

  it('says what it could not check without a configuration', async () => {
    const { findings } = await examine({
      file: '/nonexistent/corosync.conf',
      instance: 'a',
      socket: '/nonexistent/a.sock',
      timeoutMs: 1000,
    });
    expect(findings.map(({ status, check }) => `${status} ${check}`)).to.deep.equal([
      'problem daemon',
      'problem configuration',
      'unchecked ring-port',
    ]);
  });
});

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect } from 'chai';
import { freePort, isFree, reservePort } from '../../../../core/platform/free-port.js';

const ADDRESS = '127.0.0.1';

describe('net: the ports of clusters on this machine', () => {
  it('are never given out twice, and are not ephemeral', () => {
    const ports = Array.from({ length: 200 }, reservePort);
    expect(new Set(ports).size).to.equal(ports.length);
    expect(Math.max(...ports)).to.be.below(32_768);
  });

  for (const protocol of ['TCP', 'UDP']) {
    it(`are not free while ${protocol} uses them`, async () => {
      const port = await freePort([ADDRESS]);
      const user = protocol === 'TCP' ? createServer().listen(port, ADDRESS) : createSocket('udp4').bind(port, ADDRESS);
      await once(user, 'listening');
      const whileUsed = await isFree(ADDRESS, port);
      await once(user.close(), 'close');
      expect([whileUsed, await isFree(ADDRESS, port)]).to.eql([false, true]);
    });
  }
});

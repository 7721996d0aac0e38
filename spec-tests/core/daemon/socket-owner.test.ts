import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { expect } from 'chai';
import { peerUidOf } from '../../../core/daemon/monitoring/http/thread/socket-owner.js';

describe('the user at the other end of a local TCP connection', () => {
  it('is known while that end is open, and unknown once the kernel has taken it over', async () => {
    const server = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
    const [accepted] = (await once(server, 'connection')) as [Socket];
    try {
      expect(await peerUidOf(accepted)).to.equal(process.getuid!());
      client.destroy();
      await once(accepted.resume(), 'end');
      expect(await peerUidOf(accepted)).to.equal(undefined);
    } finally {
      client.destroy();
      accepted.destroy();
      server.close();
    }
  });
});

import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect } from 'chai';
import { BANNER, LivenessConnections } from '../../../../core/totem/net/failure-detector/liveness-connections.js';
import { queryState } from '../../../../core/totem/net/failure-detector/state-query.js';
import { reservePort } from '../../../../core/platform/free-port.js';
import { eventually } from '../../../support/wait.js';

const [OWN, OTHER] = ['127.0.0.1', '127.0.0.2'];

const ask = (port: number, service = 'used') =>
  queryState({ links: [{ localAddress: OWN, port }], peers: [{ nodeId: 2, addresses: [OTHER] }] }, 2, service);

describe("net: the query for another node's state", () => {
  it('is answered only by a running node that lists the sender', async () => {
    const port = reservePort();
    expect(await ask(port)).to.equal('down');
    const other = new LivenessConnections({ localAddress: OTHER, port }, () => undefined, expect.fail, {
      state: async (service) => (service === 'used' ? 'state' : 'empty'),
    });
    try {
      await eventually('the listener', async () => (await ask(port)) === 'unknown');
      other.setPeers(new Map([[1, OWN]]));
      expect([await ask(port), await ask(port, 'new')]).to.deep.equal(['state', 'empty']);
    } finally {
      other.close();
    }
  });

  it('fails if this host has lost its address, unless the node refuses on another link', async () => {
    const port = reservePort();
    // No interface has the first address, so the bind fails and no packet is sent.
    const links = ['192.0.2.1', OWN].map((localAddress) => ({ localAddress, port }));
    const on = (...addresses: string[]) => queryState({ links, peers: [{ nodeId: 2, addresses }] }, 2, 'used');
    expect([await on(OTHER), await on(OTHER, OTHER)]).to.deep.equal(['failed', 'down']);
  });

  for (const [banner, expected] of [
    [BANNER, 'unknown'],
    ['x'.repeat(1000), 'unknown'],
  ] as const) {
    it(`takes ${JSON.stringify(banner.slice(0, 10))} without an answer as ${expected}`, async () => {
      const port = reservePort();
      const server = createServer((socket) =>
        socket
          .on('error', () => undefined)
          .resume()
          .end(banner),
      );
      await once(server.listen(port, OTHER), 'listening');
      expect(await ask(port).finally(() => server.close())).to.equal(expected);
    });
  }
});

import { expect } from 'chai';
import { CsError } from '../../core/base/errors.js';
import type { ClientChannel, ClientGate } from '../../core/host/client-transport.js';
import type { Client } from '../../core/host/service-engine.js';
import { TunnelEnds } from '../../core/satellites/engine/tunnel-ends.js';
import { Tunnel } from '../../core/satellites/engine/tunnel.js';

const LINK = { nodeId: 1001, run: 1, link: 1 };
const REQUEST = new Uint8Array(100_000);

/** A satellite's tunnel to a parent whose services take no request for now. */
function tunnelToBusy(): { readonly tunnel: Tunnel; readonly channels: ClientChannel[] } {
  const tunnel = new Tunnel();
  const channels: ClientChannel[] = [];
  const gate: ClientGate = {
    open: (name, { pid }, channel) => {
      channels.push(channel);
      return { service: { name }, pid, request: () => false, close: () => undefined };
    },
  };
  const ends = new TunnelEnds(
    () => gate,
    (_link, entry) => tunnel.came(entry),
  );
  tunnel.send = (entry) => {
    ends.came(LINK, entry);
    return true;
  };
  return { tunnel, channels };
}

const program = (id: number): Client => ({
  ...{ id, pid: id, uid: 0, gid: 0 },
  respond: () => undefined,
  event: () => undefined,
});

describe("satellites: programs at a parent's services", () => {
  it('wait while the parent has not handled much that was asked, and no longer than those are there who asked it', () => {
    const { tunnel } = tunnelToBusy();
    for (let id = 1; id <= 10; id++) {
      const client = program(id);
      tunnel.open('lck', client);
      for (let i = 0; i < 3; i++) tunnel.request(client, REQUEST);
      expect(tunnel.room.canMulticast(1)).to.equal(false);
      tunnel.close(client);
      expect(tunnel.room.canMulticast(1)).to.equal(true);
    }
  });

  it('do not wait for what was asked of a service that has ended the connection', () => {
    const { tunnel, channels } = tunnelToBusy();
    const client = program(1);
    tunnel.open('lck', client);
    for (let i = 0; i < 3; i++) tunnel.request(client, REQUEST);
    channels[0]!.end(new CsError('ERR_LIBRARY', 'it has failed'));
    expect(tunnel.room.canMulticast(1)).to.equal(true);
  });
});

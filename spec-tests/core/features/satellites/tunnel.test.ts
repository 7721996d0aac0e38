import { expect } from 'chai';
import { CsError } from '../../../../core/base/errors.js';
import type { ClientChannel, ClientGate } from '../../../../core/host/contract/client-transport.js';
import type { Client } from '../../../../core/host/contract/client-handling.js';
import { TunnelEnds } from '../../../../core/features/satellites/engine/tunnel-ends.js';
import { Tunnel } from '../../../../core/features/satellites/engine/tunnel.js';
import { runFullLink } from './full-link-run.js';
import { seeds } from '../../../support/effort.js';

const LINK = { nodeId: 1001, run: 1, link: 1 };
const REQUEST = new Uint8Array(100_000);

/** A satellite's tunnel to a parent whose services take no request for now, unless `isBusy` is false. Its link never drains. */
function tunnelToBusy(isBusy = true) {
  const handled: number[] = [];
  const tunnel = new Tunnel();
  const channels: ClientChannel[] = [];
  const gate: ClientGate = {
    open: (name, { pid }, channel) => {
      channels.push(channel);
      return { service: { name }, pid, request: () => !isBusy && handled.push(pid) > 0, close: () => undefined };
    },
  };
  const ends = new TunnelEnds(
    () => gate,
    (_link, entry) => tunnel.came(entry),
    (work) => work(),
    undefined,
    1 << 20,
  );
  tunnel.send = (entry) => {
    ends.came(LINK, entry);
    return true;
  };
  return { tunnel, channels, handled };
}

const program = (id: number): Client => ({
  id,
  pid: id,
  uid: 0,
  gid: 0,
  respond: () => undefined,
  event: () => undefined,
});

/** The whole window is free. */
function expectRoom(tunnel: Tunnel): void {
  const client = program(99);
  tunnel.open('lck', client);
  for (let i = 0; i < 2; i++) tunnel.request(client, REQUEST);
  expect(tunnel.hasRoomFor(client)).to.equal(true);
  tunnel.close(client);
}

describe("satellites: programs at a parent's services", () => {
  it('wait while the parent has not handled much that was asked, and no longer than those are there who asked it', () => {
    const { tunnel } = tunnelToBusy();
    for (let id = 1; id <= 10; id++) {
      const client = program(id);
      tunnel.open('lck', client);
      for (let i = 0; i < 3; i++) tunnel.request(client, REQUEST);
      expect(tunnel.hasRoomFor(client)).to.equal(false);
      tunnel.close(client);
      expectRoom(tunnel);
    }
  });

  it('do not wait for what was asked of a service that has ended the connection', () => {
    const { tunnel, channels } = tunnelToBusy();
    const client = program(1);
    tunnel.open('lck', client);
    for (let i = 0; i < 3; i++) tunnel.request(client, REQUEST);
    channels[0]!.end(new CsError('ERR_LIBRARY', 'it has failed'));
    expectRoom(tunnel);
  });

  it('have their requests held while the link is full, and handled before they exit', () => {
    const { tunnel, channels, handled } = tunnelToBusy(false);
    const [reader, other] = [program(1), program(2)];
    for (const client of [reader, other]) tunnel.open('ckpt', client);
    for (let i = 0; i < 7; i++) channels[0]!.event([REQUEST]);
    for (const client of [reader, other]) tunnel.request(client, REQUEST);
    expect(handled).to.deep.equal([2]);
    tunnel.close(reader);
    expect(handled).to.deep.equal([2, 1]);
  });

  it("end alone when their events exceed the parent's memory for them", () => {
    const { tunnel, channels } = tunnelToBusy();
    const ended: string[] = [];
    for (const id of [1, 2])
      tunnel.open('evt', { ...program(id), end: ({ message }) => ended.push(`${id} ${message}`) });
    for (let i = 0; i < 13; i++) channels[0]!.event([REQUEST]);
    for (let i = 0; i < 5; i++) channels[1]!.event([REQUEST]);
    expect(ended).to.have.length(1);
    expect(ended[0]).to.match(/^1 .*wait for the satellite's link/);
  });

  for (const seed of seeds(8)) {
    it(`are not delayed by another program that fills the link (seed ${seed})`, async () => {
      expect((await runFullLink(seed)).violations).to.deep.equal([]);
    });
  }
});

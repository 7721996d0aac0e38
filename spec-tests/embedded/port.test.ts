import type { Worker } from 'node:worker_threads';
import { expect } from 'chai';
import { CsError } from '../../core/base/errors.js';
import { silentLogger } from '../../core/base/logger.js';
import { connectToThread } from '../../core/client/embedded/port-wire.js';
import { PortChannel } from '../../core/daemon/embedded/port-channel.js';
import type { PortClient } from '../../core/daemon/embedded/port-channel.js';
import type { ClientChannel, ClientGate } from '../../core/host/client-hub.js';
import { eventually } from '../support/wait.js';

const MAX_UNREAD_BYTES = 4000;

describe('the connection to an embedded node', () => {
  let channel: ClientChannel;
  let handled: number[];
  let isClosed: boolean;
  /** A service that answers each message with an event of 600 bytes. */
  const gate: ClientGate = {
    open: (name, { pid }, opened) => {
      if (name !== 'echo') throw new CsError('ERR_NOT_SUPPORTED', 'no such service');
      [channel, handled, isClosed] = [opened, [], false];
      const request = (bytes: Uint8Array): boolean => {
        handled.push(bytes[0]!);
        opened.event([new Uint8Array(600).fill(bytes[0]!)]);
        return true;
      };
      return { service: { name }, pid, request, close: () => void (isClosed = true) };
    },
  };
  const postMessage = (client: PortClient): void => new PortChannel(client, MAX_UNREAD_BYTES, silentLogger).open(gate);
  const connect = (service: string) => connectToThread({ postMessage } as unknown as Worker, service);

  it('holds the messages of a client that does not read, and loses none', async () => {
    const connection = await connect('echo');
    const events: number[] = [];
    connection.onEvent((event) => events.push(event[0]!));
    connection.pauseEvents();
    const sent = Array.from({ length: 20 }, (_, i) => i);
    for (const i of sent) connection.send(Uint8Array.of(i));
    await eventually('the first messages', () => handled.length >= 2);
    expect(handled).to.deep.equal([0, 1]);
    connection.resumeEvents();
    await eventually('all events', () => events.length === sent.length);
    expect(events).to.deep.equal(sent);
    connection.close();
    await eventually('the end of the session', () => isClosed);
  });

  it('ends at the limit of unread events, with the reason', async () => {
    const connection = await connect('echo');
    const closed = new Promise((resolve) => connection.onClose(resolve));
    connection.pauseEvents();
    for (let i = 0; i < 10; i++) channel.event([new Uint8Array(600)]);
    expect(String(await closed)).to.contain('more than 4000 bytes of events of service echo were not read');
    await eventually('the end of the session', () => isClosed);
  });

  it('is refused with the error of the node', async () => {
    expect(await connect('other').catch(String)).to.equal('CsError: CS_ERR_NOT_SUPPORTED: no such service');
  });
});

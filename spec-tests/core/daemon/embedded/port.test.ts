import type { Worker } from 'node:worker_threads';
import { expect } from 'chai';
import { CsError } from '../../../../core/base/errors.js';
import { silentLogger } from '../../../../core/base/logger.js';
import { connectToThread } from '../../../../core/client/embedded/port-wire.js';
import { PortChannel, type PortClient } from '../../../../core/daemon/embedded/port-channel.js';
import type { ClientChannel, ClientGate } from '../../../../core/host/contract/client-transport.js';
import { MulticastOrder } from '../../../../core/host/clients/multicast-order.js';
import { BacklogPool } from '../../../../core/host/queues/client-backlog.js';
import { eventually } from '../../../support/wait.js';

const EVENT_BYTES = 600_000;
/** More than a client that is behind may send at once. */
const REQUEST_BYTES = 100_000;
const CALL = 7;

describe('the connection to an embedded node', () => {
  let channel: ClientChannel;
  let handled: number[];
  let asked = 0;
  let [hasRoom, isExiting, isClosed] = [true, false, false];
  /** A service that answers each message with an event. */
  const gate: ClientGate = {
    open: (name, { pid }, opened) => {
      if (name === 'calls') {
        const sends = (id: number): boolean => id !== 0 && ++asked > 0;
        return {
          service: { name },
          pid,
          sends,
          request: (bytes) => handled.push(bytes[0]!) > 0,
          close: () => undefined,
        };
      }
      if (name !== 'echo') throw new CsError('ERR_NOT_SUPPORTED', 'no such service');
      [channel, handled, isExiting, isClosed] = [opened, [], false, false];
      const request = (bytes: Uint8Array): boolean => {
        if (!hasRoom) return false;
        handled.push(bytes[0]!);
        opened.event([new Uint8Array(EVENT_BYTES).fill(bytes[0]!)]);
        return true;
      };
      return {
        service: { name },
        pid,
        request,
        hasBulk: true,
        hasUnanswered: true,
        exiting: () => void (isExiting = true),
        close: () => void (isClosed = true),
      };
    },
  };
  const order = new MulticastOrder();
  const postMessage = (client: PortClient): void =>
    new PortChannel(client, new BacklogPool({ queueBytes: 1_900_000 }), order, silentLogger).open(gate);
  const connect = (service: string) => connectToThread({ postMessage } as unknown as Worker, service);

  it('holds the messages of a client that does not read, and loses none', async () => {
    const connection = await connect('echo');
    const events: number[] = [];
    connection.onEvent((event) => events.push(event[0]!));
    connection.pauseEvents();
    const sent = Array.from({ length: 20 }, (_, i) => i);
    for (const i of sent) connection.send(new Uint8Array(REQUEST_BYTES).fill(i));
    await eventually('the first messages', () => handled.length >= 4);
    expect(handled).to.deep.equal([0, 1, 2, 3]);
    connection.resumeEvents();
    await eventually('all events', () => events.length === sent.length);
    expect(events).to.deep.equal(sent);
    connection.close();
    await eventually('the end of the session', () => isClosed);
  });

  it('lets a client go on that reads only after its messages have been handled', async () => {
    const connection = await connect('echo');
    connection.pauseEvents();
    for (let i = 0; i < 5; i++) connection.send(new Uint8Array(10_000));
    await eventually('all messages', () => handled.length === 5);
    connection.close();
  });

  it('ends at the limit of unread events, with the reason', async () => {
    const connection = await connect('echo');
    const closed = new Promise((resolve) => connection.onClose(resolve));
    connection.pauseEvents();
    for (let i = 0; i < 10; i++) channel.event([new Uint8Array(EVENT_BYTES)]);
    expect(String(await closed)).to.match(/service echo is disconnected: it does not read .* \d+ bytes are queued/);
    await eventually('the end of the session', () => isClosed);
  });

  it('keeps the messages of a closed connection until the ring takes them', async () => {
    const connection = await connect('echo');
    hasRoom = false;
    for (const i of [0, 1]) connection.send(Uint8Array.of(i));
    connection.close();
    await eventually('the end of the port', () => isExiting);
    expect(isClosed).to.equal(false);
    hasRoom = true;
    channel.resume();
    expect([handled, isClosed]).to.deep.equal([[0, 1], true]);
  });

  it('keeps a call behind the multicasts that its program has posted to another port', async () => {
    const [caller, sender] = [await connect('calls'), await connect('echo')];
    hasRoom = false;
    caller.send(new Uint8Array(16));
    sender.send(Uint8Array.of(1));
    caller.send(new Uint8Array(16).fill(CALL));
    await eventually('the call to be read', () => asked > 0);
    expect(handled).to.not.include(CALL);
    hasRoom = true;
    channel.resume();
    await eventually('the call', () => handled.includes(CALL));
    expect(handled.filter(Boolean)).to.deep.equal([1, CALL]);
    for (const connection of [caller, sender]) connection.close();
  });

  it('is refused with the error of the node', async () => {
    expect(await connect('other').catch(String)).to.equal('CsError: CS_ERR_NOT_SUPPORTED: no such service');
  });
});

import { expect } from 'chai';
import { connectLibqb } from '../../../../../core/client/libqb/connect.js';
import type { ServiceConnection } from '../../../../../core/client/protocol/service-connection.js';
import { responseMessage, requestMessage } from '../../../../../core/client/protocol/client-message.js';
import { Fixture, Request, u32, u32s } from './fixture.js';

/** Numbers of the entries in a message with a head of `head` bytes: each is u32 length, u32 number, then its number's low byte again and again. */
function numbersIn(message: Uint8Array, head: number): number[] {
  const numbers: number[] = [];
  expect(u32(message, 8)).to.equal(message.length);
  for (let at = head; at < message.length; at = Math.ceil(at / 8) * 8) {
    const [length, number] = [u32(message, at), u32(message, at + 4)];
    const data = message.subarray(at + 8, at + 8 + length);
    expect(data.length === length && data.every((byte) => byte === (number & 0xff))).to.equal(true);
    numbers.push(number);
    at += 8 + length;
  }
  return numbers;
}

function entry(number: number, length: number): Uint8Array {
  return Buffer.concat([u32s(length, number), new Uint8Array(length).fill(number)]);
}

function withSize(head: Uint8Array, size: number): Uint8Array {
  new DataView(head.buffer).setUint32(8, size, true);
  return head;
}

describe('entries of lists between program and daemon', () => {
  let fixture: Fixture;
  let connection: ServiceConnection;
  beforeEach(async () => {
    fixture = new Fixture({ type: 'shm' });
    connection = await connectLibqb('cpg', { name: fixture.name(), timeoutMs: 10_000 });
  });
  afterEach(() => {
    connection.close();
    fixture.server.close();
  });

  it('travel together as far as a program sends them in one go, in one order with other messages', async () => {
    const got: number[] = [];
    let requests = 0;
    fixture.cpg.request = (_, client, request) => {
      requests++;
      if (request.u32(0) === Request.ECHO) client.respond([responseMessage(0)]);
      else got.push(...numbersIn(request.copy(0, request.length), 16));
    };
    const head = requestMessage(Request.MULTICAST);
    for (let number = 0; number < 3000; number++) {
      const one = entry(number, number % 150);
      const size = head.length + one.length;
      const joins = number % 100 !== 99 && connection.sendEntry!([withSize(head, size), one]);
      if (!joins) connection.send(Buffer.concat([withSize(requestMessage(Request.MULTICAST), size), one]));
      if (number % 500 === 0) await new Promise(setImmediate);
    }
    await connection.request(requestMessage(Request.ECHO));
    expect(got).to.deep.equal(Array.from({ length: 3000 }, (_, i) => i));
    expect(requests).to.be.lessThan(200);
  });

  it('wait in the ring, and then in the daemon, for a program that does not read', async () => {
    const most = 4000;
    const head = responseMessage(9);
    fixture.cpg.request = (_, client) => {
      for (let number = 0; number < most; number++) {
        const one = entry(number, number % 1000);
        client.event([withSize(head, head.length + one.length), one], number % 100 !== 99);
      }
      client.respond([responseMessage(0)]);
    };
    const got: number[] = [];
    let events = 0;
    let all!: () => void;
    const complete = new Promise<void>((resolve) => (all = resolve));
    connection.onEvent((message) => {
      events++;
      got.push(...numbersIn(message, 24));
      if (got.length >= most) all();
    });
    connection.pauseEvents();
    await connection.request(requestMessage(Request.ECHO));
    expect(fixture.server.status[0]!.queued).to.be.greaterThan(0);
    connection.resumeEvents();
    await complete;
    expect(got).to.deep.equal(Array.from({ length: most }, (_, i) => i));
    expect(events).to.be.lessThan(most);
  });
});

import { constants } from 'node:os';
import { expect } from 'chai';
import { CsError } from '../../../../../core/base/errors.js';
import { connectLibqb } from '../../../../../core/client/libqb/connect.js';
import { accepted } from '../../../../../core/client/send-queue.js';
import { requestMessage, responseMessage } from '../../../../../core/client/protocol/client-message.js';
import { eventually } from '../../../../support/wait.js';
import { Fixture, Request, u32s } from './fixture.js';
import { RawClient } from './raw-client.js';

const numbers = (length: number): number[] => Array.from({ length }, (_, i) => i);

describe('a client that exits while its multicasts wait for the ring', () => {
  let fixture: Fixture;
  beforeEach(() => {
    fixture = new Fixture({ queueBytes: 2_000_000 });
    fixture.cpg.hasUnanswered = true;
    fixture.ring.room = false;
  });
  afterEach(() => fixture.server.close());

  async function sendAndExit(count: number): Promise<void> {
    const { exiting } = fixture.hub;
    const before = exiting.size;
    const client = await RawClient.connect(fixture.name());
    for (const i of numbers(count)) expect(client.send(Request.MULTICAST, u32s(i))).to.equal(true);
    client.close();
    await eventually('the hang-up', () => exiting.size > before);
  }

  async function recover(): Promise<void> {
    fixture.ring.room = true;
    fixture.ring.token();
    await eventually('the end of all clients', () => fixture.cpg.clients.length === 0);
  }

  it('stays until they are sent, also if the ring takes only one in each round', async () => {
    fixture.ring.used = 65;
    await sendAndExit(5000);
    expect(fixture.cpg.disconnected).to.equal(0);
    await recover();
    expect(fixture.cpg.multicasts).to.deep.equal(numbers(5000));
  });

  it('stays while a send queue is full that has filled before its first was read', async () => {
    const client = await RawClient.connect(fixture.name());
    for (const i of numbers(10)) client.send(Request.MULTICAST, u32s(i));
    fixture.isFull = true;
    client.close();
    await eventually('the hang-up', () => fixture.hub.exiting.size > 0);
    fixture.isFull = false;
    await recover();
    expect(fixture.cpg.multicasts).to.deep.equal(numbers(10));
  });

  it('is not removed for the events that it cannot read', async () => {
    await sendAndExit(10);
    for (let i = 0; i < 50; i++) fixture.cpg.clients[0]!.event([responseMessage(9, new Uint8Array(100_000))]);
    expect(fixture.server.status[0]!.queuedBytes).to.equal(0);
    await recover();
    expect(fixture.cpg.multicasts).to.deep.equal(numbers(10));
  });

  it('makes further clients of its user and service try again, if there are 64 of them', async () => {
    const errorOf = async (service: string): Promise<number> => {
      const client = await RawClient.connect(fixture.name(service));
      client.close();
      return -client.answer!.error || 0;
    };
    for (let i = 0; i < 64; i++) await sendAndExit(1);
    expect([await errorOf('cpg'), await errorOf('votequorum')]).to.deep.equal([constants.errno.EAGAIN, 0]);
    await recover();
    expect([fixture.cpg.multicasts.length, await errorOf('cpg')]).to.deep.equal([64, 0]);
  });

  for (const type of ['shm', 'socket'] as const) {
    it(`in TypeScript, over ${type}, is told that a message is accepted only when it has left the process`, async () => {
      fixture.server.close();
      fixture = new Fixture({ type });
      fixture.cpg.hasUnanswered = true;
      const connection = await connectLibqb('cpg', { name: fixture.name(), timeoutMs: 10_000 });
      const send = (number: number): Promise<unknown> => {
        connection.send(requestMessage(Request.MULTICAST, u32s(number)));
        return accepted(connection, undefined).catch((error: unknown) => error);
      };
      fixture.isFull = true;
      const waiting = [send(0), send(1), send(2)];
      fixture.isFull = false;
      expect(await Promise.all(waiting)).to.deep.equal([undefined, undefined, undefined]);
      fixture.isFull = true;
      const late = send(3);
      connection.close();
      expect(await late).to.be.instanceOf(CsError);
      await eventually('the hang-up', () => fixture.hub.exiting.size > 0);
      fixture.isFull = false;
      await recover();
      expect(fixture.cpg.multicasts).to.deep.equal([0, 1, 2]);
    });
  }
});

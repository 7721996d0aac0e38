import { expect } from 'chai';
import { CsErrorCode } from '../../../../core/base/errors.js';
import { silentLogger } from '../../../../core/base/logger.js';
import { MessageView } from '../../../../core/base/message-view.js';
import { CpgClient } from '../../../../core/services/cpg/client/client.js';
import { MessageReader } from '../../../../core/services/cpg/client/events.js';
import { ClientConnection } from '../../../../core/client/protocol/client-connection.js';
import { Reason, RequestId, ResponseId, RingFn, Size } from '../../../../core/services/cpg/protocol.js';
import { event, request } from '../../../../core/client/protocol/packet.js';
import { CpgEngine } from '../../../../core/services/cpg/engine.js';
import { FakeClient } from '../../../support/fake-client.js';
import { FakeClock } from '../../../support/fake-clock.js';
import {
  fragmentRequest,
  joinRequest,
  leaveRequest,
  listsRequest,
  multicastRequest,
  multicastsRequest,
} from './cpg-requests.js';
import { StubRing } from '../stub-ring.js';

/** A node on a ring with itself, or with another one that reads no lists. */
function nodeOn(members: readonly number[]): { engine: CpgEngine; ring: StubRing } {
  const ring = new StubRing(1);
  const engine = new CpgEngine({ clock: new FakeClock(), ring, logger: silentLogger });
  ringOf(members, { engine, ring });
  return { engine, ring };
}

let seq = 0;
function ringOf(members: readonly number[], { engine, ring }: { engine: CpgEngine; ring: StubRing }): void {
  engine.sync!.syncInit([1], members, { representative: 1, seq: (seq += 4) });
  const queued = ring.sent.splice(0);
  engine.sync!.syncProcess();
  ring.loop(engine);
  engine.sync!.syncActivate();
  ring.sent.push(...queued);
}

function member({ engine, ring }: { engine: CpgEngine; ring: StubRing }, id = 1): FakeClient {
  const client = new FakeClient(engine, id);
  client.request(listsRequest());
  expect(client.ask(joinRequest('a', client.pid))).to.equal(CsErrorCode.OK);
  ring.loop(engine);
  client.events.length = 0;
  return client;
}

const text = (words: string): Uint8Array[] => words.split(' ').map((word) => new TextEncoder().encode(word));

function received(client: Pick<FakeClient, 'events'>): string[] {
  const reader = new MessageReader();
  return client.events
    .flatMap((bytes) => reader.read(MessageView.over(bytes)) ?? [])
    .map(({ data }) => Buffer.from(data).toString());
}

const tryAgain = (act: () => void): void => {
  expect(act).to.throw().with.property('code', CsErrorCode.ERR_TRY_AGAIN);
};

describe('CPG lists of messages', () => {
  it('are offered to who says that it reads them, and to nobody else', () => {
    const { engine } = nodeOn([1]);
    const client = new FakeClient(engine, 1);
    client.request(request(RequestId.LOCAL_GET).bytes).request(listsRequest());
    expect(client.responses.map(({ length }) => length)).to.deep.equal([32, 40]);
    expect(client.responses.map((answer) => MessageView.over(answer).u32(24))).to.deep.equal([1, 1]);
  });

  it('are described to the transport as the requests lay them out', () => {
    const { requestId, listId, keyAt, lengthAt, dataAt } = nodeOn([1]).engine.merging!;
    const single = MessageView.over(multicastRequest(new Uint8Array(11), 3));
    const list = MessageView.over(multicastsRequest([], 3));
    expect([single.u32(0), single.u32(keyAt), single.u32(lengthAt)]).to.deep.equal([requestId, list.u32(16), 11]);
    expect([list.u32(0), single.length]).to.deep.equal([listId, dataAt + 11]);
  });

  it('travel as one message of the ring while every member reads them', () => {
    const node = nodeOn([1]);
    const client = member(node);
    const other = new FakeClient(node.engine, 2);
    other.ask(joinRequest('a', other.pid));
    node.ring.loop(node.engine);
    client.request(multicastsRequest(text('one two three')));
    expect(node.ring.sent.map(({ fn }) => fn)).to.deep.equal([RingFn.MULTICASTS]);
    node.ring.loop(node.engine);
    expect(received(client)).to.deep.equal(['one', 'two', 'three']);
    // libcpg gets each by itself.
    expect(received(other)).to.deep.equal(['one', 'two', 'three']);
    expect(other.events.filter((bytes) => MessageView.over(bytes).i32(0) === ResponseId.DELIVER_EVENT)).to.have.length(
      3,
    );
  });

  it('go on where the ring was full, with nothing of the client before the rest', () => {
    const node = nodeOn([1, 2]);
    const client = member(node);
    const { ring } = node;
    const multicast = ring.multicast.bind(ring);
    ring.multicast = (...message) => ring.sent.length < 2 && multicast(...message);
    const list = multicastsRequest(text('one two three four five'));
    tryAgain(() => client.request(list));
    ring.loop(node.engine);
    tryAgain(() => client.request(list));
    ring.loop(node.engine);
    client.request(list);
    ring.loop(node.engine);
    expect(received(client)).to.deep.equal(['one', 'two', 'three', 'four', 'five']);
  });

  it('whose lengths are rubbish are refused whole, and harm nothing else', () => {
    for (const members of [[1], [1, 2]]) {
      const node = nodeOn(members);
      const client = member(node);
      const good = multicastsRequest(text('one two three'));
      for (const length of [9, 17, 1000, 0x7fffffff, 0xffffffff]) {
        const bad = good.slice();
        new DataView(bad.buffer).setUint32(Size.MULTICASTS + 32, length, true);
        client.request(bad);
      }
      for (const cut of [4, 5, 12]) client.request(good.subarray(0, good.length - cut));
      expect(node.ring.sent).to.have.length(0);
      expect(node.engine.refusals.count).to.equal(8);
      client.request(good);
      node.ring.loop(node.engine);
      expect(received(client)).to.deep.equal(['one', 'two', 'three']);
    }
  });

  it('that were queued when a member came that does not read them are sent again one by one, with their guarantee, before anything else', () => {
    const node = nodeOn([1]);
    const client = member(node);
    client.request(multicastsRequest(text('one two'), 3));
    ringOf([1, 2], node);
    tryAgain(() => client.request(multicastRequest(text('three')[0]!)));
    tryAgain(() => client.request(fragmentRequest(1, 10, text('four')[0]!)));
    node.ring.loop(node.engine);
    expect(received(client)).to.deep.equal([]);
    expect(node.ring.sent.map(({ fn, guarantee }) => [fn, guarantee])).to.deep.equal([
      [RingFn.MCAST, 1],
      [RingFn.MCAST, 1],
    ]);
    client.request(multicastRequest(text('three')[0]!));
    expect(client.ask(leaveRequest('a', client.pid))).to.equal(CsErrorCode.OK);
    node.ring.loop(node.engine);
    expect(received(client)).to.deep.equal(['one', 'two', 'three']);
  });

  it('come before the leave of who sent them, whether it asks for that or is gone, and whoever joined the ring meanwhile', () => {
    for (const members of [[1], [1, 2]]) {
      for (const asks of [true, false]) {
        const node = nodeOn([1]);
        const [client, other] = [member(node), member(node, 2)];
        client.request(multicastsRequest(text('one two')));
        if (members.length > 1) ringOf(members, node);
        if (asks) expect(client.ask(leaveRequest('a', client.pid))).to.equal(CsErrorCode.OK);
        else client.disconnect();
        while (node.ring.sent.length > 0) node.ring.loop(node.engine);
        expect(received(other)).to.deep.equal(['one', 'two']);
        const [id, reason] = [MessageView.over(other.events.at(-1)!).i32(0), asks ? Reason.LEAVE : Reason.PROCESS_DOWN];
        expect(id).to.equal(ResponseId.CONFCHG_EVENT);
        expect(MessageView.over(other.events.at(-1)!).u32(184 + 24 + 16)).to.equal(reason);
      }
    }
  });

  it('take in what a program of libcpg sends while its last message has not left, with the same guarantee', () => {
    const node = nodeOn([1]);
    const [client, other] = [new FakeClient(node.engine, 1), member(node, 2)];
    client.ask(joinRequest('a', client.pid));
    node.ring.loop(node.engine);
    const say = (who: FakeClient, words: string, guarantee?: number): void => {
      for (const word of text(words)) who.request(multicastRequest(word, guarantee));
    };
    say(client, 'one three seventeen');
    say(client, 'safe', 3);
    say(client, 'four');
    say(other, 'five');
    say(client, 'six');
    expect(node.ring.sent.map(({ guarantee }) => guarantee)).to.deep.equal([0, 1, 0, 0, 0]);
    node.ring.loop(node.engine);
    say(client, 'seven');
    node.ring.loop(node.engine);
    const all = ['one', 'three', 'seventeen', 'safe', 'four', 'five', 'six', 'seven'];
    for (const { events } of [client, other]) expect(received({ events })).to.deep.equal(all);
  });
});

describe('CPG client with lists', () => {
  function connected(): { client: CpgClient; connection: ClientConnection } {
    const connection = new ClientConnection('cpg');
    connection.attach({ write: () => true, close: () => undefined });
    return { client: new CpgClient(connection, { pid: 1, clock: new FakeClock() }), connection };
  }

  /** Of two senders. */
  function deliveries(): Uint8Array {
    const list = event(ResponseId.DELIVERIES, Size.DELIVERIES + 2 * (Size.SENDER + 16) + 16);
    list.u32(24, 5).u32(28, 50).u32(32, 32).u32(40, 1).u32(48, 7).u32(56, 8);
    return list.u32(72, 6).u32(76, 60).u32(80, 13).u32(88, 5).bytes;
  }

  it('gives each message of a list with its sender, until its listener closes it', () => {
    for (const most of [3, 2]) {
      const { client, connection } = connected();
      const got: unknown[] = [];
      client.listen((told) => {
        if (told.kind !== 'message') return;
        got.push([told.sender, told.data.length]);
        if (got.length === most) client.close();
      });
      connection.occurred(deliveries());
      const all = [
        [{ nodeId: 5, pid: 50 }, 1],
        [{ nodeId: 5, pid: 50 }, 8],
        [{ nodeId: 6, pid: 60 }, 5],
      ];
      expect(got).to.deep.equal(all.slice(0, most));
    }
  });

  it('tells the rest of a list to a program that goes on after its listener threw, before what comes later', () => {
    const connection = new ClientConnection('cpg');
    connection.attach({ write: () => true, close: () => undefined });
    const clock = new FakeClock();
    const client = new CpgClient(connection, { pid: 1, clock });
    const got: number[] = [];
    client.listen((told) => {
      if (told.kind === 'message' && got.push(told.data.length) === 1) throw new Error('the listener fails');
    });
    expect(() => connection.occurred(deliveries())).to.throw('the listener fails');
    expect(got).to.deep.equal([1]);
    clock.advance(1);
    expect(got).to.deep.equal([1, 8, 5]);
    got.length = 0;
    expect(() => connection.occurred(deliveries())).to.throw('the listener fails');
    connection.occurred(deliveries());
    expect(got).to.deep.equal([1, 8, 5, 1, 8, 5]);
    clock.advance(1);
    expect(got).to.have.length(6);
  });

  it('ends with an error at a list whose lengths do not fit together', async () => {
    for (const [at, value] of [
      [32, 0xffffffff],
      [32, 3],
      [40, 100],
      [56, 9],
      [88, 0x80000000],
    ] as const) {
      const { client, connection } = connected();
      client.listen(() => expect.fail('a message of a damaged list'));
      const damaged = deliveries();
      new DataView(damaged.buffer).setUint32(at, value, true);
      connection.occurred(damaged);
      expect((await client.ended)?.message, `${value} at ${at}`).to.match(/a malformed event/);
    }
  });
});

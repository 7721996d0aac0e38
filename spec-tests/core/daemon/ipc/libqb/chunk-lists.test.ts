import { expect } from 'chai';
import * as fc from 'fast-check';
import { concat } from '../../../../../core/base/bytes.js';
import { MessageView } from '../../../../../core/base/message-view.js';
import { expandEvents, RequestMerger } from '../../../../../core/daemon/ipc/chunk-lists.js';
import { ChunkField } from '../../../../../core/platform/native-ipc.js';
import { loadNative } from '../../../../../core/platform/native.js';
import { requestMessage, responseMessage } from '../../../../../core/client/protocol/client-message.js';
import { HeaderWord } from '../../../../../core/client/protocol/libqb/layout.js';
import { BAD_CHUNK, RingReader, RingWriter } from '../../../../../core/client/protocol/libqb/ring.js';
import {
  aligned,
  entryData,
  EventList,
  nextEntry,
  type RequestMerging,
} from '../../../../../core/client/protocol/list.js';
import { checkList } from '../../../../../core/services/cpg/lists.js';
import { Fixture, Request, u32, u32s } from './fixture.js';
import { RawClient } from './raw-client.js';

const native = loadNative();
const RING_BYTES = 4096;
const LIST_HEADER = 24;
const MERGING: RequestMerging = {
  requestId: Request.MULTICAST,
  listId: Request.READ_ONCE,
  keyAt: 16,
  lengthAt: 20,
  dataAt: 24,
};

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const dataOf = (length: number, number: number): Uint8Array => Uint8Array.from({ length }, (_, i) => number + i);
const eventOf = (data: Uint8Array): Uint8Array => responseMessage(9, concat([u32s(77, data.length), data]));
const requestOf = (data: Uint8Array, key = 2, id: number = Request.MULTICAST): Uint8Array =>
  requestMessage(id, concat([u32s(key, data.length), data]));

/** The events that `eventOf` makes of the data. */
function listOf(data: readonly Uint8Array[]): EventList {
  const entries = data.map((one, i) => {
    const padding = i < data.length - 1 ? aligned(one.length) - one.length : 0;
    return concat([u32s(one.length, 0), one, new Uint8Array(padding)]);
  });
  const view = MessageView.over(concat([new Uint8Array(3), ...entries]));
  return new EventList().set(eventOf(new Uint8Array(0)), 28, view.inner(3, view.length - 3), 0, data.length);
}

/** The requests for which a request stands: itself, or the entries of a list. */
function requestsIn(request: Uint8Array): string[] {
  if (u32(request, 0) !== MERGING.listId) return [hex(request)];
  const list = MessageView.over(request);
  expect(list.u32(8)).to.equal(list.length);
  checkList(list, LIST_HEADER);
  const requests: string[] = [];
  for (let at = LIST_HEADER; at < list.length; at = nextEntry(list, at)) {
    requests.push(hex(requestOf(entryData(list, at), list.u32(16))));
  }
  return requests;
}

class Ring {
  readonly memory = { header: new ArrayBuffer(8252), data: new ArrayBuffer(RING_BYTES) };
  readonly writer = new RingWriter(this.memory);
  readonly reader = new RingReader(this.memory);
  private readonly merger = new RequestMerger(native, MERGING);
  merged = 0;

  post(times = 1): void {
    Atomics.add(new Int32Array(this.memory.header), HeaderWord.SEMAPHORE, times);
  }

  /** Undefined if the ring is empty or corrupt. */
  take(merges = false): Uint8Array | undefined {
    const { reader, merger } = this;
    if (!reader.tryWait() || reader.peek(RING_BYTES) === BAD_CHUNK) return undefined;
    const count = merges ? merger.merge(reader) : 0;
    this.merged += count;
    if (count > 0) return merger.bytes.slice(0, merger.length);
    const message = reader.bytes.slice(reader.offset, reader.offset + reader.length);
    reader.reclaim();
    return message;
  }
}

describe('lists and the chunks of a libqb ring buffer (core/totem/performance.md)', () => {
  it('expands a list into the events that are written one by one, across the end of a full ring', async () => {
    let expanded = 0;
    await fc.assert(
      fc.property(fc.array(fc.nat({ max: 300 }), { minLength: 60, maxLength: 150 }), (lengths) => {
        const ring = new Ring();
        const data = lengths.map(dataOf);
        const list = listOf(data);
        const got: string[] = [];
        while (list.count > 0) {
          const count = expandEvents(native, list, ring.writer);
          expanded += count;
          ring.post(count);
          if (count > 0) continue;
          if (ring.writer.write(list.first)) {
            ring.post();
            list.shift();
          } else for (let i = 0; i <= list.count % 3; i++) got.push(hex(ring.take()!));
        }
        for (let event; (event = ring.take());) got.push(hex(event));
        expect(got).to.deep.equal(data.map(eventOf).map(hex));
      }),
    );
    expect(expanded).to.be.above(1000);
  });

  it('writes no event beyond the allocated memory, or after an invalid read pointer', () => {
    const { memory } = new Ring();
    const data = Array.from({ length: 10 }, () => dataOf(60, 0));
    expect(expandEvents(native, listOf(data), new RingWriter({ ...memory, backed: 350 }))).to.equal(3);
    new Int32Array(memory.header)[HeaderWord.READ] = -1;
    expect(expandEvents(native, listOf(data), new RingWriter(memory))).to.equal(0);
  });

  it('merges consecutive requests with one key, and keeps all others as they are, in order', async () => {
    let merged = 0;
    const choice = fc.tuple(fc.nat({ max: 200 }), fc.nat({ max: 19 }));
    await fc.assert(
      fc.property(fc.array(choice, { minLength: 60, maxLength: 150 }), (choices) => {
        const ring = new Ring();
        const sent = choices.map(([length, kind], number) => {
          const request = requestOf(dataOf(length, number), kind === 0 ? 3 : 2, kind === 1 ? Request.ECHO : undefined);
          // A wrong size or length field, which the service must see.
          if (kind === 2 || kind === 3) request[kind === 2 ? 8 : MERGING.lengthAt]! ^= 1;
          return request;
        });
        const got: string[] = [];
        for (const request of sent) {
          while (!ring.writer.write([request])) got.push(...requestsIn(ring.take(true)!));
          ring.post();
        }
        for (let request; (request = ring.take(true));) got.push(...requestsIn(request));
        expect(got).to.deep.equal(sent.map(hex));
        expect(ring.writer.free()).to.equal(RING_BYTES);
        merged += ring.merged;
      }),
    );
    expect(merged).to.be.above(1000);
  });

  it('merges no request whose semaphore has not been posted', () => {
    const ring = new Ring();
    for (let i = 0; i < 5; i++) ring.writer.write([requestOf(dataOf(8, i))]);
    ring.post(3);
    expect(requestsIn(ring.take(true)!)).to.have.length(3);
    expect(ring.take(true)).to.equal(undefined);
  });

  it('makes only valid lists of a ring in which the client has overwritten a word', () => {
    for (let word = 0; word < 60; word++) {
      for (const value of [0, 1, 23, RING_BYTES - 24, RING_BYTES, 0x7fffffff, -8, -1]) {
        const ring = new Ring();
        for (let i = 0; i < 6; i++) ring.writer.write([requestOf(dataOf(8, i))]);
        ring.post(1000);
        new Int32Array(ring.memory.data)[word] = value;
        let count = 0;
        for (let request; (request = ring.take(true));) count += request.length < 24 ? 1 : requestsIn(request).length;
        expect(count, `word ${word} = ${value}`).to.be.within(Math.floor(word / 10), 6);
      }
    }
  });

  it('refuses offsets outside its arrays', () => {
    const bytes = new Uint8Array(64);
    const valid = new Uint32Array([0, 64, 0, 64, 1, 20, 24, 16, 2, 3]);
    for (const [field, value] of [
      ['RING_AT', 2],
      ['RING_END', 65],
      ['LIST_END', 65],
      ['LENGTH_AT', 64],
    ] as const) {
      const fields = valid.with(ChunkField[field], value);
      expect(() => native.expandEvents(fields, bytes, bytes, bytes), field).to.throw(RangeError);
      expect(() => native.mergeRequests(fields, bytes, bytes), field).to.throw(RangeError);
    }
    expect(() => native.mergeRequests(valid.subarray(1), bytes, bytes)).to.throw(RangeError);
    expect(() => native.mergeRequests(bytes as never, bytes, bytes)).to.throw(TypeError);
  });

  describe('in the server', () => {
    let fixture: Fixture;
    let client: RawClient;
    beforeEach(async () => {
      fixture = new Fixture({ type: 'shm' });
      Object.assign(fixture.cpg, { merging: MERGING });
      client = await RawClient.connect(fixture.name());
    });
    afterEach(() => {
      client.close();
      fixture.server.close();
    });

    it('holds a merged request while the ring is full, delivers it after the client has gone, and counts every request', async () => {
      const [session] = fixture.hub.clients;
      const requests: Uint8Array[] = [];
      fixture.cpg.request = (_id, _client, request) => {
        requests.push(request.copy(0, request.length));
        fixture.ring.room = requests.length > 1;
      };
      const sent = Array.from({ length: 1000 }, (_, number) => requestOf(dataOf(64, number)));
      for (const request of sent) client.put(request);
      client.ring(sent.length);
      await client.until('a held request', () => fixture.ring.waits);
      expect(fixture.server.status[0]!.requests).to.equal(2 * requestsIn(requests[0]!).length);
      fixture.ring.room = true;
      client.close();
      fixture.ring.token();
      await client.until('the disconnect', () => fixture.cpg.disconnected === 1);
      expect(requests.flatMap(requestsIn)).to.deep.equal(sent.map(hex));
      expect(requests).to.have.length(5);
      expect(session!.handled).to.equal(sent.length);
    });

    it('queues lists for a client that does not read, in one order with single events', async () => {
      const data = Array.from({ length: 12_000 }, (_, number) => dataOf(number % 500, number));
      const [session] = fixture.cpg.clients;
      for (let at = 0; at < data.length; at += 100) {
        listOf(data.slice(at, at + 99)).sendTo(session!);
        session!.event([eventOf(data[at + 99]!)]);
      }
      const { queued, events } = fixture.server.status[0]!;
      expect(events).to.equal(data.length);
      expect(queued).to.be.within(7000, 9000);
      const got: string[] = [];
      while (got.length < data.length) got.push(hex(await client.event()));
      expect(got).to.deep.equal(data.map(eventOf).map(hex));
      expect(fixture.server.status[0]).to.include({ queued: 0, queuedBytes: 0 });
      expect(fixture.server.pool.budget.bytes).to.equal(0);
    });
  });
});

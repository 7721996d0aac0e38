import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import { B_01_01, SA_TIME_END, nameBytes, requestMessage, responseMessage } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import ckpt, { CkptLibrary, CreationFlags, OpenFlags as CkptOpen } from 'chorale/ckpt';
import evt, { ChannelOpenFlags, EvtLibrary, type EvtEvent } from 'chorale/evt';
import msg, { MsgLibrary, OpenFlags as MsgOpen } from 'chorale/msg';
import type { CmapClient } from '../../../core/services/cmap/client/client.js';
import { CpgClient } from '../../../core/services/cpg/client/client.js';
import { DirectChannel } from '../../../core/services/direct/client/channel.js';
import { EvsClient } from '../../../core/services/evs/client/client.js';
import { cpgPlugin } from '../../../core/services/cpg/index.js';
import { evsPlugin } from '../../../core/services/evs/index.js';
import { ClientBench } from '../services/client-bench.js';
import { FakeClock } from '../../support/fake-clock.js';

/** Eight bytes in UTF-8. */
const TEXT = 'hé 42!!';
const BYTES = [...new TextEncoder().encode(TEXT)];
const padded = (): ArrayBuffer => Uint8Array.of(9, 9, 9, 9, 9, 9, 9, 9, ...BYTES, 9).buffer;

function shared(): SharedArrayBuffer {
  const memory = new SharedArrayBuffer(BYTES.length);
  new Uint8Array(memory).set(BYTES);
  return memory;
}

const ACCEPTED: Record<string, unknown> = {
  string: TEXT,
  Buffer: Buffer.from(TEXT),
  Uint8Array: new Uint8Array(padded(), 8, 8),
  Uint16Array: new Uint16Array(padded(), 8, 4),
  Float64Array: new Float64Array(padded(), 8, 1),
  DataView: new DataView(padded(), 8, 8),
  ArrayBuffer: Uint8Array.from(BYTES).buffer,
  SharedArrayBuffer: shared(),
  'Uint8Array of another realm': runInNewContext('Uint8Array.from(bytes)', { bytes: BYTES }),
  'ArrayBuffer of another realm': runInNewContext('Uint8Array.from(bytes).buffer', { bytes: BYTES }),
};
const REJECTED: unknown[] = [42, 0, true, 7n, { a: 1 }, { length: 2 }, [1, 2], () => 1, Symbol('s')];

/** Passes the value to a function, and returns the bytes that arrived. */
type RoundTrip = (value: never) => Uint8Array | Promise<Uint8Array>;

async function failure(call: () => unknown): Promise<string> {
  try {
    await call();
  } catch (thrown) {
    return (thrown as Error).message;
  }
  return 'accepted';
}

async function checkBytes(roundTrip: RoundTrip): Promise<void> {
  for (const [kind, value] of Object.entries(ACCEPTED)) {
    expect([...(await roundTrip(value as never))], kind).to.deep.equal(BYTES);
  }
  for (const value of REJECTED) {
    expect(await failure(() => roundTrip(value as never)), String(value)).to.match(/ERR_INVALID_PARAM/);
  }
}

describe('arguments that are bytes', () => {
  const clock = new FakeClock();
  let cluster: SimulatedCluster;
  const settled = <T>(work: Promise<T>): Promise<T> => cluster.settled(work);
  let serial = 0;

  before(async () => {
    cluster = new SimulatedCluster({ nodes: [1], plugins: () => [cpgPlugin(), evsPlugin(), ckpt, evt, msg], seed: 5 });
    cluster.start();
    await cluster.formed(1);
  });

  const cpgClient = (): CpgClient => new CpgClient(cluster.node(1).connect('cpg'), { pid: ++serial, clock });

  it('cpg: messages', async () => {
    const cpg = cpgClient();
    await settled(cpg.join('messages'));
    await checkBytes(async (value) => {
      const arrived = new Promise<Uint8Array>((resolve) =>
        cpg.listen((event) => event.kind === 'message' && resolve(event.data)),
      );
      await settled(cpg.multicast(value));
      return settled(arrived);
    });
    await settled(cpg.leave());
  });

  it('cpg: group names', () =>
    checkBytes(async (value) => {
      const cpg = cpgClient();
      await settled(cpg.join(value));
      const [group] = await settled(cpg.groups());
      await settled(cpg.leave());
      return group!.name;
    }));

  it('evs: messages and group names', async () => {
    const evs = new EvsClient(cluster.node(1).connect('evs'), { clock });
    await settled(evs.join(TEXT));
    const sends = [
      (value: never) => evs.mcastJoined(value),
      (value: never) => evs.mcastGroups([TEXT], value),
      (value: never) => evs.mcastGroups([value], TEXT),
    ];
    for (const send of sends) {
      await checkBytes(async (value) => {
        const arrived = new Promise<Uint8Array>((resolve) =>
          evs.listen((event) => event.kind === 'message' && resolve(event.data)),
        );
        await settled(send(value));
        return settled(arrived);
      });
    }
  });

  it('direct: messages', () =>
    checkBytes(async (value) => {
      const carrier = { sends: new Uint32Array(64), outbox: new Uint8Array(64), flush: () => undefined };
      const sent = new DirectChannel(1, 'name', () => carrier as never).send(1, value);
      await Promise.race([sent, Promise.resolve()]);
      return carrier.outbox.subarray(0, carrier.sends[4]);
    }));

  it('cmap: binary values; other types take nothing but their own values', async () => {
    const cmap: CmapClient = new ClientBench().cmap(1);
    await checkBytes(async (value) => {
      await cmap.set('test.key', 'binary', value);
      return (await cmap.get('test.key', 'binary'))!;
    });
    const wrong = [
      () => cmap.set('test.key', 'string', { a: 1 } as never),
      () => cmap.set('test.key', 'string', undefined as never),
      () => cmap.set('test.key', 'double', 'many' as never),
      () => cmap.set('test.key', 'float', null as never),
      () => cmap.set(12345 as never, 'u8', 1),
      () => cmap.set('test.key\0tail', 'u8', 1),
      () => cmap.get(undefined as never),
      () => cmap.adjust('test.count', 0.5),
      () => cmap.adjust('test.count', 2 ** 32),
    ];
    await cmap.set('test.count', 'u64', 1);
    for (const call of wrong) expect(await failure(call), String(call)).to.match(/ERR_INVALID_PARAM/);
  });

  it('msg: messages, and buffers to receive into', async () => {
    const handle = await settled(new MsgLibrary(cluster.program(1)).initialize({}, B_01_01));
    const attributes = { creationFlags: 0, size: [99, 99, 99, 99], retentionTime: 0n };
    const queue = await settled(handle.queueOpen('q', attributes, MsgOpen.CREATE, SA_TIME_END));
    await checkBytes(async (data) => {
      await settled(handle.messageSend('q', { data }, SA_TIME_END));
      const target = new Uint16Array(4);
      await settled(queue.messageGet(SA_TIME_END, { data: target as never, size: 0 }));
      return new Uint8Array(target.buffer);
    });
    for (const message of [Buffer.from(TEXT), new ArrayBuffer(1), TEXT]) {
      const send = (): Promise<void> => settled(handle.messageSend('q', message as never, SA_TIME_END));
      expect(await failure(send), 'bytes in place of a message').to.match(/ERR_INVALID_PARAM/);
    }
  });

  it('ckpt: data, section ids, and buffers to read into', async () => {
    const handle = await settled(new CkptLibrary(cluster.program(1)).initialize({}, B_01_01));
    const sizes = { checkpointSize: 999, maxSections: 99, maxSectionSize: 99, maxSectionIdSize: 99 };
    const attributes = { creationFlags: CreationFlags.WR_ALL_REPLICAS, retentionDuration: 0n, ...sizes };
    const flags = CkptOpen.CREATE | CkptOpen.READ | CkptOpen.WRITE;
    const checkpoint = await settled(handle.checkpointOpen('c', attributes, flags, SA_TIME_END));
    const writes = [
      async (value: never) => {
        await checkpoint.sectionDelete(TEXT);
        await checkpoint.sectionCreate({ sectionId: TEXT }, value);
      },
      (value: never) => checkpoint.sectionOverwrite(TEXT, value),
      (value: never) => checkpoint.sectionOverwrite(value, TEXT),
      (value: never) => checkpoint.write([{ sectionId: TEXT, dataBuffer: value }]),
    ];
    for (const write of writes) {
      await checkBytes(async (value) => {
        await settled(checkpoint.sectionDelete(TEXT)).catch(() => undefined);
        await settled(checkpoint.sectionCreate({ sectionId: TEXT }));
        await settled(write(value));
        const target = new ArrayBuffer(8);
        await settled(checkpoint.read([{ sectionId: TEXT, dataBuffer: target as never }]));
        return new Uint8Array(target);
      });
    }
  });

  it('evt: data, patterns, and buffers to copy into', async () => {
    let deliver: (event: EvtEvent) => void = () => undefined;
    const callbacks = { eventDeliver: (_: number, event: EvtEvent) => deliver(event) };
    const library = new EvtLibrary(cluster.program(1));
    const handle = await settled(library.initialize(callbacks, B_01_01, { dispatch: 'automatic' }));
    const { CREATE, PUBLISHER, SUBSCRIBER } = ChannelOpenFlags;
    const channel = await settled(handle.channelOpen('e', CREATE | PUBLISHER | SUBSCRIBER, SA_TIME_END));
    await settled(channel.eventSubscribe([], 1));
    await checkBytes(async (value) => {
      const arrived = new Promise<EvtEvent>((resolve) => (deliver = resolve));
      await settled(channel.eventAllocate().publish(value));
      const target = new Uint32Array(2);
      (await settled(arrived)).dataGet({ data: target as never, size: 0 });
      return new Uint8Array(target.buffer);
    });
    await checkBytes((value) => {
      const event = channel.eventAllocate();
      event.attributesSet({ patterns: [value], priority: 0, retentionTime: 0n });
      const target = new Uint16Array(4);
      event.attributesGet({ patternsNumber: 0, patterns: [{ pattern: target as never, patternSize: 0 }] });
      return new Uint8Array(target.buffer);
    });
  });

  it('sdk: names, requests and responses', async () => {
    await checkBytes((value) => nameBytes(value));
    await checkBytes((value) => requestMessage(1, value).subarray(16));
    await checkBytes((value) => responseMessage(1, value).subarray(24));
  });
});

/**
 * Stray writes of one side of a connection into the memory that both share, and whether the other side and everybody else go
 * on: `stray-writes.ts client|daemon SEED [EVERY]`. Every word of the rings gets a value, and the few that mean something all
 * the likely ones; with EVERY above 1, each of those few gets one, and one in EVERY of the others. Prints a line of JSON; the process that ends before that was ended by a write.
 */
import { flushAndExit } from '../../../../../core/platform/process-end.js';
import { requestMessage } from '../../../../../core/client/protocol/client-message.js';
import type { ServiceConnection } from '../../../../../core/client/protocol/service-connection.js';
import { connectLibqb } from '../../../../../core/client/libqb/connect.js';
import {
  DATA_PATH_AT,
  HEADER_FILE_BYTES,
  HEADER_PATH_AT,
  HeaderWord,
  PATH_BYTES,
} from '../../../../../core/client/protocol/libqb/layout.js';
import type { RingFiles } from '../../../../../core/client/protocol/libqb/ring-files.js';
import { Fixture, Request, u32, u32s } from './fixture.js';
import { RawClient } from './raw-client.js';

/** What programs write where they should not: small counts, lengths, magics, pointers, and noise. */
const LIKELY = [0, 1, 2, 5, -1, 0x7fffffff, -0x80000000, 0xa1a1a1a1 | 0, 0xd0d0d0d0 | 0, 0x41414141];
/** The shortest messages that can be asked for: the whole of their rings is soon written. */
const MESSAGE_BYTES = 12328;
/** Word of a header: how many wait for its semaphore. */
const WAITERS = HeaderWord.SEMAPHORE + 1;

const [writer, seedText, everyText = '1'] = process.argv.slice(2);
const every = Number(everyText);
let state = Number(seedText) || 1;
const random = (below: number): number => (state = (state * 48271) % 0x7fffffff) % below;
const anyWord = (): number => (random(3) > 0 ? LIKELY[random(LIKELY.length)]! : random(0x7fffffff) | 0);

/** A value for one word of a ring's header or of its data. */
interface Target {
  readonly ring: 'requests' | 'responses' | 'events';
  readonly part: 'header' | 'data';
  readonly word: number;
  readonly value: number;
}

function* targets(): Generator<Target> {
  for (const ring of ['requests', 'responses', 'events'] as const) {
    for (const part of ['header', 'data'] as const) {
      const words = part === 'header' ? HEADER_FILE_BYTES / 4 - 1 : MESSAGE_BYTES / 4;
      for (let word = 0; word < words; word++) {
        if (!meansSomething(part, 4 * word)) {
          if (random(every) === 0) yield { ring, part, word, value: anyWord() };
        } else if (every > 1) yield { ring, part, word, value: LIKELY[random(LIKELY.length)]! };
        else for (const value of LIKELY) yield { ring, part, word, value };
      }
    }
  }
}

/** All of a header but the paths, and of the data the first chunk. */
function meansSomething(part: 'header' | 'data', at: number): boolean {
  return part === 'data' ? at < 32 : at < HEADER_PATH_AT || at >= DATA_PATH_AT + PATH_BYTES;
}

function write(rings: Record<Target['ring'], RingFiles>, { ring, part, word, value }: Target): void {
  const memory = rings[ring][part];
  // Nothing is left of it when the connection has ended.
  if (memory.byteLength > 0) new Int32Array(memory, 0, word + 1)[word] = value;
}

const soon = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const fixture = new Fixture();

/** A client writes; the daemon answers it, tells it of events, and serves another one all the while. */
async function clientWrites(): Promise<object> {
  const good = await RawClient.connect(fixture.name());
  let bad = await RawClient.connect(fixture.name(), MESSAGE_BYTES);
  let [words, ended] = [0, 0];
  for (const target of targets()) {
    words++;
    // As if its program slept until there is an answer or an event.
    for (const ring of [bad.responses, bad.events]) new Int32Array(ring.header, 0, WAITERS + 1)[WAITERS] = 1;
    write(bad, target);
    for (let times = 0; times < 2; times++) {
      if (bad.put(requestMessage(Request.ECHO, u32s(words)))) bad.ring();
      for (const client of fixture.cpg.clients) {
        if (client !== fixture.cpg.clients[0]) client.event([new Uint8Array(40)]);
      }
      good.send(Request.ECHO, u32s(words));
      if (u32(await good.response(), 24) !== words) throw new Error('another client got a wrong answer');
      write(bad, target);
    }
    // What it has written may have filled its own rings, or made it wait for what does not come.
    if (!bad.hungUp && words % 16 !== 0) continue;
    ended += Number(bad.hungUp);
    bad.close();
    bad = await RawClient.connect(fixture.name(), MESSAGE_BYTES);
  }
  return { words, ended, dropped: fixture.server.counters.dropped };
}

/** The daemon writes; a program with Chorale's client library asks it, and waits in a thread for answers that come late. */
async function daemonWrites(): Promise<object> {
  const { server } = fixture;
  let [words, answers, ended] = [0, 0, 0];
  let connection: ServiceConnection | undefined;
  for (const target of targets()) {
    words++;
    connection ??= await connectLibqb('cpg', { name: fixture.name(), timeoutMs: 60_000 });
    const rings = ringsOf([...server['connections'].keys()][0]!);
    let settled = false;
    const asked = connection.request(requestMessage(Request.ECHO, u32s(words))).then(
      () => ((settled = true), answers++),
      () => ((settled = true), ended++),
    );
    // Nothing is read meanwhile: the client waits.
    fixture.isFull = true;
    write(rings, target);
    for (let turn = 0; turn < 3; turn++) await soon();
    write(rings, target);
    fixture.isFull = false;
    fixture.cpg.clients[0]?.event([new Uint8Array(40)]);
    for (let turn = 0; turn < 30 && !settled; turn++) await soon();
    if (settled && server.status.length > 0 && words % 16 !== 0) continue;
    connection.close();
    connection = undefined;
    await asked;
    while (server.status.length > 0) await soon();
  }
  return { words, answers, ended };
}

function ringsOf(connection: object): Record<Target['ring'], RingFiles> {
  return (connection as { carrier: { rings: Record<Target['ring'], RingFiles> } }).carrier.rings;
}

const result = writer === 'client' ? await clientWrites() : await daemonWrites();
console.log(JSON.stringify(result));
fixture.server.close();
await flushAndExit(0);

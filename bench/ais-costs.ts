/**
 * Measures the cost of one typical call of each SA Forum service in requests, ring messages, packets, CPU time and wake-ups, with
 * concurrent calls on three loopback daemons, or the same work on Redis. Prints one JSON line per measurement. See README.md.
 */
import { B_01_01, SA_TIME_END, daemonBindings, type LibraryBindings } from 'chorale/sdk';
import { CkptLibrary, CreationFlags, OpenFlags as CheckpointFlags, SA_CKPT_DEFAULT_SECTION_ID } from 'chorale/ckpt';
import { ChannelOpenFlags, EvtLibrary } from 'chorale/evt';
import { LckLibrary, LockMode, LockStatus, ResourceOpenFlags } from 'chorale/lck';
import { MsgLibrary, OpenFlags } from 'chorale/msg';
import { Option } from 'commander';
import { flushAndExit } from '../core/platform/process-end.js';
import { benchCommand, numbers, ratio } from './ais/command.js';
import { CALLS, type Call } from './ais/least-costs.js';
import { LoopbackRing } from './ais/loopback.js';
import { rateOfLines } from './ais/measure.js';
import { ReplicatedRedis } from './ais/redis.js';
import { wholeNumber } from './whole-number.js';

const data = new Uint8Array(100);

/** The repeated operation of each concurrent loop, by call. */
type Calls = Partial<Record<Call, readonly (() => Promise<unknown>)[]>>;
type On = (node: number) => LibraryBindings;

const same = (lines: number, once: () => Promise<unknown>) => Array.from({ length: lines }, () => once);

const services: Record<string, (on: On, lines: number) => Promise<Calls>> = {
  async msg(on, lines) {
    const [sender, reader] = [
      await new MsgLibrary(on(1)).initialize({}, B_01_01),
      await new MsgLibrary(on(2)).initialize({}, B_01_01),
    ];
    const attributes = { creationFlags: 0, size: Array<number>(4).fill(2 * lines * data.length), retentionTime: 0n };
    const queue = await reader.queueOpen('bench', attributes, OpenFlags.CREATE, SA_TIME_END);
    const message = async (): Promise<void> => {
      const got = queue.messageGet(SA_TIME_END);
      await sender.messageSend('bench', { data }, SA_TIME_END);
      await got;
    };
    return { 'queue message': same(lines, message) };
  },
  async ckpt(on, lines) {
    const ckpt = await new CkptLibrary(on(1)).initialize({}, B_01_01);
    const limits = { checkpointSize: data.length, maxSections: 1, maxSectionSize: data.length, maxSectionIdSize: 0 };
    const attributes = { creationFlags: CreationFlags.WR_ALL_REPLICAS, retentionDuration: 0n, ...limits };
    const { READ, WRITE, CREATE } = CheckpointFlags;
    const checkpoint = await ckpt.checkpointOpen('bench', attributes, READ | WRITE | CREATE, SA_TIME_END);
    const sectionId = SA_CKPT_DEFAULT_SECTION_ID;
    return {
      'checkpoint write': same(lines, () => checkpoint.write([{ sectionId, dataBuffer: data }])),
      'checkpoint read': same(lines, () => checkpoint.read([{ sectionId }])),
    };
  },
  async evt(on, lines) {
    const waiting: (() => void)[] = [];
    const { PUBLISHER, SUBSCRIBER, CREATE } = ChannelOpenFlags;
    const channelOn = async (node: number) => {
      const callbacks = { eventDeliver: () => waiting.shift()?.() };
      const evt = await new EvtLibrary(on(node)).initialize(callbacks, B_01_01, { dispatch: 'automatic' });
      return evt.channelOpen('bench', PUBLISHER | SUBSCRIBER | CREATE, SA_TIME_END);
    };
    const [publisher, subscriber] = [await channelOn(1), await channelOn(2)];
    await subscriber.eventSubscribe([], 1);
    const event = publisher.eventAllocate();
    const publish = async (): Promise<void> => {
      const delivered = new Promise<void>((resolve) => waiting.push(resolve));
      await event.publish(data);
      await delivered;
    };
    return { event: same(lines, publish) };
  },
  async lck(on, lines) {
    const lck = await new LckLibrary(on(1)).initialize({}, B_01_01);
    const cycleOn = async (place: number): Promise<() => Promise<void>> => {
      const resource = await lck.resourceOpen(`bench ${place}`, ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END);
      return async () => {
        const { lockId, lockStatus } = await resource.lock(LockMode.EX, 0, 0n, SA_TIME_END);
        if (lockStatus !== LockStatus.GRANTED) throw new Error(`a lock ended with status ${lockStatus}`);
        await lck.resourceUnlock(lockId, SA_TIME_END);
      };
    };
    return { 'lock and unlock': await Promise.all(Array.from({ length: lines }, (_, place) => cycleOn(place))) };
  },
};

const SERVICE_OF: Record<Call, string> = {
  'queue message': 'msg',
  'checkpoint write': 'ckpt',
  'checkpoint read': 'ckpt',
  event: 'evt',
  'lock and unlock': 'lck',
};

interface Options {
  readonly call?: Call;
  readonly lines: readonly number[];
  readonly seconds: number;
  readonly warmUp?: number;
  readonly runs: number;
  readonly encrypted: boolean;
  readonly realTime: boolean;
  readonly redis: boolean;
}

/** Bindings that report each request. The calls of one tick that go as a batch are one request. */
function counting(bindings: LibraryBindings, sent: () => void): LibraryBindings {
  const connect: LibraryBindings['connect'] = async (service) => {
    const connection = await bindings.connect(service);
    const [send, sendEntry] = [connection.send.bind(connection), connection.sendEntry!.bind(connection)];
    let isBatchOpen = false;
    const closeBatch = (): void => {
      isBatchOpen = false;
      sent();
    };
    connection.send = (message) => {
      send(message);
      sent();
    };
    connection.sendEntry = (parts) => {
      if (!sendEntry(parts)) return false;
      if (!isBatchOpen) process.nextTick(closeBatch);
      return (isBatchOpen = true);
    };
    return connection;
  };
  return { ...bindings, connect };
}

/** The first number of lines gets the warm-up. The later ones find most of their code compiled. */
function warmUpOf(place: number, { seconds, warmUp = seconds }: Options): number {
  return place === 0 ? warmUp : Math.min(warmUp, 2 * seconds);
}

async function* onChorale(call: Call, options: Options): AsyncIterable<object> {
  const ring = await LoopbackRing.of([`chorale/${SERVICE_OF[call]}`], options);
  try {
    let requests = 0;
    const on: On = (node) => counting(daemonBindings({ path: ring.path(node) }), () => requests++);
    const all = (await services[SERVICE_OF[call]]!(on, Math.max(...options.lines)))[call]!;
    // The first dump connects, and compiles its code.
    await ring.traffic();
    for (const [place, lines] of options.lines.entries()) {
      const each = all.slice(0, lines);
      await rateOfLines(ring, each, warmUpOf(place, options));
      const before = { requests, ...(await ring.traffic()), wakeups: ring.wakeups };
      const { count, ...rate } = await rateOfLines(ring, each, options.seconds);
      const after = { requests, wakeups: ring.wakeups, ...(await ring.traffic()) };
      const perCall = (what: keyof typeof after): number => ratio(after[what] - before[what], count);
      const counts = { requests: perCall('requests'), ringMessages: perCall('messages'), packets: perCall('packets') };
      yield { lines, ...rate, wakeups: perCall('wakeups'), ...counts };
    }
  } finally {
    await ring.close();
  }
}

async function* onRedis(call: Call, options: Options): AsyncIterable<object> {
  const redis = await ReplicatedRedis.start();
  try {
    const all = await redis.operations(call, Math.max(...options.lines), data);
    for (const [place, lines] of options.lines.entries()) {
      await rateOfLines(redis, all.slice(0, lines), warmUpOf(place, options));
      const { perSecond, cpuMicroseconds } = await rateOfLines(redis, all.slice(0, lines), options.seconds);
      yield { lines, perSecond, cpuMicroseconds };
    }
  } finally {
    await redis.close();
  }
}

const command = benchCommand('ais-costs', 'Measure the cost of calls to the SA Forum services.')
  .addOption(new Option('--call <name>', 'measure only this call').choices(CALLS))
  .option('--lines <n,...>', 'concurrent calls', numbers, [32])
  .option('--warm-up <s>', 'how long the calls run before they are measured (default: --seconds)', wholeNumber(0, 600))
  .option('--encrypted', 'on knet with aes256 and sha256, not on udpu', false)
  .option('--real-time', 'run the daemons at their default priority, as root', false)
  .addOption(new Option('--redis', 'do the same work on Redis').default(false).conflicts(['encrypted', 'realTime']))
  .action(async (options: Options) => {
    for (const call of options.call === undefined ? CALLS : [options.call]) {
      for (let run = 1; run <= options.runs; run++) {
        for await (const measured of (options.redis ? onRedis : onChorale)(call, options))
          console.log(JSON.stringify({ bench: 'ais-costs', run, call, ...measured }));
      }
    }
    await flushAndExit();
  });
command.parseAsync().catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});

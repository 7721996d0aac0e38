/**
 * Measures the cost of one typical call of each SA Forum service in requests, ring messages, CPU time and wake-ups, with concurrent
 * calls on three loopback daemons. Prints one JSON line per call and run. See README.md.
 */
import { B_01_01, SA_TIME_END, daemonBindings } from 'chorale/sdk';
import type { LibraryBindings } from 'chorale/sdk';
import { CkptLibrary, CreationFlags, OpenFlags as CheckpointFlags, SA_CKPT_DEFAULT_SECTION_ID } from 'chorale/ckpt';
import { ChannelOpenFlags, EvtLibrary } from 'chorale/evt';
import { LckLibrary, LockMode, LockStatus, ResourceOpenFlags } from 'chorale/lck';
import { MsgLibrary, OpenFlags } from 'chorale/msg';
import { Option } from 'commander';
import { flushAndExit } from '../core/platform/process-end.js';
import { benchCommand, numbers, ratio } from './ais/command.js';
import { CALLS } from './ais/least-costs.js';
import type { Call } from './ais/least-costs.js';
import { LoopbackRing } from './ais/loopback.js';
import { rateOfLines } from './ais/measure.js';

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
    const section = { sectionId: SA_CKPT_DEFAULT_SECTION_ID };
    return {
      'checkpoint write': same(lines, () => checkpoint.write([{ ...section, dataBuffer: data }])),
      'checkpoint read': same(lines, () => checkpoint.read([section])),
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
}

/** Bindings that report each request. */
function counting(bindings: LibraryBindings, sent: () => void): LibraryBindings {
  const connect: LibraryBindings['connect'] = async (service) => {
    const connection = await bindings.connect(service);
    const send = connection.send.bind(connection);
    connection.send = (message) => {
      send(message);
      sent();
    };
    return connection;
  };
  return { ...bindings, connect };
}

/** Measures on a fresh ring, after a warm-up. */
async function measure(call: Call, lines: number, options: Options): Promise<object> {
  const { seconds, warmUp = seconds, encrypted } = options;
  const ring = await LoopbackRing.of(`chorale/${SERVICE_OF[call]}`, encrypted);
  try {
    let requests = 0;
    const on: On = (node) => counting(daemonBindings({ path: ring.path(node) }), () => requests++);
    const each = (await services[SERVICE_OF[call]]!(on, lines))[call]!;
    await ring.messagesSent();
    await rateOfLines(ring, each, warmUp);
    const before = { requests, ringMessages: await ring.messagesSent(), wakeups: ring.wakeups };
    const { count, ...rate } = await rateOfLines(ring, each, seconds);
    return {
      ...rate,
      wakeups: ratio(ring.wakeups - before.wakeups, count),
      requests: ratio(requests - before.requests, count),
      ringMessages: ratio((await ring.messagesSent()) - before.ringMessages, count),
    };
  } finally {
    await ring.close();
  }
}

const command = benchCommand('ais-costs', 'Measure the cost of calls to the SA Forum services.')
  .addOption(new Option('--call <name>', 'measure only this call').choices(CALLS))
  .option('--lines <n,...>', 'concurrent calls', numbers, [32])
  .option('--warm-up <s>', 'how long the calls run before each measurement (default: --seconds)', Number)
  .option('--encrypted', 'on knet with aes256 and sha256, not on udpu', false)
  .action(async (options: Options) => {
    for (const call of options.call === undefined ? CALLS : [options.call]) {
      for (let run = 1; run <= options.runs; run++) {
        for (const lines of options.lines) {
          console.log(
            JSON.stringify({ bench: 'ais-costs', run, call, lines, ...(await measure(call, lines, options)) }),
          );
        }
      }
    }
    await flushAndExit();
  });
command.parseAsync().catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});

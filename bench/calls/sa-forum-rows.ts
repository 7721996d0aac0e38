import { A_01_01, B_01_01, SA_TIME_END, SA_TIME_ONE_HOUR, daemonBindings, type LibraryBindings } from 'chorale/sdk';
import { CkptLibrary, CreationFlags, OpenFlags as CheckpointFlags } from 'chorale/ckpt';
import { ClmLibrary, SA_CLM_LOCAL_NODE_ID } from 'chorale/clm';
import { ChannelOpenFlags, EvtLibrary } from 'chorale/evt';
import { LckLibrary, LockMode, ResourceOpenFlags } from 'chorale/lck';
import { MsgLibrary, OpenFlags } from 'chorale/msg';
import { TimeType, TmrLibrary } from 'chorale/tmr';
import { KIB, MIB, callersOf, timeCallers, type Call, type Row } from './row.js';

/** A section has no limit of its own. */
const SECTION = { maxBytes: 8 * MIB };

export const SA_FORUM_LIMITS: Readonly<Record<string, { maxBytes: number }>> = {
  'checkpoint write': SECTION,
  'checkpoint read': SECTION,
  'section, created and deleted': SECTION,
  'queue message': { maxBytes: 512 * KIB },
  event: { maxBytes: 64 * KIB },
};

/** The callers share one library handle, as the tasks of a program do. The `receiver` is on another node. */
function row<Handle extends { finalize(): unknown }>(
  call: string,
  initialize: (bindings: LibraryBindings) => Promise<Handle>,
  prepare: (handle: Handle, name: string, data: Uint8Array, receiver: Handle) => Call | Promise<Call>,
): Row {
  return {
    via: 'TypeScript',
    call,
    ...SA_FORUM_LIMITS[call],
    async time(ring, load) {
      const handle = await initialize(daemonBindings({ path: ring.path(2) }));
      const receiver = await initialize(daemonBindings({ path: ring.path(3) }));
      const data = new Uint8Array(load.bytes);
      try {
        return await timeCallers(await callersOf(load, (name) => prepare(handle, name, data, receiver)), load);
      } finally {
        await handle.finalize();
        await receiver.finalize();
      }
    },
  };
}

const ckpt = (bindings: LibraryBindings) => new CkptLibrary(bindings).initialize({}, B_01_01);

async function checkpointWith(handle: Awaited<ReturnType<typeof ckpt>>, name: string, data: Uint8Array) {
  const limits = { checkpointSize: 2 * data.length, maxSections: 2, maxSectionSize: data.length, maxSectionIdSize: 1 };
  const attributes = { creationFlags: CreationFlags.WR_ALL_REPLICAS, retentionDuration: 0n, ...limits };
  const { READ, WRITE, CREATE } = CheckpointFlags;
  const checkpoint = await handle.checkpointOpen(name, attributes, READ | WRITE | CREATE, SA_TIME_END);
  await checkpoint.sectionCreate({ sectionId: 'a', expirationTime: SA_TIME_END }, data);
  return checkpoint;
}

/** By subscription id. */
const deliveries: (() => void)[] = [];

export const SA_FORUM_ROWS: readonly Row[] = [
  row('checkpoint write', ckpt, async (handle, name, data) => {
    const checkpoint = await checkpointWith(handle, name, data);
    return () => checkpoint.write([{ sectionId: 'a', dataBuffer: data }]);
  }),
  row('checkpoint read', ckpt, async (handle, name, data) => {
    const checkpoint = await checkpointWith(handle, name, data);
    return () => checkpoint.read([{ sectionId: 'a' }]);
  }),
  row('section, created and deleted', ckpt, async (handle, name, data) => {
    const checkpoint = await checkpointWith(handle, name, data);
    return async () => {
      await checkpoint.sectionCreate({ sectionId: 'b', expirationTime: SA_TIME_END }, data);
      await checkpoint.sectionDelete('b');
    };
  }),
  row(
    'queue message',
    (bindings) => new MsgLibrary(bindings).initialize({}, B_01_01),
    async (handle, name, data, receiver) => {
      const attributes = { creationFlags: 0, size: Array<number>(4).fill(2 * data.length), retentionTime: 0n };
      const queue = await receiver.queueOpen(name, attributes, OpenFlags.CREATE, SA_TIME_END);
      return async () => {
        await handle.messageSend(name, { data }, SA_TIME_END);
        await queue.messageGet(SA_TIME_END);
      };
    },
  ),
  row(
    'event',
    (bindings) =>
      new EvtLibrary(bindings).initialize(
        {
          eventDeliver(id, event) {
            event?.free();
            deliveries[id]!();
          },
        },
        B_01_01,
        { dispatch: 'automatic' },
      ),
    async (handle, name, data, receiver) => {
      const { PUBLISHER, SUBSCRIBER, CREATE } = ChannelOpenFlags;
      const channel = await handle.channelOpen(name, PUBLISHER | CREATE, SA_TIME_END);
      const subscribed = await receiver.channelOpen(name, SUBSCRIBER, SA_TIME_END);
      const id = deliveries.length++;
      await subscribed.eventSubscribe([], id);
      const event = channel.eventAllocate();
      return () => Promise.all([new Promise<void>((resolve) => (deliveries[id] = resolve)), event.publish(data)]);
    },
  ),
  row(
    'LCK lock and unlock',
    (bindings) => new LckLibrary(bindings).initialize({}, B_01_01),
    async (handle, name) => {
      const resource = await handle.resourceOpen(name, ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END);
      return async () =>
        handle.resourceUnlock((await resource.lock(LockMode.EX, 0, 0n, SA_TIME_END)).lockId, SA_TIME_END);
    },
  ),
  row(
    'CLM node',
    (bindings) => new ClmLibrary(bindings).initialize({}, B_01_01),
    (handle) => () => handle.clusterNodeGet(SA_CLM_LOCAL_NODE_ID, SA_TIME_END),
  ),
  row(
    '1000 timers, started and cancelled',
    (bindings) => new TmrLibrary(bindings).initialize({ timerExpired: () => undefined }, A_01_01),
    (handle) => async () => {
      const hour = {
        type: TimeType.DURATION,
        initialExpirationTime: SA_TIME_ONE_HOUR,
        timerPeriodDuration: 0n,
      } as const;
      const timers = Array.from({ length: 1000 }, () => handle.timerStart(hour, undefined));
      for (const { timerId } of timers) handle.timerCancel(timerId);
    },
  ),
];

import { B_01_01, SA_TIME_END, SA_TIME_ONE_SECOND, daemonBindings } from 'chorale/sdk';
import { openCmap } from '../../../../core/services/cmap/client/index.js';
import { CkptLibrary, CreationFlags, OpenFlags } from '../../../../plugins/ckpt/index.js';
import { ChannelOpenFlags, EvtLibrary } from '../../../../plugins/evt/index.js';
import { LckLibrary, LockMode, ResourceOpenFlags } from '../../../../plugins/lck/index.js';
import { CreationFlags as QueueFlags, MsgLibrary, OpenFlags as QueueOpenFlags } from '../../../../plugins/msg/index.js';

/** The clients that have created a state. */
export interface Clients {
  /** Makes a small change on the first daemon. */
  change(): Promise<unknown>;
  disconnect(): Promise<unknown>;
}

/** A large state of one service. */
export interface LargeState {
  readonly name: string;
  /** The service that transfers it in the background; undefined: it is transferred within synchronization. */
  readonly service?: string;
  /**
   * The most bytes that all nodes may send at a merge of unchanged sides; running timers are always sent. Undefined: a partition
   * changes the whole state.
   */
  readonly maxMergeBytes?: number;
  /** Creates it through the sockets of two daemons, whose clients stay connected. */
  fill(one: string, other: string): Promise<Clients>;
}

const MB = 1_000_000;
const HOUR = 3600n * SA_TIME_ONE_SECOND;
const CREATE = OpenFlags.CREATE | OpenFlags.READ | OpenFlags.WRITE;

/** Calls `create` for each number below `count`, several at a time. */
export async function times(count: number, create: (number: number) => Promise<unknown>, atOnce = 100): Promise<void> {
  const numbers = Array.from({ length: count }, (_, number) => number).values();
  await Promise.all(
    Array.from({ length: atOnce }, async () => {
      for (const number of numbers) await create(number);
    }),
  );
}

function checkpoints(count: number, sections: number, bytes: number): LargeState['fill'] {
  return async (path) => {
    const ckpt = await new CkptLibrary(daemonBindings({ path })).initialize({}, B_01_01);
    const attributes = {
      creationFlags: CreationFlags.WR_ALL_REPLICAS,
      checkpointSize: sections * bytes,
      retentionDuration: HOUR,
      maxSections: sections + 1,
      maxSectionSize: bytes,
      maxSectionIdSize: 10,
    };
    await times(count, async (number) => {
      const checkpoint = await ckpt.checkpointOpen(`checkpoint ${number}`, attributes, CREATE, SA_TIME_END);
      const create = (id: number) => checkpoint.sectionCreate({ sectionId: `${id}` }, new Uint8Array(bytes).fill(id));
      await times(sections, create, 1);
      if (count > 1) await checkpoint.close();
    });
    return {
      async change() {
        const checkpoint = await ckpt.checkpointOpen('checkpoint 0', attributes, CREATE, SA_TIME_END);
        await checkpoint.write([{ sectionId: '0', dataBuffer: 'changed' }]);
      },
      disconnect: () => ckpt.finalize(),
    };
  };
}

export const LARGE_STATES: readonly LargeState[] = [
  {
    name: 'a cluster map of 4990 keys and 4 MB',
    maxMergeBytes: MB,
    async fill(path) {
      const cmap = await openCmap({ path });
      await times(4990, (number) => cmap.set(`cluster.key.${number}`, 'string', 'x'.repeat(780)));
      return {
        change: () => cmap.set('cluster.key.0', 'string', 'changed'),
        disconnect: () => Promise.resolve(cmap.close()),
      };
    },
  },
  { name: '9000 checkpoints', service: 'ckpt', maxMergeBytes: 3 * MB, fill: checkpoints(9000, 1, 1000) },
  { name: 'a checkpoint of 100 MB', service: 'ckpt', maxMergeBytes: MB, fill: checkpoints(1, 100, MB) },
  {
    name: '60,000 queue messages',
    service: 'msg',
    maxMergeBytes: MB,
    async fill(path) {
      const msg = await new MsgLibrary(daemonBindings({ path })).initialize({}, B_01_01);
      const attributes = { creationFlags: QueueFlags.PERSISTENT, size: [0, 10 * MB, 0, 0], retentionTime: 0n };
      await msg.queueOpen('jobs', attributes, QueueOpenFlags.CREATE, SA_TIME_END);
      const send = () => msg.messageSend('jobs', { priority: 1, data: new Uint8Array(100) }, SA_TIME_END);
      await times(60_000, send);
      return { change: send, disconnect: () => msg.finalize() };
    },
  },
  {
    name: '9000 retained events',
    service: 'evt',
    maxMergeBytes: 3 * MB,
    async fill(path) {
      const evt = await new EvtLibrary(daemonBindings({ path })).initialize({}, B_01_01);
      const channel = await evt.channelOpen('news', ChannelOpenFlags.PUBLISHER | ChannelOpenFlags.CREATE, SA_TIME_END);
      const event = channel.eventAllocate();
      event.attributesSet({ patterns: [], priority: 1, retentionTime: HOUR, publisherName: 'test' });
      const publish = () => event.publish(new Uint8Array(1000));
      await times(9000, publish);
      return { change: publish, disconnect: () => evt.finalize() };
    },
  },
  {
    name: '20,000 locks',
    service: 'lck',
    async fill(...paths) {
      const holders = await Promise.all(
        paths.map((path) => new LckLibrary(daemonBindings({ path })).initialize({}, B_01_01)),
      );
      await times(20_000, async (number) => {
        const holder = holders[number % holders.length]!;
        const resource = await holder.resourceOpen(
          `resource ${number}`,
          ResourceOpenFlags.RESOURCE_CREATE,
          SA_TIME_END,
        );
        await resource.lock(LockMode.EX, 0, 0n, SA_TIME_END);
      });
      return {
        // It conflicts with a lock of the other side.
        change: async () => {
          const resource = await holders[0]!.resourceOpen('resource 1', ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END);
          await resource.lock(LockMode.EX, 0, 0n, SA_TIME_END);
        },
        disconnect: () => Promise.allSettled(holders.map((holder) => holder.finalize())),
      };
    },
  },
];

import { B_01_01, SA_TIME_END as END, SaError, type LibraryOptions } from '../../../core/sdk/index.js';
import { CkptLibrary } from '../../../plugins/ckpt/index.js';
import { EvtLibrary } from '../../../plugins/evt/index.js';
import { LckLibrary, LockMode, LockStatus } from '../../../plugins/lck/index.js';
import { CreationFlags, MsgLibrary, OpenFlags } from '../../../plugins/msg/index.js';
import { range } from '../../support/effort.js';

/** Adds a service's smallest items, spread over so many containers that only the total limits them. */
export interface Filler {
  add(index: number): Promise<unknown>;
  /** Removes the item that `add` has returned, or another one of its container. */
  remove(index: number, item: unknown): Promise<unknown>;
}

const NOTHING = new Uint8Array(0);

async function containers<T>(count: number, open: (name: string) => Promise<T>): Promise<(index: number) => T> {
  const all = await Promise.all(range(0, count).map((at) => open(`${at}`)));
  return (index) => all[index % count]!;
}

export const FILLERS = {
  async ckpt(options: LibraryOptions, count: number): Promise<Filler> {
    const ckpt = await new CkptLibrary(options).initialize({}, B_01_01);
    const sizes = { checkpointSize: 0, maxSections: 2 ** 31, maxSectionSize: 1, maxSectionIdSize: 8 };
    const attributes = { creationFlags: 1, retentionDuration: END, ...sizes };
    const at = await containers(count, (name) => ckpt.checkpointOpen(name, attributes, 7, END));
    const idOf = (index: number): string => index.toString(36).padStart(4, '0');
    return {
      add: (index) => at(index).sectionCreate({ sectionId: idOf(index) }, NOTHING),
      remove: (index) => at(index).sectionDelete(idOf(index)),
    };
  },

  async evt(options: LibraryOptions, count: number): Promise<Filler> {
    const evt = await new EvtLibrary(options).initialize({}, B_01_01);
    const at = await containers(count, async (name) => {
      const channel = await evt.channelOpen(name, 7, END);
      const event = channel.eventAllocate();
      event.attributesSet({ patterns: [], priority: 0, retentionTime: END, publisherName: '' });
      return { channel, event };
    });
    return {
      add: (index) => at(index).event.publish(NOTHING),
      remove: (index, id) => at(index).channel.eventRetentionTimeClear(id as bigint),
    };
  },

  async lck(options: LibraryOptions, count: number): Promise<Filler> {
    const lck = await new LckLibrary(options).initialize({}, B_01_01);
    const at = await containers(count, (name) => lck.resourceOpen(name, 1, END));
    return {
      async add(index) {
        const { lockId, lockStatus } = await at(index).lock(LockMode.PR, 0, 0n, END);
        if (lockStatus !== LockStatus.NO_MORE) return lockId;
        // A status has no cause, but the refusal of a new resource has.
        await lck.resourceOpen('one more', 1, END);
        throw new Error('a lock is refused, and a resource is not');
      },
      remove: (_index, id) => lck.resourceUnlock(id as bigint, END),
    };
  },

  async msg(options: LibraryOptions, count: number): Promise<Filler> {
    const msg = await new MsgLibrary(options).initialize({}, B_01_01);
    const attributes = { creationFlags: CreationFlags.PERSISTENT, size: [1, 1, 1, 1], retentionTime: 0n };
    const open = (name: string) => msg.queueOpen(name, attributes, OpenFlags.CREATE, END);
    await containers(count, async (name) => (await open(name)).close());
    return {
      add: (index) => msg.messageSend(`${index % count}`, { data: NOTHING }, END),
      async remove(index) {
        const queue = await open(`${index % count}`);
        await queue.messageGet(0n);
        await queue.close();
      },
    };
  },
};

/** Adds items with the indexes from `first`, until the service refuses one or has accepted `most`. */
export async function fill(filler: Filler, first: number, most: number): Promise<{ count: number; refusal: string }> {
  const result = { count: 0, refusal: '' };
  let next = first;
  const addAll = async (): Promise<void> => {
    try {
      for (; next < first + most; result.count++) await filler.add(next++);
    } catch (error) {
      if (!(error instanceof SaError)) throw error;
      result.refusal = error.message;
    }
  };
  await Promise.all(range(0, 256).map(addAll));
  return result;
}

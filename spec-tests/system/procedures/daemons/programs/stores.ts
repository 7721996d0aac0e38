import { randomUUID } from 'node:crypto';
import type { Cluster } from 'chorale';
import { CreationFlags, MsgLibrary, OpenFlags } from 'chorale/msg';
import { B_01_01 } from 'chorale/sdk/library';
import { HOST, HOUR_NS, openCheckpoint, openCkpt } from './common.js';
import ledger from './service.js';

/** Entries are only added, so a later write cannot hide the loss of an earlier one. */
export interface Store {
  add(): Promise<unknown>;
  count(host: number): Promise<number>;
}

/** It ends with its daemon. */
export interface MemoryStore extends Store {
  close(): Promise<unknown>;
}

export function durableStores(cluster: Cluster): Record<'map' | 'queue' | 'service', Store> {
  const service = cluster.service(ledger);
  let next = 0;
  return {
    map: {
      add: () => cluster.map.set(`entry/${HOST}/${next++}`, 0),
      count: async (host) => (await cluster.map.list(`entry/${host}/`)).length,
    },
    queue: {
      add: () => cluster.queue(`n${HOST}`).add(0),
      count: async (host) => (await cluster.queue(`n${host}`).stats()).ready,
    },
    service: { add: () => service.add(HOST), count: (host) => service.count(host) },
  };
}

export async function checkpointStore(): Promise<MemoryStore> {
  const ckpt = await openCkpt();
  const opened: ReturnType<typeof openCheckpoint>[] = [];
  const checkpointOf = (host: number) => (opened[host] ??= openCheckpoint(ckpt, `n${host}`));
  return {
    add: async () => (await checkpointOf(HOST)).sectionCreate({ sectionId: randomUUID() }, Uint8Array.of(0)),
    count: async (host) => (await (await checkpointOf(host)).statusGet()).numberOfSections,
    close: () => ckpt.finalize(),
  };
}

export async function messageStore(): Promise<MemoryStore> {
  const msg = await new MsgLibrary().initialize({}, B_01_01);
  const attributes = { creationFlags: CreationFlags.PERSISTENT, size: [65536, 0, 0, 0], retentionTime: 0n };
  let opened: Promise<unknown> | undefined;
  return {
    async add() {
      await (opened ??= msg.queueOpen(`n${HOST}`, attributes, OpenFlags.CREATE, HOUR_NS));
      await msg.messageSend(`n${HOST}`, { priority: 0, data: Uint8Array.of(0) }, HOUR_NS);
    },
    count: (host) =>
      msg.queueStatusGet(`n${host}`).then(
        ({ usage }) => usage[0]!.numberOfMessages,
        (error: Error) => (String(error).includes('NOT_EXIST') ? 0 : Promise.reject(error)),
      ),
    close: () => msg.finalize(),
  };
}

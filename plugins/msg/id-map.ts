import type { MessageId } from './messages.proto.js';

/** Consecutive calls of a sender share a table of at most 2^this entries. */
const TABLE_BITS = 12;

/** A number for each message id. It holds a million without a string for each, and without one table that V8 enlarges in one step. */
export class IdMap {
  private readonly owners = new Map<string, Map<number, Map<number, number>>>();

  get({ owner, call }: MessageId): number | undefined {
    return this.owners
      .get(owner)
      ?.get(call >>> TABLE_BITS)
      ?.get(call);
  }

  has(id: MessageId): boolean {
    return this.get(id) !== undefined;
  }

  set({ owner, call }: MessageId, value: number): void {
    tableOf(tableOf(this.owners, owner), call >>> TABLE_BITS).set(call, value);
  }

  delete({ owner, call }: MessageId): boolean {
    const table = this.owners.get(owner)?.get(call >>> TABLE_BITS);
    return table?.delete(call) === true;
  }
}

function tableOf<K, V>(tables: Map<K, Map<number, V>>, key: K): Map<number, V> {
  let table = tables.get(key);
  if (table === undefined) tables.set(key, (table = new Map<number, V>()));
  return table;
}

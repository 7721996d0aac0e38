import type { MessageRecord } from './messages.proto.js';

type Id = Pick<MessageRecord, 'owner' | 'era' | 'call'>;

/** Consecutive calls of a sender share a table of at most 2^this entries. */
const TABLE_BITS = 12;

/** A number for each message id. It holds a million without a string for each, and without one table that V8 enlarges in one step. */
export class IdMap {
  private readonly owners = new Map<string, Map<number, Map<number, number>>>();

  constructor(private readonly usesEras: boolean) {}

  get({ owner, era, call }: Id): number | undefined {
    return this.owners.get(owner)?.get(this.tableNumber(call, era))?.get(call);
  }

  has(id: Id): boolean {
    return this.get(id) !== undefined;
  }

  set({ owner, era, call }: Id, value: number): void {
    tableOf(tableOf(this.owners, owner), this.tableNumber(call, era)).set(call, value);
  }

  delete({ owner, era, call }: Id): boolean {
    const table = this.owners.get(owner)?.get(this.tableNumber(call, era));
    return table?.delete(call) === true;
  }

  private tableNumber(call: number, era = 0): number {
    return (this.usesEras ? era * 2 ** (32 - TABLE_BITS) : 0) + (call >>> TABLE_BITS);
  }
}

function tableOf<K, V>(tables: Map<K, Map<number, V>>, key: K): Map<number, V> {
  let table = tables.get(key);
  if (table === undefined) tables.set(key, (table = new Map<number, V>()));
  return table;
}

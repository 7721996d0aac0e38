import type { Icmap } from '../../../services/cmap/icmap.js';
import { CONFIGURED_VALUE_LIMIT } from '../../../services/cmap/configuration.js';
import type { KeyChange } from '../link/entries.js';
import type { ValueType } from '../../../services/cmap/protocol.js';

/** Key prefixes that are read-only on a satellite, in addition to the default ones. */
const READ_ONLY = ['totem.', 'quorum.', 'runtime.', 'satellite.', 'satellites.'];

export interface RingNode {
  readonly nodeId: number;
  readonly name?: string;
  readonly addresses: readonly string[];
  readonly votes: number;
}

/** The satellite's copy of its parent's cmap keys. The keys remain while there is no parent. */
export class RingCopy {
  private readonly copied = new Set<string>();

  constructor(private readonly map: Icmap) {
    for (const prefix of READ_ONLY) map.markReadOnly(prefix, true);
  }

  /** With `isFull`, copied keys that are not in the list are deleted. */
  update(news: readonly KeyChange[], isFull: boolean): void {
    const gone = new Set(isFull ? this.copied : []);
    for (const { key, type, value } of news) {
      gone.delete(key);
      if (value === undefined) gone.add(key);
      else {
        this.map.set(key, { type: type as ValueType, bytes: value }, CONFIGURED_VALUE_LIMIT);
        this.copied.add(key);
      }
    }
    for (const key of gone) {
      this.map.delete(key);
      this.copied.delete(key);
    }
  }

  /** The ring's nodes, according to the copied nodelist. */
  get nodes(): RingNode[] {
    const { map } = this;
    return [...map.keys('nodelist.node.')].flatMap((key) => {
      const [, path] = /^(.*)\.nodeid$/.exec(key) ?? [];
      const nodeId = map.u32(key);
      if (path === undefined || nodeId === undefined) return [];
      const name = map.string(`${path}.name`);
      const addresses = [...map.keys(`${path}.ring`)].flatMap((one) => map.string(one) ?? []);
      const votes = map.u32(`${path}.quorum_votes`) ?? 1;
      return [{ nodeId, addresses, votes, ...(name !== undefined && { name }) }];
    });
  }
}

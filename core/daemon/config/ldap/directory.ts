import type { Client, Entry } from 'ldapts';
import type { ClusterElement } from '../cluster-conf/element.js';
import { takeDigest } from './digest.js';
import { attributesOf, entriesOfCluster } from './entries.js';
import { clusterOfEntries, type DirectoryEntry } from './tree.js';

/** Names of the cluster's entry, as used by export tools and in examples. */
export const ENTRIES = ['name=cluster', 'cn=cluster'];
/** The roots of a tree that is being stored, and of the one that it has replaced. */
const NEXT = 'cluster.next';
const PREVIOUS = 'cluster.previous';
/** The result codes of RFC 4511. */
export const SIZE_LIMIT_EXCEEDED = 4;
const NO_SUCH_OBJECT = 32;

export interface Found {
  readonly entries: readonly DirectoryEntry[];
  readonly referrals: readonly string[];
}

export const hasCode = (error: unknown, code: number): boolean => (error as { code?: unknown }).code === code;

/** The cluster's entries below `base`, over one connection. */
export class Directory {
  constructor(
    private readonly client: Client,
    private readonly base: string,
  ) {}

  /** Returns empty lists if the cluster's entry does not exist. */
  async cluster(scope: 'base' | 'sub'): Promise<Found> {
    for (const entry of ENTRIES) {
      const found = await this.ifPresent(`${entry},${this.base}`, scope);
      if (found !== undefined) return found;
    }
    return { entries: [], referrals: [] };
  }

  /** Builds the tree beside the one in use, and exchanges the two by renaming. A failure before that leaves the old one whole. */
  async replace(cluster: ClusterElement): Promise<void> {
    const [next, previous, inUse] = [NEXT, PREVIOUS, 'cluster'].map((name) => `name=${name},${this.base}`) as [
      string,
      string,
      string,
    ];
    await this.remove(next);
    for (const { dn, lines } of entriesOfCluster(cluster, this.base, NEXT))
      await this.client.add(dn, attributesOf(lines));
    if (takeDigest(clusterOfEntries((await this.subtree(next)).entries, String)) !== 'whole')
      throw new Error('the server returns another tree than was stored');
    const hasOld = (await this.ifPresent(inUse, 'base')) !== undefined;
    if (hasOld) {
      await this.remove(previous);
      await this.client.modifyDN(inUse, previous);
    }
    await this.client.modifyDN(next, inUse).catch(async (error: unknown) => {
      if (hasOld) await this.client.modifyDN(previous, inUse);
      throw error;
    });
    // The next replacement removes what remains.
    await this.remove(previous).catch(() => undefined);
  }

  private async remove(root: string): Promise<void> {
    const { entries = [] } = (await this.ifPresent(root, 'sub')) ?? {};
    for (const { dn } of entries.toSorted((a, b) => b.dn.length - a.dn.length)) await this.client.del(dn);
  }

  private async ifPresent(dn: string, scope: 'base' | 'sub'): Promise<Found | undefined> {
    try {
      return await (scope === 'sub' ? this.subtree(dn) : this.search(dn, scope));
    } catch (error) {
      if (hasCode(error, NO_SUCH_OBJECT)) return undefined;
      throw error;
    }
  }

  /** slapd's size limit counts all pages of a search together, so a larger tree is read branch by branch. */
  private async subtree(dn: string): Promise<Found> {
    try {
      return await this.search(dn, 'sub');
    } catch (error) {
      if (!hasCode(error, SIZE_LIMIT_EXCEEDED)) throw error;
    }
    const { entries: children, referrals } = await this.search(dn, 'one');
    const parts = [await this.search(dn, 'base'), { entries: [], referrals }];
    for (const child of children) parts.push(await this.subtree(child.dn));
    return { entries: parts.flatMap(({ entries }) => entries), referrals: parts.flatMap((part) => part.referrals) };
  }

  private async search(dn: string, scope: 'base' | 'one' | 'sub'): Promise<Found> {
    const found = await this.client.search(dn, { scope, paged: scope !== 'base' });
    return { entries: found.searchEntries.map(entryOf), referrals: found.searchReferences };
  }
}

function entryOf({ dn, ...attributes }: Entry): DirectoryEntry {
  const texts = Object.entries(attributes).map(([name, values]) => [name, [values].flat().map(String)] as const);
  return { dn, attributes: new Map(texts) };
}

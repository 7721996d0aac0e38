import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { printable } from '../../base/printable.js';
import { diskDirectoryOf } from '../../base/service-disk.js';
import { isLocked } from './lock.js';
import { isOfOtherCluster, nodeIdOf, ownerNameOf, readOwner, type Owner } from './owner.js';
import { inspectLog, type StoredLog } from './stored-log.js';

/** A node that is about to start. */
export interface Claimant {
  readonly directory: string;
  readonly owner: Owner;
  /** An `instance` is one of several daemons on its host. Only an embedded node cannot share its directory. */
  readonly kind: 'daemon' | 'instance' | 'satellite' | 'embedded';
  /** The ids in its nodelist. */
  readonly listed: readonly number[];
}

/** The steps that a node takes before it uses its directory. */
export interface Ownership {
  /** The id whose files it takes over, and the logs of that id that have been used. */
  readonly adopts?: { readonly nodeId: number; readonly logs: readonly StoredLog[] };
  /** The names of unused logs from another cluster, which would wait for that cluster's voters. */
  readonly obsolete?: readonly string[];
  readonly needsRecord: boolean;
  readonly warnings: readonly string[];
}

/** The directory has a state that this node may neither take nor ignore. The message has the remedies. */
export class ForeignState extends Error {
  override readonly name = 'ForeignState';
}

/** Decides whose state a directory has, without changing it. Rejects with ForeignState, or with the error of the file system. */
export async function ownershipOf(claimant: Claimant): Promise<Ownership> {
  return new Inspection(claimant, await readdir(claimant.directory)).decide();
}

class Inspection {
  private readonly warnings = new Set<string>();

  constructor(
    private readonly claimant: Claimant,
    private readonly names: readonly string[],
  ) {}

  async decide(): Promise<Ownership> {
    const { owner, kind } = this.claimant;
    const recorded = this.recordOf(owner.nodeId);
    const needsRecord = JSON.stringify(recorded) !== JSON.stringify(owner);
    // A satellite has no durable state, and leaves that of a ring node as it is.
    if (kind === 'satellite')
      return { needsRecord: needsRecord && this.logsOf(owner.nodeId).length === 0, warnings: [] };
    if (recorded !== undefined && (recorded.cluster !== owner.cluster || recorded.name !== owner.name))
      await this.checkRenaming(recorded);
    const adopts = await this.formerState(recorded?.formerId);
    const isReused =
      recorded !== undefined && isOfOtherCluster(recorded, owner) && (await this.usedLogsOf(owner.nodeId)).length === 0;
    return {
      ...(adopts && { adopts }),
      ...(isReused && { obsolete: this.logsOf(owner.nodeId) }),
      needsRecord,
      warnings: [...this.warnings],
    };
  }

  /** The log names its voters by id, so the names of a node and of a whole cluster may change. */
  private async checkRenaming(recorded: Owner): Promise<void> {
    const { directory, owner, listed } = this.claimant;
    const logs = (await this.usedLogsOf(owner.nodeId)).filter(({ isRestored }) => !isRestored);
    if (logs.length === 0) return;
    const hasSameNodes = logs.every(({ voters }) => {
      const { nodes = [], unanimous = false } = voters.at(-1) ?? {};
      return (
        listed.length === 0 ||
        (nodes.every((node) => listed.includes(node)) && (unanimous || nodes.length === listed.length))
      );
    });
    const isSameCluster =
      recorded.cluster === owner.cluster || (hasSameNodes && (recorded.name === owner.name || listed.length === 1));
    if (isSameCluster) return this.noteAdoption(owner.nodeId);
    throw new ForeignState(
      `${this.mismatch(owner.nodeId)}. If this is the wrong directory or cluster_name, correct it. If it is the same cluster under a new ` +
        `name, remove ${join(directory, ownerNameOf(owner.nodeId))}. To start without that state, move ${this.pattern(owner.nodeId)} elsewhere`,
    );
  }

  /** @param unfinished the id of an adoption that was interrupted */
  private async formerState(unfinished: number | undefined): Promise<Ownership['adopts']> {
    const { owner } = this.claimant;
    const found = [];
    for (const nodeId of new Set(this.names.flatMap((name) => nodeIdOf(name) ?? []))) {
      if (nodeId === owner.nodeId) continue;
      if (nodeId === unfinished) return { nodeId, logs: await this.usedLogsOf(nodeId) };
      if (this.logsOf(nodeId).length === 0 || (await this.isNeighbour(nodeId))) continue;
      const logs = await this.usedLogsOf(nodeId);
      if (logs.length > 0) found.push({ nodeId, logs });
    }
    const [former] = found;
    if (former === undefined) return undefined;
    if ((await this.usedLogsOf(owner.nodeId)).length > 0) {
      for (const { nodeId } of found) {
        this.warnings.add(
          `${describe(owner)} uses its own state, not that of ${this.describe(nodeId)} beside it: if no node needs ${this.pattern(nodeId)}, move it elsewhere`,
        );
      }
      return undefined;
    }
    if (found.length > 1) throw this.ambiguity(found.map(({ nodeId }) => nodeId));
    const obstacle = await this.obstacle(former.nodeId, former.logs);
    if (obstacle !== undefined) throw this.refusal(former.nodeId, obstacle);
    this.noteAdoption(former.nodeId);
    return former;
  }

  /** Whether another daemon shares the directory with this one. A stopped one holds no lock. */
  private async isNeighbour(nodeId: number): Promise<boolean> {
    const { directory, owner, kind, listed } = this.claimant;
    if (kind === 'embedded') return false;
    const isOtherNode = listed.includes(nodeId) || this.recordOf(nodeId)?.cluster !== owner.cluster;
    const hasRunHere = this.names.some((name) => nodeIdOf(name) === owner.nodeId);
    return isOtherNode && (hasRunHere || isLocked(directory, nodeId));
  }

  /** A state can change its id only if no other node counts on the old one. */
  private async obstacle(nodeId: number, logs: readonly StoredLog[]): Promise<string | undefined> {
    const { directory, owner, kind, listed } = this.claimant;
    const recorded = this.recordOf(nodeId);
    if (await isLocked(directory, nodeId)) return 'that node is running';
    if (listed.includes(nodeId)) return 'that node is still in the configuration';
    if (recorded !== undefined && recorded.cluster !== owner.cluster) return 'it belongs to another cluster';
    if (recorded === undefined && kind === 'instance') return 'it may belong to another instance on this host';
    for (const { problem, isRestored, voters } of logs) {
      if (problem !== undefined) return `it cannot be read (${problem}): check its permissions and its disk first`;
      const wasAlone = voters.every(
        ({ nodes, votes, total, unanimous }) =>
          !unanimous && nodes.length === 1 && nodes[0] === nodeId && votes[0] === total,
      );
      if (!wasAlone && !isRestored) return 'the other nodes of its cluster know it by that id';
    }
    return undefined;
  }

  private refusal(nodeId: number, obstacle: string): ForeignState {
    const { directory, owner, kind } = this.claimant;
    const oldId = kind === 'embedded' ? `{ id: ${nodeId}, address } in "nodes"` : `"nodeid: ${nodeId}" in the nodelist`;
    return new ForeignState(
      `${this.mismatch(nodeId)}. It cannot take over that state, because ${obstacle}. If this is the same node, give it its old id on ` +
        `all nodes: ${oldId}. If it is another one, give it a state directory of its own, or move ${this.pattern(nodeId)} elsewhere. ` +
        `To carry the state into a new cluster, run "chorale backup --state-dir ${directory} --node ${nodeId} FILE" once, and ` +
        `restore that file on every node, here with "chorale restore --replace --state-dir ${directory} --node ${owner.nodeId} FILE"`,
    );
  }

  /** A restore under a new id leaves the old state in place, and the remedies for that one would lose all later changes. */
  private ambiguity(nodeIds: readonly number[]): ForeignState {
    const { directory, owner } = this.claimant;
    const states = nodeIds.map((nodeId) => `${this.describe(nodeId)} in ${this.pattern(nodeId)}`);
    return new ForeignState(
      `the state directory ${directory} has the states of ${states.join(' and ')}, but this is ${describe(owner)}. If it is none of ` +
        'them, give it a state directory of its own. Otherwise keep the state that it used last, move the others elsewhere, and start it again',
    );
  }

  private noteAdoption(nodeId: number): void {
    const { directory, owner } = this.claimant;
    this.warnings.add(`${describe(owner)} takes over the state of ${this.describe(nodeId)} in ${directory}`);
  }

  private mismatch(nodeId: number): string {
    const { directory, owner } = this.claimant;
    return `the state directory ${directory} has the state of ${this.describe(nodeId)}, but this is ${describe(owner)}`;
  }

  private describe(nodeId: number): string {
    const recorded = this.recordOf(nodeId);
    return recorded === undefined ? `node ${nodeId}` : describe(recorded);
  }

  private pattern(nodeId: number): string {
    return join(this.claimant.directory, diskDirectoryOf('*', nodeId));
  }

  private recordOf(nodeId: number): Owner | undefined {
    const { directory } = this.claimant;
    const recorded = readOwner(directory, nodeId);
    if (recorded !== 'damaged') return recorded;
    const path = join(directory, ownerNameOf(nodeId));
    this.warnings.add(
      `${path} is damaged, so the cluster and the name of node ${nodeId} are not checked at this start`,
    );
    return undefined;
  }

  private logsOf(nodeId: number): string[] {
    return this.names.filter((name) => name.endsWith(diskDirectoryOf('', nodeId)));
  }

  private async usedLogsOf(nodeId: number): Promise<StoredLog[]> {
    const logs = await Promise.all(this.logsOf(nodeId).map((name) => inspectLog(join(this.claimant.directory, name))));
    return logs.filter(({ isUsed }) => isUsed);
  }
}

function describe({ nodeId, name, cluster }: Owner): string {
  return printable(`node ${nodeId}${name && ` (${name})`}${cluster && ` of cluster "${cluster}"`}`);
}

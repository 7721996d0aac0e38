import type { Fencing } from 'chorale/sdk/engine';
import type { Cluster } from '../model/cluster.js';
import { nodesIn, type Flags, type ServiceRecord } from '../model/state.js';

const UNSET: Flags[string] = [0, 0];

const entryOf = ({ state }: Cluster, key: string): Flags[string] => state.flags[key] ?? UNSET;

/** The cluster's time when the node was last seen fenced; 0 if never. */
export function fencedAt(cluster: Cluster, nodeId: number): number {
  return entryOf(cluster, `fenced ${nodeId}`)[1];
}

/** The service is frozen, and its owner at that time has not been stored. That takes a later message, which a crash can prevent. */
export function hasUnknownOwner(cluster: Cluster, name: string): boolean {
  const [isFrozen, stamp] = entryOf(cluster, `frozen ${name}`);
  return isFrozen !== 0 && entryOf(cluster, `owner ${name}`)[1] < stamp;
}

/** The services that wait because a node has failed to stop them and is now absent, each with that node. */
export function absentFailures(cluster: Cluster): [ServiceRecord, number][] {
  return flagged(cluster).flatMap((record): [ServiceRecord, number][] => {
    const nodeId = cluster.flag(record, 'failed');
    const isWaiting = nodeId !== 0 && record.owner === 0 && !cluster.has(record, 'frozen');
    // Until all nodes have answered the probe, one of them may bring a newer flag.
    const isKnown = !cluster.isProbing(record);
    return isWaiting && isKnown && !cluster.isPresent(nodeId) ? [[record, nodeId]] : [];
  });
}

export interface DerivedFlagsDependencies {
  readonly nodeId: number;
  fencing(): Fencing | undefined;
  /** See `Holdings.isClear`. */
  isClear(name: string): boolean;
}

/**
 * The flags that follow from fencing and from the start records: `fenced NODE`, `owner SERVICE` for a frozen service, the end of
 * `failed`, and `armed SERVICE` if the node of that failure keeps its watchdog.
 * They travel in introductions, and are merged and stored like the other flags.
 */
export class DerivedFlags {
  /** By node that is fenced: its stamp before. */
  private readonly fenced = new Map<number, number>();

  constructor(private readonly dependencies: DerivedFlagsDependencies) {}

  /** The flags that the state lacks. Only a node that may start services knows enough. */
  changes(cluster: Cluster): Flags {
    const changes: Flags = {};
    const set = (key: string, value: number, stamp = 0): void => {
      changes[key] = [value, Math.max(stamp, entryOf(cluster, key)[1] + 1)];
    };
    for (const { nodeId } of cluster.state.policy.nodes) {
      const stamp = fencedAt(cluster, nodeId);
      if (!this.isFenced(cluster, nodeId)) this.fenced.delete(nodeId);
      else if (!this.fenced.has(nodeId)) this.fenced.set(nodeId, stamp);
      if (this.fenced.get(nodeId) === stamp) set(`fenced ${nodeId}`, 1, cluster.timeMs);
    }
    for (const record of flagged(cluster)) {
      const { name } = record.policy;
      // The stamp rises by the least amount, and a tie goes to the higher value: a stop that fails meanwhile keeps its flag.
      if (this.hasFailureEnded(cluster, record))
        set(`failed ${name}`, nodesIn(record.copies).find((nodeId) => record.copies[nodeId] === 'failed') ?? 0);
      const armed = this.armedNodeOf(cluster, record);
      if (armed !== entryOf(cluster, `armed ${name}`)[0]) set(`armed ${name}`, armed, cluster.timeMs);
      const owner = this.ownerToStore(cluster, record);
      if (owner !== undefined && (owner !== entryOf(cluster, `owner ${name}`)[0] || hasUnknownOwner(cluster, name)))
        set(`owner ${name}`, owner, Math.max(cluster.timeMs, entryOf(cluster, `frozen ${name}`)[1]));
    }
    return changes;
  }

  /** The services that an absent node left running before all daemons restarted, each with that node. */
  absentOwners(cluster: Cluster): [ServiceRecord, number][] {
    return flagged(cluster).flatMap((record): [ServiceRecord, number][] => {
      const nodeId = this.absentOwnerOf(cluster, record);
      return nodeId === 0 ? [] : [[record, nodeId]];
    });
  }

  private absentOwnerOf(cluster: Cluster, { policy, owner }: ServiceRecord): number {
    const [nodeId] = entryOf(cluster, `owner ${policy.name}`);
    return owner !== 0 || nodeId === 0 || cluster.isPresent(nodeId) || this.isFenced(cluster, nodeId) ? 0 : nodeId;
  }

  /** Undefined while it is not known. */
  private ownerToStore(cluster: Cluster, record: ServiceRecord): number | undefined {
    const { owner, copies } = record;
    if (owner !== 0) return cluster.has(record, 'frozen') || !cluster.isPresent(owner) ? owner : 0;
    const mayRun = cluster.isProbing(record) || nodesIn(copies).length > 0 || this.absentOwnerOf(cluster, record) !== 0;
    return mayRun ? undefined : 0;
  }

  /** The node that has failed to stop the service, if even a presumed reset of it is real; otherwise 0. */
  private armedNodeOf(cluster: Cluster, record: ServiceRecord): number {
    const failedOn = cluster.flag(record, 'failed');
    if (failedOn === 0 || cluster.has(record, 'frozen')) return 0;
    const isStored = !cluster.isPresent(failedOn) && entryOf(cluster, `armed ${record.policy.name}`)[0] === failedOn;
    return isStored || this.dependencies.fencing()?.keepsWatchdog?.(failedOn) === true ? failedOn : 0;
  }

  private hasFailureEnded(cluster: Cluster, record: ServiceRecord): boolean {
    const { nodeId, isClear, fencing } = this.dependencies;
    const failedOn = cluster.flag(record, 'failed');
    if (failedOn === 0 || failedOn in record.copies || cluster.isProbing(record)) return false;
    if (failedOn === nodeId) return isClear(record.policy.name);
    // A fenced node on the ring withdraws its copy when its fabric port is closed.
    const isCertain = cluster.isPresent(failedOn) || this.armedNodeOf(cluster, record) !== 0;
    return isCertain ? fencing()?.stateOf(failedOn) === 'fenced' : this.isFenced(cluster, failedOn);
  }

  private isFenced(cluster: Cluster, nodeId: number): boolean {
    const fencing = this.dependencies.fencing();
    return !cluster.isPresent(nodeId) && fencing?.stateOf(nodeId) === 'fenced' && fencing.isPresumed?.(nodeId) !== true;
  }
}

/** The services that have any flag set. */
function flagged({ state: { flags, services } }: Cluster): ServiceRecord[] {
  const keys = Object.keys(flags).filter((key) => flags[key]![0] !== 0);
  return [...new Set(keys.flatMap((key) => services[key.slice(key.indexOf(' ') + 1)] ?? []))];
}

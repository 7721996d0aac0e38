import { concat } from '../../../base/bytes.js';
import { NO_NAMES, nodeList } from '../../../base/node-list.js';
import { SHARED_SERVICE_ID } from '../../../base/service-table.js';
import { tagOf } from '../../../host/router.js';
import { isPlugin, type DeployedBundle, type BundleView } from '../../../client/protocol/deployment.js';
import { jsonCodec } from '../../../client/protocol/operations.js';
import { encodeEach } from '../../../replication/records.js';
import { Charters, type ChartersRecord } from './charters.js';

export const MAX_SERVICES = 100;
/** Of all bundles together. Every node keeps them in memory. */
export const MAX_STORED_BYTES = 256 * 2 ** 20;

export interface Deployment {
  /** That of its last change. */
  readonly revision: number;
  readonly current: DeployedBundle;
  readonly previous?: DeployedBundle | undefined;
  /** Of a plugin: it becomes the previous one again if the current one is taken back. */
  readonly older?: DeployedBundle | undefined;
  /** Of a plugin: the bundle that this revision has taken back. Some members may have served with it. */
  readonly takenBack?: DeployedBundle | undefined;
  /** This revision has restored such a bundle, and is not taken back in turn. */
  readonly isFinal?: true;
}

/** A bundle on its way to becoming the current one of its service. */
export interface Proposal {
  readonly id: number;
  readonly release: DeployedBundle;
  /** The revision of the deployment that it replaces, or 0. */
  readonly base: number;
  /** The current bundle is dropped instead of the previous one. */
  readonly keepsPrevious: boolean;
  /** The absent nodes know charters too. */
  readonly mayFound?: boolean;
}

type StateRecord =
  | ({ readonly listed: readonly number[] } & ChartersRecord)
  | { readonly deployment: Deployment }
  | { readonly proposal: Proposal; readonly node: number }
  | { readonly removal: string; readonly nodes: readonly number[] }
  /** Its chunks follow. */
  | { readonly bundle: number };

const StateRecord = jsonCodec<StateRecord>();
/** The first byte of a chunk's record. The other records are JSON objects. */
const CHUNK_MARK = Uint8Array.of(0);

export function viewOf({ outline, hash, bytes, timeMs }: DeployedBundle): BundleView {
  return { version: outline.pluginVersion ?? outline.version, hash, bytes, timeMs };
}

/** The replicated state of the deployment service. Methods that can refuse return the reason. */
export class DeploymentState {
  readonly services = new Map<string, Deployment>();
  /** By the node that has made it. */
  readonly proposals = new Map<number, Proposal>();
  /** By removed service: the nodes that have yet to delete its state. Until then they load no service of that name. */
  readonly removals = new Map<string, readonly number[]>();
  charters = new Charters();
  /** By the id of their bundle. */
  private readonly bundles = new Map<number, Uint8Array[]>();
  private listed: readonly number[] = [];
  private loading: Uint8Array[] = [];

  chunksOf({ id }: DeployedBundle): readonly Uint8Array[] {
    return this.bundles.get(id) ?? [];
  }

  isStored(bundle: DeployedBundle): boolean {
    return this.chunksOf(bundle).reduce((bytes, { length }) => bytes + length, 0) === bundle.bytes;
  }

  refusalOf({ release: bundle, base, mayFound }: Proposal): string | undefined {
    const { name } = bundle.outline;
    const waiting = this.removals.get(name);
    if (waiting !== undefined && !(mayFound && this.charters.areInForce)) {
      return (
        `service ${name} was removed, and ${nodeList(waiting, NO_NAMES)} may still have its state: start Chorale there, ` +
        'or remove that node from the cluster, or choose another name. This ends when all nodes are upgraded'
      );
    }
    if ((this.services.get(name)?.revision ?? 0) !== base)
      return `another command has changed service ${name} meanwhile: see "chorale service list", and repeat this one`;
    const others = [...this.services.keys()].filter((other) => other !== name);
    if (others.length >= MAX_SERVICES) return `${MAX_SERVICES} services are deployed, which is the limit: remove one`;
    const sameTag = others.find((other) => tagOf(SHARED_SERVICE_ID, other) === tagOf(SHARED_SERVICE_ID, name));
    if (sameTag !== undefined) return `the names ${name} and ${sameTag} have the same hash: choose another name`;
    // The bundle replaces one of its own service's, so that a full store still accepts a smaller one.
    const kept = others.flatMap((other) => bundlesOf(this.services.get(other)!));
    const bytes = kept.reduce(
      (sum, one) => sum + one.bytes,
      bundle.bytes + (this.services.get(name)?.current.bytes ?? 0),
    );
    if (bytes <= MAX_STORED_BYTES) return undefined;
    return `all bundles together would exceed ${MAX_STORED_BYTES / 2 ** 20} MiB: remove a service, or make bundles smaller`;
  }

  propose(node: number, proposal: Proposal): string | undefined {
    const refusal = this.refusalOf(proposal);
    if (refusal === undefined) this.proposals.set(node, proposal);
    else this.proposals.delete(node);
    this.dropUnusedBundles();
    return refusal;
  }

  addChunk(node: number, chunk: Uint8Array): void {
    const bundle = this.proposals.get(node)?.release;
    if (bundle !== undefined) this.bundles.set(bundle.id, [...this.chunksOf(bundle), chunk]);
  }

  commit(node: number, id: number, revision: number): string | undefined {
    const proposal = this.proposals.get(node);
    if (proposal?.id !== id) return `node ${node} was cut off from the others meanwhile: repeat the command`;
    const refusal = this.refusalOf(proposal);
    if (refusal === undefined) {
      const { release: current, keepsPrevious, mayFound } = proposal;
      const { name } = current.outline;
      const before = this.services.get(name);
      const previous = keepsPrevious ? before?.previous : before?.current;
      const older = keepsPrevious ? before?.older : before?.previous;
      this.services.set(name, { revision, current, previous, ...(isPlugin(current) && { older }) });
      if (before === undefined && mayFound && this.charters.areInForce)
        this.charters.create(name, this.removals.has(name) ? revision : 0, id);
    }
    this.abort(node);
    return refusal;
  }

  abort(node: number): void {
    this.proposals.delete(node);
    this.dropUnusedBundles();
  }

  remove(name: string): string | undefined {
    if (!this.services.delete(name)) return notDeployed(name);
    this.removals.set(name, this.listed);
    this.charters.delete(name);
    this.dropUnusedBundles();
    return undefined;
  }

  /** Takes the deployment of revision `failed` back. Without a previous one, the plugin goes on running from its files. */
  revert(name: string, failed: number, revision: number): void {
    const deployment = this.services.get(name);
    if (deployment?.revision !== failed || deployment.isFinal) return;
    const { current, previous, older, takenBack } = deployment;
    // The earlier code need not load the records of the later one, which is then the only code for the state.
    if (takenBack !== undefined)
      this.services.set(name, { revision, current: takenBack, previous: current, older: previous, isFinal: true });
    else if (previous === undefined) this.services.delete(name);
    else this.services.set(name, { revision, current: previous, previous: older, takenBack: current });
    this.dropUnusedBundles();
  }

  deleted(name: string, node: number): void {
    this.awaitOnly(name, (other) => other !== node);
  }

  /** The node has the files of a backup, which are those of the deployed services and not of removed ones with their names. */
  restored(node: number): void {
    for (const name of this.services.keys()) this.deleted(name, node);
  }

  /** Nobody completes the proposal of an absent node, and an unlisted one does not return with its files. */
  beginEpoch(listed: readonly number[], isPresent: (node: number) => boolean): void {
    this.listed = listed;
    for (const node of this.proposals.keys()) if (!isPresent(node)) this.abort(node);
    for (const name of this.removals.keys()) this.awaitOnly(name, (node) => listed.includes(node));
  }

  /** Later changes do not affect the result. */
  snapshot(): Iterable<Uint8Array> {
    const records: (StateRecord | Uint8Array)[] = [
      { listed: this.listed, ...this.charters.record },
      ...Array.from(this.services.values(), (deployment) => ({ deployment })),
      ...Array.from(this.proposals, ([node, proposal]) => ({ node, proposal })),
      ...Array.from(this.removals, ([removal, nodes]) => ({ removal, nodes })),
      ...[...this.bundles].flatMap(([bundle, chunks]) => [{ bundle }, ...chunks]),
    ];
    return encodeEach(records, (one) =>
      one instanceof Uint8Array ? concat([CHUNK_MARK, one]) : StateRecord.encode(one),
    );
  }

  load(bytes: Uint8Array): void {
    if (bytes[0] === CHUNK_MARK[0]) return void this.loading.push(new Uint8Array(bytes.subarray(1)));
    const record = StateRecord.decode(bytes);
    if ('listed' in record) [this.listed, this.charters] = [record.listed, new Charters(record)];
    else if ('deployment' in record) this.services.set(record.deployment.current.outline.name, record.deployment);
    else if ('proposal' in record) this.proposals.set(record.node, record.proposal);
    else if ('removal' in record) this.removals.set(record.removal, record.nodes);
    else this.bundles.set(record.bundle, (this.loading = []));
  }

  private awaitOnly(name: string, isAwaited: (node: number) => boolean): void {
    const nodes = this.removals.get(name)?.filter(isAwaited) ?? [];
    if (nodes.length > 0) this.removals.set(name, nodes);
    else this.removals.delete(name);
  }

  private dropUnusedBundles(): void {
    const proposed = Array.from(this.proposals.values(), ({ release: bundle }) => bundle);
    const used = new Set([...[...this.services.values()].flatMap(bundlesOf), ...proposed].map(({ id }) => id));
    for (const id of this.bundles.keys()) if (!used.has(id)) this.bundles.delete(id);
  }
}

export function notDeployed(name: string): string {
  return `no service "${name}" is deployed: see "chorale service list"`;
}

export function bundlesOf({ current, previous, older, takenBack }: Deployment): DeployedBundle[] {
  return [current, previous, older, takenBack].filter((bundle) => bundle !== undefined);
}

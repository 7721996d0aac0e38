import { promisify } from 'node:util';
import { attempt } from '../../base/errors.js';
import { FileDisk } from '../../platform/file-disk.js';

/** The record of the node to which the files with its id belong. */
export interface Owner {
  readonly cluster: string;
  readonly nodeId: number;
  readonly name: string;
  /** The `cluster_uuid`, if there is one. */
  readonly uuid?: string;
  /** Missing if the node last ran 0.7.0 or earlier. */
  readonly format?: 2;
  /** The node is taking over the files of this id. */
  readonly formerId?: number;
}

/** pcs gives each cluster that it sets up a new UUID, but can also add the first one to a running cluster. */
export function isOfOtherCluster(one: Owner, other: Owner): boolean {
  return (
    one.cluster !== other.cluster || (one.uuid !== undefined && other.uuid !== undefined && one.uuid !== other.uuid)
  );
}

export function ownerNameOf(nodeId: number): string {
  return `owner_${nodeId}`;
}

/** Undefined if there is no record. Throws if the record exists and cannot be read. */
export function readOwner(directory: string, nodeId: number): Owner | 'damaged' | undefined {
  const bytes = new FileDisk(directory).read(ownerNameOf(nodeId));
  if (bytes === undefined) return undefined;
  const owner = attempt(() => JSON.parse(new TextDecoder().decode(bytes)) as Partial<Owner> | null);
  const isValid = owner?.nodeId === nodeId && typeof owner.cluster === 'string' && typeof owner.name === 'string';
  return isValid ? (owner as Owner) : 'damaged';
}

export async function writeOwner(directory: string, owner: Owner): Promise<void> {
  const disk = new FileDisk(directory);
  await promisify(disk.write.bind(disk))(ownerNameOf(owner.nodeId), Buffer.from(`${JSON.stringify(owner)}\n`));
}

/** The node to which an entry of the state directory belongs, if its name tells. */
export function nodeIdOf(name: string): number | undefined {
  const found = NODE_ID.exec(name);
  return found === null || name.includes(REPLACED) || name.endsWith('.bak') ? undefined : Number(found[0]);
}

export const REPLACED = '.replaced-';

/** For the name of a file that is moved aside. */
export function replacedSuffix(): string {
  return `${REPLACED}${new Date().toISOString().replace(/[-:.]/g, '')}`;
}

export function withNodeId(name: string, nodeId: number): string {
  return name.replace(NODE_ID, String(nodeId));
}

const NODE_ID =
  /(?<=^(?:ringid|lease|owner)_)\d+$|(?<=\.node)\d+(?=\.(?:durable|started)$)|(?<=^clustermap\.node)\d+(?=\.keys-)/;

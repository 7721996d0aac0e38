/**
 * Identifies the client connection that owns something in the replicated state: `NODE.RUN.CONNECTION`, where the run is the
 * incarnation of the engine. The id is the same on every node. That of a closed connection returns after 2^31 others in one run.
 */
export type OwnerId = string;

export function ownerId(node: number, run: number, connection: number): OwnerId {
  return `${node}.${run.toString(16)}.${connection}`;
}

/** The node an owner is connected to. */
export function nodeOfOwner(owner: OwnerId): number {
  return Number(owner.slice(0, owner.indexOf('.')));
}

/** Consecutive calls often name the same owner. */
const lastRun = { owner: '', run: NaN };

/** The run of the engine an owner is connected to. */
export function runOfOwner(owner: OwnerId): number {
  if (owner !== lastRun.owner) {
    lastRun.owner = owner;
    lastRun.run = parseInt(owner.slice(owner.indexOf('.') + 1, owner.lastIndexOf('.')), 16);
  }
  return lastRun.run;
}

/** Caches owner ids, so that no string is built per message. */
export class OwnerNames {
  private readonly nodes = new Map<number, { readonly run: number; readonly names: Map<number, OwnerId> }>();

  of(node: number, run: number, connection: number): OwnerId {
    let known = this.nodes.get(node);
    // A node has one run at a time.
    if (known?.run !== run) this.nodes.set(node, (known = { run, names: new Map() }));
    let name = known.names.get(connection);
    if (name === undefined) known.names.set(connection, (name = ownerId(node, run, connection)));
    return name;
  }

  forget(node: number, connection: number): void {
    this.nodes.get(node)?.names.delete(connection);
  }
}

/** Consecutive calls often name the same object, and V8 would build and hash its key for each. */
const lastOpen = { owner: '', handle: NaN, key: '' };

/** The cluster-wide key of an object that a client has open under this number. */
export function openKey(owner: OwnerId, handle: number): string {
  if (owner !== lastOpen.owner || handle !== lastOpen.handle) {
    lastOpen.owner = owner;
    lastOpen.handle = handle;
    lastOpen.key = `${owner}/${handle}`;
  }
  return lastOpen.key;
}

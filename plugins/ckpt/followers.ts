import type { OwnerId, Steps } from 'chorale/sdk/engine';
import { SaError } from 'chorale/sdk/library';
import { idKey, type Checkpoint, type Open } from './checkpoint.js';
import { Follower, type Dirty } from './follower.js';
import type { WriteElement } from './messages.proto.js';
import type { CheckpointSpace } from './space.js';

/** The handle through which a change was made. */
type Writer = Pick<Open, 'owner' | 'handle'>;

/** The tracked handles of this node's clients. They are not replicated, and no writer waits for them. */
export class Followers {
  private readonly byOwner = new Map<OwnerId, Map<number, Follower>>();
  private readonly byCheckpoint = new Map<Checkpoint, Set<Follower>>();
  private lastCall = 0;

  /** @param notify tells a client that a handle has changes to fetch */
  constructor(private readonly notify: (owner: OwnerId, handle: number) => void) {}

  /** Does nothing if the handle is tracked. Throws ERR_NOT_EXIST for an unlinked checkpoint. */
  start(owner: OwnerId, handle: number, copies: boolean, checkpoint: Checkpoint): void {
    if (checkpoint.unlinked) throw unlinkedError();
    const handles = this.byOwner.get(owner) ?? new Map<number, Follower>();
    if (handles.has(handle)) return;
    const follower = new Follower(owner, handle, copies, checkpoint, () => this.notify(owner, handle));
    this.byOwner.set(owner, handles.set(handle, follower));
    this.link(follower);
    if (copies) follower.reset();
  }

  /** Throws ERR_NOT_EXIST. */
  at(owner: OwnerId, handle: number): Follower {
    const follower = this.byOwner.get(owner)?.get(handle);
    if (follower === undefined) throw new SaError('ERR_NOT_EXIST', 'this handle is not tracked');
    // The callback of a C program has no error, so it gets a reset instead.
    if (follower.copies && follower.isUnlinked) throw unlinkedError();
    return follower;
  }

  stop(owner: OwnerId, handle: number): void {
    const handles = this.byOwner.get(owner);
    const follower = handles?.get(handle);
    if (follower === undefined) return;
    handles!.delete(handle);
    const followers = this.byCheckpoint.get(follower.checkpoint)!;
    followers.delete(follower);
    if (followers.size === 0) this.byCheckpoint.delete(follower.checkpoint);
  }

  clientGone(owner: OwnerId): void {
    for (const handle of this.byOwner.get(owner)?.keys() ?? []) this.stop(owner, handle);
    this.byOwner.delete(owner);
  }

  has(checkpoint: Checkpoint): boolean {
    return this.byCheckpoint.has(checkpoint);
  }

  unlinked(checkpoint: Checkpoint): void {
    for (const follower of this.byCheckpoint.get(checkpoint) ?? []) follower.reset();
  }

  /** A section was created, overwritten or deleted. An expiry has no writer. */
  sectionChanged(checkpoint: Checkpoint, id: string, writer?: Writer): void {
    const deleted = !checkpoint.sections.has(id);
    this.note(checkpoint, id, { from: 0, to: Infinity, call: ++this.lastCall, deleted }, writer);
  }

  *written(checkpoint: Checkpoint, elements: readonly WriteElement[], writer: Writer): Steps {
    const call = ++this.lastCall;
    for (const [index, { id, offset, data }] of elements.entries()) {
      if (index > 0) yield;
      const change = { from: offset, to: offset + data.length, call, deleted: false };
      if (data.length > 0) this.note(checkpoint, idKey(id), change, writer);
    }
  }

  /** A merge copies every checkpoint. The followers of those whose content may differ now are reset. */
  stateChanged(space: CheckpointSpace): void {
    const all = [...this.byCheckpoint.values()].flatMap((followers) => [...followers]);
    const equal = new Map<Checkpoint, Checkpoint>();
    this.byCheckpoint.clear();
    for (const follower of all) {
      const { owner, handle, checkpoint: old } = follower;
      const checkpoint = (follower.checkpoint = space.opened(owner, handle)?.checkpoint ?? old);
      this.link(follower);
      if (equal.get(old) === checkpoint || hasSameContent(old, checkpoint)) equal.set(old, checkpoint);
      // A scan iterates over the old sections.
      const isScanVoid = follower.isScanning && checkpoint.sections !== old.sections;
      if (equal.get(old) !== checkpoint || isScanVoid || follower.isUnlinked !== checkpoint.unlinked) follower.reset();
    }
  }

  private link(follower: Follower): void {
    const { checkpoint } = follower;
    this.byCheckpoint.set(checkpoint, (this.byCheckpoint.get(checkpoint) ?? new Set()).add(follower));
  }

  private note(checkpoint: Checkpoint, id: string, change: Dirty, writer: Writer | undefined): void {
    for (const follower of this.byCheckpoint.get(checkpoint) ?? []) {
      const isOwn = follower.owner === writer?.owner && follower.handle === writer.handle;
      if (follower.copies || !isOwn) follower.note(id, change);
    }
  }
}

function unlinkedError(): SaError {
  return new SaError('ERR_NOT_EXIST', 'the checkpoint is unlinked; open its name again');
}

/** The history leaves out expiries, which can only remove sections. */
function hasSameContent(one: Checkpoint, other: Checkpoint): boolean {
  if (!one.history.isSame(other.history) || one.sections.size !== other.sections.size) return false;
  if (one.sections !== other.sections) for (const id of one.sections.keys()) if (!other.sections.has(id)) return false;
  return true;
}

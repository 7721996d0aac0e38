import { concat } from '../../../base/bytes.js';
import { FRAGMENT_BYTES } from '../../../client/protocol/sessions.js';
import { NO_BYTES } from '../protocol/defined.js';
import { Effects, type Submission } from '../protocol/defined.proto.js';
import type { Progress } from './batch-plan.js';
import type { DefinedEngine } from './engine.js';

interface Origin extends Partial<Pick<Submission, 'owner' | 'tag'>> {
  /** That of the thread's group, if the thread keeps the writes. */
  readonly serial?: number;
  /** Of the owner's session, after these effects. */
  readonly progress?: Progress;
}

/** A chain of pieces that this node proposes, each building on the one before. Its writes are in the thread. */
export class Draft {
  /** By the owner of a session. */
  readonly sessions = new Map<string, Progress>();
  /** The due timers that have been dealt with. */
  readonly timers = new Set<string>();
  /** By id: the pieces that are not applied yet. */
  readonly proposed = new Map<number, Origin>();
  time: number;
  /** The pieces so far are a part of some effects. */
  isOpen = false;
  /** The piece that has to be applied before a migration begins. */
  claim = 0;
  /** The piece that ends a migration. Nothing runs until it is applied. */
  migration = 0;
  head: number;

  constructor(private readonly host: DefinedEngine) {
    ({ head: this.head, time: this.time } = host.current.header);
  }

  /** Proposes encoded writes that further ones follow. */
  proposePart(writes: Uint8Array): void {
    this.split(writes, false, {});
  }

  propose(writes: Uint8Array, more: Partial<Effects> & Pick<Effects, 'version'>, origin: Origin = {}): void {
    if (origin.progress !== undefined) this.sessions.set(origin.owner!, origin.progress);
    this.split(concat([writes, Effects.encode({ writes: [], time: this.time, results: [], ...more })]), true, origin);
  }

  /** An empty piece. The owner's node counts it as progress. Returns its id. */
  proposeHeartbeat(owner: string): number {
    this.add(NO_BYTES, false, { owner });
    return this.head;
  }

  applied(id: number): void {
    const { owner = '', progress } = this.proposed.get(id)!;
    if (this.sessions.get(owner) === progress) this.sessions.delete(owner);
    this.proposed.delete(id);
  }

  /** Whether a piece has writes from before this serial. */
  dependsOnGroupsBefore(first: number): boolean {
    for (const { serial } of this.proposed.values()) if (serial) return serial < first;
    return false;
  }

  private split(bytes: Uint8Array, completes: boolean, origin: Origin): void {
    for (let at = 0; at < bytes.length; at += FRAGMENT_BYTES) {
      const last = completes && at + FRAGMENT_BYTES >= bytes.length;
      this.add(bytes.subarray(at, at + FRAGMENT_BYTES), last, last ? origin : { owner: origin.owner ?? '' });
      this.isOpen = !last;
    }
  }

  private add(bytes: Uint8Array, last: boolean, origin: Origin): void {
    const { entropy } = this.host.context;
    const { owner = '', tag = 0 } = origin;
    const base = this.head;
    const id = (this.head = 2 + entropy.below(2 ** 26) * 2 ** 26 + entropy.below(2 ** 26));
    this.proposed.set(id, origin);
    this.host.propose({ base, id, first: !this.isOpen, last, owner, tag, bytes });
  }
}

import { attempt } from '../../base/errors.js';
import type { Store } from '../../base/store.js';

/** A part of the plugin's context. */
interface Context {
  readonly nodeId: number;
  readonly store: Store;
  readonly ring: { readonly synchronizing: boolean };
  readonly cluster?:
    | { rules(): { readonly tieBreaker?: { readonly device?: { readonly isForThisRing: boolean } } } }
    | undefined;
}

/**
 * - `absent`: the cluster may go on without this node.
 * - `shared`: it would do so if this node ended now.
 * - `present`: it would not.
 */
type Standing = 'absent' | 'shared' | 'present';

/**
 * @internal Remembers on disk whether the cluster may have changed a manager's definitions after this node ended.
 *
 * A node cannot tell the crash of its machine from a power cut of all nodes, so it counts as absent after both.
 */
export class AbsenceRecord {
  private readonly key: string;
  private standing: Standing | undefined;

  constructor(private readonly context: Context) {
    this.key = `node${context.nodeId}.absence`;
  }

  /** Whether the node was absent before this start. Undefined without a record. */
  load(): boolean | undefined {
    try {
      const bytes = this.context.store.load(this.key);
      return bytes && new TextDecoder().decode(bytes) !== 'present\n';
    } catch {
      return true;
    }
  }

  markAbsent(): void {
    this.save('absent');
  }

  /** This node has all changes. `hasPeers`: other nodes would go on if it ended now. */
  markPresent(hasPeers: boolean): void {
    if (hasPeers) this.save('shared');
    else if (!this.awaitsDevice) this.save('present');
  }

  /** The engine stops, and no other node goes on. An earlier absence still counts. */
  markLast(): void {
    if (this.standing === 'shared' && !this.awaitsDevice) this.save('present');
  }

  /** The node is quorate only by the device's vote for an earlier ring. Its peers may have got the vote, and may be fencing it. */
  private get awaitsDevice(): boolean {
    const { ring, cluster } = this.context;
    return ring.synchronizing && cluster?.rules().tieBreaker?.device?.isForThisRing === false;
  }

  private save(standing: Standing): void {
    if (standing === this.standing) return;
    this.standing = standing;
    // The daemon's store retries a failed write, and warns of it.
    attempt(() => this.context.store.save(this.key, new TextEncoder().encode(`${standing}\n`)));
  }
}

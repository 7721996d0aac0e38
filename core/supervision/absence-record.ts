import type { Clock } from '../base/clock.js';
import { attempt } from '../base/errors.js';
import type { Store } from '../base/store.js';
import type { LiveVoting } from '../base/voting.js';

/** After a planned stop of a peer, a quorum device votes for the new ring within this time. */
const VOTE_MS = 500;

/** A part of the plugin's context. */
interface Context {
  readonly nodeId: number;
  readonly store: Store;
  readonly clock: Pick<Clock, 'now'>;
  readonly ring: { readonly synchronizing: boolean };
  readonly cluster?:
    | {
        rules(): {
          readonly voting?: (() => LiveVoting | undefined) | undefined;
          readonly tieBreaker?: { readonly device?: { readonly isForThisRing: boolean } };
        };
        readonly markExit?: ((key: string) => void) | undefined;
      }
    | undefined;
}

/**
 * - `absent`: the cluster may go on without this node.
 * - `watched`: it would do so if the daemon died, which the exit mark then shows.
 * - `present`: it would not, or every later quorum would include a node that knows what has changed.
 */
type Standing = 'absent' | 'watched' | 'present';

/**
 * @internal Remembers on disk whether the cluster may have changed a manager's definitions after this node ended.
 *
 * A machine that loses power as a quorate member does not count as absent. It cannot tell that from a power cut of all nodes, after
 * which one node has to start the workloads alone. A daemon that dies on a running machine can tell, by its exit mark.
 */
export class AbsenceRecord {
  private readonly key: string;
  private readonly markKey: string;
  private standing: Standing | undefined;
  private isWatching = false;
  private awaitsDeviceSince = Infinity;

  constructor(private readonly context: Context) {
    this.key = `node${context.nodeId}.absence`;
    this.markKey = `node${context.nodeId}.exit`;
  }

  /** Whether the node was absent before this start. Undefined without a record. */
  load(): boolean | undefined {
    const { store } = this.context;
    try {
      const bytes = store.load(this.key);
      if (bytes === undefined) return undefined;
      const text = new TextDecoder().decode(bytes);
      // Only an empty mark shows that a process was watching the daemon, and has not seen it end.
      return text === 'watched\n' ? store.load(this.markKey)?.length !== 0 : text !== 'present\n';
    } catch {
      return true;
    }
  }

  markAbsent(): void {
    this.save('absent');
  }

  /** This node has all changes. `hasPeers`: other nodes would go on if its daemon died now. */
  markPresent(hasPeers: boolean): void {
    const { cluster, clock } = this.context;
    this.awaitsDeviceSince = this.awaitsDevice ? Math.min(this.awaitsDeviceSince, clock.now()) : Infinity;
    if (this.standing !== 'present' && clock.now() >= this.awaitsDeviceSince + VOTE_MS) return this.markAbsent();
    if (hasPeers && !this.isWatching && cluster?.markExit !== undefined && this.mayRestartAlone) {
      this.isWatching = true;
      cluster.markExit(this.markKey);
    }
    // The other side may be running even if this ring has no peer.
    if (this.awaitsDeviceSince < Infinity && !hasPeers) return;
    this.save(hasPeers && this.isWatching ? 'watched' : 'present');
  }

  /** The engine stops, and no other node goes on. An earlier absence still counts. */
  markLast(): void {
    if (this.standing === 'watched') this.save('present');
  }

  /** The node is quorate only by the device's vote for an earlier ring. Its peers may have got the vote, and may be fencing it. */
  private get awaitsDevice(): boolean {
    const { ring, cluster } = this.context;
    return ring.synchronizing && cluster?.rules().tieBreaker?.device?.isForThisRing === false;
  }

  /** Two majorities have a node in common, so only the other quorum rules need the process that sets the exit mark. */
  private get mayRestartAlone(): boolean {
    const voting = this.context.cluster?.rules().voting?.();
    return Boolean(voting?.twoNode || voting?.downscaling || voting?.device);
  }

  private save(standing: Standing): void {
    if (standing === this.standing) return;
    this.standing = standing;
    // The daemon's store retries a failed write, and warns of it.
    attempt(() => this.context.store.save(this.key, new TextEncoder().encode(`${standing}\n`)));
  }
}

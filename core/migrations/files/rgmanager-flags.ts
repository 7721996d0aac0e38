import type { Store } from '../../base/store.js';

const SHARED_KEY = 'flags';

/**
 * Releases up to 0.6.0 keep the resource manager's flags in `rgmanager.flags`, which all nodes of a state directory share. A node
 * merges that file into its own until the result is on its disk. It must not do so later: the stale file would bring back the flag of
 * a service that has been removed and added again.
 */
export class SharedFlagsImport {
  private readonly doneKey: string;
  private isPending = false;

  constructor(
    nodeId: number,
    private readonly store: Store,
  ) {
    this.doneKey = `node${nodeId}.flags-imported`;
  }

  /** The key of the file that is yet to be merged, if any. Throws if the disk cannot be read. */
  begin(): string | undefined {
    this.isPending = this.store.load(this.doneKey) === undefined && this.store.load(SHARED_KEY) !== undefined;
    return this.isPending ? SHARED_KEY : undefined;
  }

  /** Call it when the node's own file is on the disk. */
  finish(): void {
    if (!this.isPending) return;
    this.store.save(this.doneKey, new TextEncoder().encode('1\n'));
    this.isPending = false;
  }
}

import type { LocalCopy } from './local-copy.js';

/** Releases 0.4.0 and 0.5.0 read it as the cause of a divergence, and refuse their clients. Stored files have it, so it never changes. */
export const DOWNGRADE_MARK =
  'a later release has logged changes under other limits: upgrade Chorale again, or take the state of an upgraded node';

/** Marks the files for as long as an earlier release could replay their log to another state. */
export class DowngradeGuard {
  /** Whether the next entries may have another result in an earlier release. Only a service with such a rule sets it. */
  mayDiffer: (() => boolean) | undefined;
  isMarked = false;
  private lastDiffering = 0;
  private didDiffer = false;

  constructor(private readonly copy: Pick<LocalCopy<unknown>, 'log' | 'isLoading' | 'damage' | 'store'>) {}

  /** A snapshot would remove the mark. */
  get awaitsSnapshot(): boolean {
    return this.isMarked && !this.didDiffer;
  }

  foundMark(): void {
    this.isMarked = true;
    this.lastDiffering = this.copy.log.committed;
  }

  /** Call it when entries were applied, or a snapshot was stored. */
  update(applied: number): void {
    if (this.mayDiffer === undefined) return;
    const { copy } = this;
    const differs = this.mayDiffer();
    if (differs || this.didDiffer) this.lastDiffering = Math.max(this.lastDiffering, applied);
    this.didDiffer = differs;
    const needsMark = differs || this.lastDiffering > copy.log.snapshot.index;
    if (needsMark === this.isMarked || copy.isLoading || copy.damage !== undefined) return;
    this.isMarked = needsMark;
    copy.store({});
  }
}

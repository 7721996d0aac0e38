import type { Machine } from '../../base/machine.js';
import type { LinkChange } from '../../knet/status.js';

/** Changes that are remembered: a node that starts makes one for each link. */
const KEPT = 200;

export interface TimedLinkChange extends LinkChange {
  readonly timeMs: number;
}

/** How often a node was no longer reached over a link. */
export interface LinkFailures {
  readonly link: number;
  readonly nodeId: number;
  readonly count: number;
}

/** When other nodes were reached over each link, and when not. */
export class LinkHistory {
  /** The oldest first. */
  readonly changes: TimedLinkChange[] = [];
  private readonly downs = new Map<string, LinkFailures>();

  constructor(private readonly machine: Pick<Machine, 'epochMs'>) {}

  changed(change: LinkChange): void {
    this.changes.push({ ...change, timeMs: this.machine.epochMs() });
    if (this.changes.length > KEPT) this.changes.shift();
    const { link, nodeId, isUp } = change;
    const key = `${link} ${nodeId}`;
    const { count } = this.downs.get(key) ?? { count: 0 };
    this.downs.set(key, { link, nodeId, count: count + (isUp ? 0 : 1) });
  }

  get failures(): readonly LinkFailures[] {
    return [...this.downs.values()];
  }
}

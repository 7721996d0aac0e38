import type { Machine } from '../../../base/machine.js';
import type { LinkChange } from '../../../totem/knet/status.js';

/** Changes kept. A starting node causes one per link. */
const MAX_CHANGES = 200;

export interface TimedLinkChange extends LinkChange {
  readonly timeMs: number;
}

/** The number of times that a link to a node went down. */
export interface LinkFailures {
  readonly link: number;
  readonly nodeId: number;
  readonly count: number;
}

/** Records when the links to other nodes go up and down. */
export class LinkHistory {
  /** Oldest first. */
  readonly changes: TimedLinkChange[] = [];
  private readonly downs = new Map<string, LinkFailures>();

  constructor(private readonly machine: Pick<Machine, 'epochMs'>) {}

  changed(change: LinkChange): void {
    this.changes.push({ ...change, timeMs: this.machine.epochMs() });
    if (this.changes.length > MAX_CHANGES) this.changes.shift();
    const { link, nodeId, isUp } = change;
    const key = `${link} ${nodeId}`;
    const { count } = this.downs.get(key) ?? { count: 0 };
    this.downs.set(key, { link, nodeId, count: count + (isUp ? 0 : 1) });
  }

  get failures(): readonly LinkFailures[] {
    return [...this.downs.values()];
  }
}

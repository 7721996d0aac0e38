import type { PluginContext } from 'chorale/sdk/engine';
import type { CorosyncConf } from '../corosync-conf.js';
import type { Holder } from '../messages.proto.js';

/**
 * The other nodes that may have resources active, as this node last knew it. After a restart, the replicated state lacks them. Any ring
 * that resumes the work has a member of the last one that did it, and so has this knowledge.
 */
export class HolderRecord {
  private readonly key: string;
  private known: readonly Holder[] | undefined;

  constructor(
    private readonly context: PluginContext,
    private readonly conf: CorosyncConf,
  ) {
    this.key = `node${context.nodeId}.holders`;
  }

  get holders(): readonly Holder[] {
    return (this.known ??= this.load());
  }

  /** Without `isComplete` it only adds nodes. */
  update(current: readonly Holder[], isComplete: boolean): void {
    const { holders, context } = this;
    const all = new Map([...(isComplete ? [] : holders), ...current].map((one) => [one.node, one]));
    all.delete(context.nodeId);
    if (all.size === holders.length && holders.every(({ node }) => all.has(node))) return;
    this.known = [...all.values()];
    try {
      context.store.save(this.key, new TextEncoder().encode(`${JSON.stringify(this.known)}\n`));
    } catch {
      // The daemon's store retries a failed write, and warns of it.
    }
  }

  private load(): Holder[] {
    const { context } = this;
    try {
      const bytes = context.store.load(this.key);
      const stored = bytes === undefined ? [] : (JSON.parse(new TextDecoder().decode(bytes)) as Holder[]);
      if (stored.every(({ node, host }) => Number.isInteger(node) && typeof host === 'string')) return stored;
    } catch {
      // Any node may have them.
    }
    return [...this.conf.nodelist].map(([node, host]) => ({ node, host }));
  }
}
